// RowWidener: moves the cells of rows that data::CellWriter has written into the columns of a wider table. That is
// needed when a column first appears in a later row, or when a mapper has met the columns in another order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/data/exchange.h"

namespace m31::formats {

class RowWidener {
 public:
  // Cell i goes to the column places[i]. Cells beyond `places` keep their positions.
  RowWidener(data::Table form, std::size_t width, std::vector<std::uint32_t> places = {})
      : form_(form), width_(width), places_(std::move(places)) {}

  // Appends the rows that end in `text`. The rest is kept for the next call.
  void add(std::string_view text, std::string& to);

 private:
  class Quotes {
   public:
    bool are_open_after(char c, char separator);

   private:
    bool is_open_ = false, may_open_ = true;
  };

  void write_row(std::string_view row, std::string& to);

  const data::Table form_;
  const std::size_t width_;
  const std::vector<std::uint32_t> places_;
  std::string open_row_;
  Quotes quotes_;
  std::vector<std::string_view> cells_;
};

}  // namespace m31::formats
