#include "kernel/formats/csv/usual_cells.h"

#include <catch2/catch.hpp>
#include <random>
#include <string>

#include "kernel/words/csv/csv_marks.h"
#include "tests/support/seed.h"

namespace {

std::string random_cell(std::mt19937_64& random, std::size_t size_max) {
  constexpr std::string_view others = "..-- +eENAn/:\xc3";
  std::string cell(random() % (size_max + 1), '0');
  for (char& letter : cell) letter = random() % 9 == 0 ? others[random() % others.size()] : "0019"[random() % 4];
  return cell;
}

}  // namespace

TEST_CASE("a usual cell is read as any other") {
  using m31::words::Cell;
  using m31::words::Column;
  std::mt19937_64 random(m31::tests::seed());
  int usual = 0;
  for (int round = 0; round < 30'000; ++round) {
    const std::string before = random_cell(random, 9), text = random_cell(random, 10);
    const std::string record = before + text + random_cell(random, 9);
    bool is_odd = false;
    const Column column{.is_code = random() % 9 == 0,
                        .is_mixed = random() % 9 == 0,
                        .holds = static_cast<Column::Holds>(random() % 2 == 0 ? 1 : random() % 5),
                        .watched_strings = static_cast<std::uint8_t>(random() % 2),
                        .met_odd_cell = &is_odd};
    Cell quick, expected;
    if (!read_usual_cell(column, record, std::string_view(record).substr(before.size(), text.size()), quick)) continue;
    ++usual;
    const bool is_same = read_cell(column, text, expected) && !is_odd && quick.state == expected.state &&
                         quick.format == expected.format && quick.integer == expected.integer &&
                         quick.real == expected.real && quick.text == text;
    if (!is_same) FAIL(text);
  }
  CHECK(usual > 2000);
}

TEST_CASE("each code in a row is among the possible ones") {
  std::mt19937_64 random(m31::tests::seed());
  int codes = 0;
  for (int round = 0; round < 5000; ++round) {
    std::string row;
    std::uint64_t expected = 0;
    for (std::size_t i = 0, count = 1 + random() % 64; i < count; ++i) {
      const std::string cell = random_cell(random, random() % 4 == 0 ? 24 : 4);
      expected |= std::uint64_t{m31::data::is_code(cell)} << i;
      (row += random() % 5 == 0 ? '"' + cell + '"' : cell) += i + 1 < count ? ',' : '\n';
    }
    m31::words::CsvMarks marks(',');
    if (marks.find(row + std::string(100, 'x')) != row.size() || (expected & ~marks.possible_codes()) != 0) FAIL(row);
    codes += std::popcount(expected);
  }
  CHECK(codes > 5000);
}
