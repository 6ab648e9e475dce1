// The interface of m31_json.so, which parses JSON with simdjson. Debian has that library only in shared form, and
// loading it would slow down every start, so it is loaded once a stream has a lot of JSON.
//
// The plugin accepts a subset of what json_events.h accepts, and gives the same values for it. It reports no errors:
// whatever it declines goes to that parser. No exception and no allocated object crosses this interface.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace m31::data {

struct JsonToken {
  enum class Kind : std::uint8_t {
    absent,  // The object has no such field.
    none,
    boolean,
    integer,
    real,
    text,
    key,
    begin_object,
    end_object,
    begin_list,
    end_list
  };
  Kind kind = Kind::absent;
  std::uint32_t size = 0;  // This is the length of a text or key.
  union {
    std::int64_t integer = 0;
    double real;
    const char* bytes;
  };
  std::string_view text() const { return {bytes, size}; }
};

// It is used by one thread at a time. Tokens are valid until its next call; there are none if it declines.
class JsonParser {
 public:
  virtual std::span<const JsonToken> read_value(std::string_view text) = 0;
  // Returns the values of these fields of an object, one after the other, followed by its end_object. With
  // `checks_all` it declines if any other field holds a number that is no Int or Float.
  virtual std::span<const JsonToken> read_fields(std::string_view text, std::span<const std::string_view> names,
                                                 bool checks_all) = 0;
  virtual void destroy() = 0;

 protected:
  ~JsonParser() = default;
};

// The plugin exports such a function as m31_make_json_parser. It returns null for another version, or without memory.
using MakeJsonParser = JsonParser* (*)(std::uint32_t version);
inline constexpr std::uint32_t json_plugin_version = 1;

}  // namespace m31::data
