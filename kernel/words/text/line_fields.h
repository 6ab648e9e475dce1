// LineFields: finds the first fields of a line, as `cut` and `awk` do. Quotes have no meaning here.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace m31::words {

class LineFields {
 public:
  // Without a separator, runs of blanks separate the fields. REQUIRES: there is a number.
  LineFields(const std::vector<std::size_t>& numbers, std::string separator);

  // Returns the fields with those numbers, in that order. One that the line lacks is empty.
  const std::vector<std::string_view>& of(std::string_view line);

 private:
  bool note(std::string_view field);
  void split_at_blanks(std::string_view line);
  void split_at_byte(std::string_view line);
  void split_at_string(std::string_view line);

  const std::string separator_;
  std::vector<std::pair<std::size_t, std::size_t>> wanted_;  // Each is a number and its index, sorted by number.
  std::vector<std::string_view> fields_;
  std::size_t seen_ = 0, found_ = 0;
};

}  // namespace m31::words
