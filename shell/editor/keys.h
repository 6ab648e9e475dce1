// The bytes of a terminal as keys. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace m31::shell {

struct Key {
  enum class Kind { text, named, paste, position } kind = Kind::text;
  std::string text;  // a code point; a name such as "ctrl-a", "alt-b", "up"; all that was pasted; "ROW;COLUMN"
};

bool is_key_name(std::string_view name);  // that KeyDecoder can give

class KeyDecoder {
 public:
  static constexpr std::size_t paste_bytes_max = std::size_t{16} << 20;  // a longer one is the key "long-paste"

  void feed(std::string_view bytes) { pending_ += bytes; }
  // `has_rested`: nothing more has come for a while, so what has begun is whole: a lone ESC is that key.
  std::optional<Key> next(bool has_rested = false);
  // The terminal was asked for the position of its cursor. The answer could not be told from F3 otherwise.
  void expect_position() { ++expected_positions_; }
  bool has_begun() const { return is_in_paste_ || !pending_.empty(); }
  bool is_in_paste() const { return is_in_paste_; }

 private:
  std::string take(std::size_t bytes);
  std::optional<Key> next_paste(bool has_rested);
  std::optional<Key> take_sequence(std::size_t bytes);

  std::string pending_;
  bool is_in_paste_ = false, is_too_long_ = false;
  std::size_t expected_positions_ = 0;
  std::size_t searched_ = 0;  // for the end of the paste
};

}  // namespace m31::shell
