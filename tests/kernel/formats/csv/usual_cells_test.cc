#include "kernel/formats/csv/usual_cells.h"

#include <catch2/catch.hpp>
#include <random>
#include <string>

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
    using Of = m31::data::KindOfColumn::Of;
    const Column column = m31::words::column_of_kind({.of = random() % 2 == 0 ? Of::number : Of::text,
                                                      .decimal = random() % 9 == 0 ? ',' : '.',
                                                      .is_quoted = random() % 9 == 0});
    Cell quick, expected;
    if (!m31::formats::read_usual_cell(column, record, std::string_view(record).substr(before.size(), text.size()),
                                       quick))
      continue;
    ++usual;
    const bool is_same = read_cell(column, text, expected) && quick.state == expected.state &&
                         quick.format == expected.format && quick.integer == expected.integer &&
                         quick.real == expected.real && quick.text == text;
    if (!is_same) FAIL(text);
  }
  CHECK(usual > 2000);
}
