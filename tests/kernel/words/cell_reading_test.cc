#include "kernel/words/streams/cell_reading.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <vector>

namespace {

using m31::data::KindOfColumn;

KindOfColumn kind_of_cells(const std::vector<std::string_view>& cells, char separator = ';') {
  m31::data::ColumnSurvey survey;
  for (const std::string_view cell : cells) survey.add(cell, false, {separator});
  return survey.kind({separator});
}

// Returns the value of the first cell, if the column has numbers.
std::optional<double> first_number(const std::vector<std::string_view>& cells, char separator = ';') {
  using State = m31::words::Cell::State;
  m31::words::Cell cell;
  REQUIRE(read_cell(m31::words::column_of_kind(kind_of_cells(cells, separator)), cells[0], cell));
  if (cell.state == State::integer) return static_cast<double>(cell.integer);
  return cell.state == State::real ? std::optional(cell.real) : std::nullopt;
}

}  // namespace

TEST_CASE("a comma marks decimals where a cell of the column shows it") {
  CHECK(first_number({"3,5"}) == 3.5);
  CHECK(first_number({"3.5"}) == 3.5);
  CHECK(first_number({"-1.234.567,5"}) == -1234567.5);
  CHECK(first_number({"1\u00a0250,40"}) == 1250.4);
  CHECK(first_number({"1,5e3"}) == 1500);
  CHECK(first_number({"1.234", "1.250,5"}) == 1234);
  CHECK(first_number({"1,250.40"}, ',') == 1250.4);
  CHECK(first_number({"2,500", "1,250.5"}, ',') == 2500);
}

TEST_CASE("cells that fit several notations, or none, are not numbers") {
  CHECK(kind_of_cells({"1,250", "2,500"}).is_undecided());
  CHECK(kind_of_cells({"1,250", "2,500"}, ',').is_undecided());
  CHECK(kind_of_cells({"1.234"}).is_undecided());
  CHECK_FALSE(first_number({"3,5"}, ','));
  CHECK_FALSE(first_number({"1.5", "3,5"}));
  for (const std::string_view cell : {"01.02.2024", "1,2,3", "Ida"}) CHECK_FALSE(first_number({cell, "3,5"}));
}

TEST_CASE("the order of the cells does not change their kind") {
  for (std::vector<std::string_view> cells : {std::vector<std::string_view>{"1.500", "2,5", "3", "NA"},
                                              {"01/02/2025", "13/02/2025", ""},
                                              {"007", "3.1", "3.10", "x"}}) {
    std::ranges::sort(cells);
    const KindOfColumn kind = kind_of_cells(cells);
    while (std::ranges::next_permutation(cells).found) CHECK(kind_of_cells(cells) == kind);
  }
}
