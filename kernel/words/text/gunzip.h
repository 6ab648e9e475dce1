// Gunzip: what gzip data says, some at a time, so that its length matters to nobody. Members follow each other as if
// they were one; what is behind the last is passed over, as gzip does.
//
// Owned by one reader.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "kernel/data/text.h"

struct z_stream_s;

namespace m31::words {

inline constexpr std::string_view gzip_mark = "\x1f\x8b\x08";

class Gunzip {
 public:
  Gunzip();
  // Takes some of the front of `data`, and gives what that says; perhaps nothing yet. No Text: it is damaged.
  std::optional<data::Text> read(std::string_view& data);
  bool has_more() const { return has_more_; }  // to give, even if no data comes
  bool may_end() const { return at_ != At::inside; }

 private:
  enum class At : std::uint8_t { inside, between, behind };  // of members

  std::unique_ptr<z_stream_s, void (*)(z_stream_s*)> stream_;
  At at_ = At::inside;
  bool has_more_ = false;
};

}  // namespace m31::words
