// CsvMarks: one row of CSV looked through once, 32 bytes at a time: where it ends and where its cells do. Only separators, quotes and line
// ends are looked at; quotes say which of the others count (RFC 4180).
//
// Owned by one stream.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace m31::words {

class CsvMarks {
 public:
  explicit CsvMarks(char separator) : separator_(separator) {}

  // How many bytes the row at the beginning of `text` takes with its line end. 0: its end is not in `text`, it is very long, or a
  // quoted cell goes on behind its closing quote.
  std::size_t find(std::string_view text);
  // Where the separators between the cells of that row stand. A cell that begins with a quote ends with the one that closes it.
  std::span<const std::uint32_t> cuts() const { return {borders_.data() + 1, cut_count_}; }
  // Returns a cell of that row with its quotes. `row` is without its line end.
  std::string_view cell(std::string_view row, std::size_t number) const {
    const std::uint32_t begin = borders_[number] + 1;
    return {row.data() + begin, std::min<std::size_t>(borders_[number + 1], row.size()) - begin};
  }
  bool has_high_bytes() const { return high_ != 0; }                 // behind it, perhaps
  bool has_quoted_cells() const { return has_quoted_cells_; }
  std::size_t inner_line_ends() const { return inner_line_ends_; }   // of quoted cells of that row

 private:
  static bool can_look_widely();
  std::size_t find_widely(std::string_view text);   // It also returns 0 for any row that is unusual, or is near the end of `text`.
  std::size_t find_by_marks(std::string_view text);
  std::uint32_t* room_for_cuts(std::size_t count, std::size_t more) {
    if (count + more + 2 > borders_.size()) borders_.resize(2 * (count + more + 2));
    return &borders_[1 + count];
  }

  char separator_;
  bool looks_widely_ = can_look_widely();
  std::vector<std::uint32_t> borders_{UINT32_MAX, UINT32_MAX};   // The cuts lie between these two.
  std::size_t cut_count_ = 0;
  std::size_t inner_line_ends_ = 0;
  std::uint32_t high_ = 0;
  bool has_quoted_cells_ = false;
};

}  // namespace m31::words
