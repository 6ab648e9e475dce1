// CsvMarks: one row of CSV looked through once, 32 bytes at a time: where it ends and where its cells do. Only separators, quotes and line
// ends are looked at; quotes say which of the others count (RFC 4180).
//
// Owned by one stream.
#pragma once

#include <cstddef>
#include <cstdint>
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
  const std::vector<std::uint32_t>& cuts() const { return cuts_; }
  bool has_high_bytes() const { return high_ != 0; }                 // behind it, perhaps
  bool has_quoted_cells() const { return has_quoted_cells_; }
  std::size_t inner_line_ends() const { return inner_line_ends_; }   // of quoted cells of that row

 private:
  char separator_;
  std::vector<std::uint32_t> cuts_;
  std::size_t inner_line_ends_ = 0;
  std::uint32_t high_ = 0;
  bool has_quoted_cells_ = false;
};

}  // namespace m31::words
