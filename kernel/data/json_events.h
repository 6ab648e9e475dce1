// JSON read as events, in place: RapidJSON's iterative parser, so that no text can exhaust the C++ stack. Strings are unescaped where
// they stand and point into the text; half of a surrogate pair is U+FFFD there. Numbers are exact: one that does not fit is never rounded
// here, but told as it is written, as are NaN and Infinity, which are no JSON but which many programs write.
//
// Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace m31::data {

inline constexpr unsigned json_levels_max = 1'000;

class JsonEvents {
 public:
  virtual void none() = 0;
  virtual void boolean(bool value) = 0;
  virtual void integer(std::int64_t value) = 0;
  virtual void real(double value) = 0;
  virtual void long_decimal(double rounded, std::string_view) { real(rounded); }   // See rounded_numbers.h.
  virtual void text(std::string_view value) = 0;
  virtual void begin_object() = 0;
  virtual void key(std::string_view name) = 0;          // then its value
  virtual void end_object() = 0;
  virtual void begin_list() = 0;
  virtual void end_list() = 0;
  // An integer beyond 64 bits, a real number beyond a Float, `NaN`, `Infinity` or `-Infinity`. False: that is an error here.
  virtual bool unusual_number(std::string_view) { return false; }

 protected:
  ~JsonEvents() = default;
};

struct JsonError {
  std::size_t at = 0;           // a byte of the text
  std::string why;
  bool is_syntax = false;       // and no value that JSON can write and we cannot hold
};

// Reads one JSON value. `text` holds `size` bytes and a NUL behind them, and is changed.
std::expected<void, JsonError> read_json(char* text, std::size_t size, JsonEvents& events);

// The error as people read it: "byte 17: ..", or "line 3, byte 17: .." with what to write instead where that can be told. `text` is the one
// that was read, as it was before. `first_line`, `bytes_before`: where it begins in a longer one; line 0: it stands alone, and its first line needs no
// number.
std::string describe(const JsonError& error, std::string_view text, std::uint64_t first_line = 0, std::size_t bytes_before = 0);

// The same for a long text, about 64 KiB at a time: a list or object is cut at its own commas, and what stands between two of them is read as
// if it were alone. One item is never cut.
class JsonInParts {
 public:
  explicit JsonInParts(std::string text);
  // False: that was the last part. After an error it is not called again.
  std::expected<bool, JsonError> read_part(JsonEvents& events);

 private:
  std::size_t next_cut() const;

  std::string text_;
  std::size_t at_ = 0;          // where the next part begins: the bracket, or a comma
  std::size_t bracket_ = 0;
};

}  // namespace m31::data
