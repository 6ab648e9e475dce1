// RowPlaces: the file and line of each row of a table that was read whole, for the messages of `typed`.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace m31::formats {

class RowPlaces {
 public:
  // Rows are added in their order. Only those that are not on the line after the one before take memory.
  void add(std::uint64_t row, std::string_view file, std::int64_t line) {
    if (runs_.empty() || runs_.back().line_of(row) != line || runs_.back().file != file)
      runs_.push_back({row, line, *files_.emplace(file).first});
  }
  // Returns "sales.csv, line 3", or an empty string if the row did not come from a file.
  std::string of(std::uint64_t row) const {
    const auto after = std::ranges::upper_bound(runs_, row, {}, &Run::row);
    if (after == runs_.begin() || after[-1].file.empty()) return {};
    return std::string(after[-1].file) + ", line " + std::to_string(after[-1].line_of(row));
  }

 private:
  struct Run {
    std::uint64_t row;
    std::int64_t line;
    std::string_view file;
    std::int64_t line_of(std::uint64_t later) const { return line + static_cast<std::int64_t>(later - row); }
  };
  std::vector<Run> runs_;
  std::set<std::string> files_;
};

}  // namespace m31::formats
