// Assist: what a person who is writing is helped with: how a word may go on, what the word at a place is, how far the next line is
// indented, whether a text is whole. All faces share it. Knows no protocol; offsets are bytes of UTF-8 text.
//
// Any text and any offset will do: what cannot be told is left out.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/checker/program.h"

namespace m31::assist {

struct Suggestion {
  std::string text;                      // what stands in the place of the replaced bytes
  std::string kind;                      // "function" "variable" "type" "module" "keyword" "method" "field" "argument" "command"
  std::string signature;                 // type of a value, first signature of a function with its effects; may be empty
  std::string doc;                       // first sentence; may be empty
};
struct Suggestions {
  std::uint32_t begin = 0, end = 0;      // the bytes that are replaced
  std::vector<Suggestion> items;         // all begin as what is written does, letter case aside; best first; at most suggestions_max
};
inline constexpr std::size_t suggestions_max = 200;
inline constexpr std::size_t described_max = 100;   // of these, the first have signature and doc

struct Inspection {
  std::string text;                      // plain, for a tooltip or pager
  std::string variable{};                // the variable of the session that it describes, if any
};

// Over the program of a session. Used by one thread at a time, which is then the only one that uses the program.
class Assistant {
 public:
  explicit Assistant(types::Program& program) : program_(program) {}
  Suggestions complete(std::string_view text, std::uint32_t offset, const types::Environment& environment);
  // Of the word at the offset, or else of the function whose arguments stand there. Detail 0: signatures, type, first sentences;
  // 1: all there is, with the source of the session's functions.
  std::optional<Inspection> inspect(std::string_view text, std::uint32_t offset, int detail, const types::Environment& environment);
  std::optional<syntax::Diagnostic> first_error(const syntax::SourcePtr& source, const types::Environment& environment);
  // Returns the type of a local variable of a function around the offset, or null.
  const types::Type* type_of_local(std::string_view text, std::uint32_t offset, std::string_view name, const types::Environment& environment);
  void forget();                         // the program has another cell

 private:
  struct Told {                          // of a name, kept until the next cell, or as long as the library's are
    std::string kind, signature, doc;
    std::string first_param;             // of a function, its first parameter's type as written
    bool has_params = false;
    bool is_session = false;
  };
  friend class Completion;
  const Told& told(const std::string& name);
  const std::vector<types::Foreseen>& foreseen(std::string text, std::uint32_t offset, const types::Environment& environment);
  // Of the expression at `left`, which stands in what `place` tells of; null when it cannot be told.
  const types::Type* type_of(std::string_view text, const struct Place& place, syntax::Span left, const types::Environment& environment);

  types::Program& program_;
  std::map<std::string, Told, std::less<>> told_;
  std::map<std::string, std::vector<types::Foreseen>, std::less<>> foreseen_;
};

// The blanks with which the line after `text` begins: a step more behind a line that opens a block or bracket.
std::string next_indent(std::string_view text);

enum class Completeness { complete, incomplete, invalid };
// As a prompt takes it: incomplete while a bracket is open, a block has not been ended by an empty line, or a line goes on;
// invalid when nothing that follows can make it right.
Completeness completeness(std::string_view text);

}  // namespace m31::assist
