// JsonExtent: where a JSON object or list ends, in a text that comes line by line. It follows brackets, names, colons
// and commas, so that a text that goes wrong is told at the line where it does, and not at the end of all that follows.
// Scalars are the parser's business.
//
// Pure; owned by one reader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace m31::data {

// Returns the end of the string or other scalar that begins at `at`, or 0 if no quote ends it in this line.
std::size_t json_scalar_end(std::string_view line, std::size_t at);

class JsonExtent {
 public:
  enum class Found : std::uint8_t {
    open,       // it goes on in the next line
    whole,      // it ends in this one
    malformed,  // as the parser will say
  };
  // The next line of the text, or its first; without its line end. `used`: whole: the bytes of it up to the last
  // bracket.
  Found follow(std::string_view line, std::size_t& used);
  void begin();  // of another value

 private:
  enum class Next : std::uint8_t { value, first_value, name, first_name, colon, comma };

  std::vector<char> open_;  // the brackets
  Next next_ = Next::value;
};

}  // namespace m31::data
