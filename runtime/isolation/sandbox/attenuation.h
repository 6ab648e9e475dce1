// Attenuation: a capability with something taken away: `fs.readonly()`, `fs.only("words")`, `http.only("//gutenberg.org")`.
//
// In a program it is a value of the type `Limited` of the capability's module, plain data: it can only take away, for what a sandbox
// grants is asked of every sandbox around it as well. Read once, when a sandbox is made; immutable then, any thread.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/data/datum.h"
#include "runtime/base/addresses/path_pattern.h"
#include "runtime/base/addresses/url.h"
#include "store/store.h"

namespace m31::runtime {

class Attenuation {
 public:
  static constexpr std::size_t names_max = 1000;     // in all

  // `limited`: a value of `type`, the Limited of `capability`. The error says which of its names is none.
  static std::expected<std::shared_ptr<const Attenuation>, std::string> read(std::string_view capability, const types::Type* type,
                                                                              const data::Datum& limited);

  const store::View& view() const { return view_; }  // of the store, from an fs.View
  // These return what it was read from.
  const types::Type* type() const { return type_; }
  const data::Datum& value() const { return value_; }
  bool writes() const { return writes_; }
  std::vector<std::vector<std::string>> only() const;
  bool has_only() const { return !only_.empty(); }

  // Empty, or why an operation is refused: a clause about what was asked for. `subject`: its first argument, when that is a text: a
  // space's name, a path or pattern, an address.
  std::string refusal(std::string_view operation, std::string_view subject) const;
  // Of a request, and of what it is redirected to.
  bool allows(const Url& url) const;
  bool allows_file(std::string_view real) const;     // It takes the resolved path of a local file.

 private:
  struct Name {
    std::string written, resolved;
    std::vector<PathPattern> path;                   // of files: as it is written, and then as it is resolved if that differs
    std::vector<Url> url;                            // of the web: one
  };
  bool names_file(std::string_view pattern, bool is_prefix) const;

  const types::Type* type_ = nullptr;
  data::Datum value_;
  bool is_http_ = false;
  bool writes_ = true;
  store::View view_;
  std::vector<std::vector<Name>> only_;              // of each list one must fit
};

// Returns whether `http.only(written)` allows the URL. `whole` is the parsed form of `written`.
bool is_at_or_below(const Url& url, const Url& whole, std::string_view written);

class Sandbox;
// Returns the view of the store that code in a sandbox has, which may be null.
store::View view_in(const Sandbox* sandbox);
// A grant such as "/data/*" covers the path of a folder, but not the files in it.
bool may_read_below(const Sandbox* sandbox, bool is_stored, const std::string& folder);

}  // namespace m31::runtime
