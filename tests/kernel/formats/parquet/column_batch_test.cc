// The batches of m31-duck, which has parsed a foreign file and so may send anything.
#include "kernel/data/column_batch.h"

#include <catch2/catch.hpp>
#include <cstdint>
#include <random>
#include <string>

#include "kernel/data/varint.h"
#include "kernel/formats/parquet/batch_column.h"
#include "tests/support/seed.h"

namespace {

using m31::data::ColumnKind;
using m31::formats::BatchColumn;
using m31::words::Cell;

template <class Number>
std::string raw_bytes(std::initializer_list<Number> numbers) {
  return {reinterpret_cast<const char*>(numbers.begin()), numbers.size() * sizeof(Number)};
}

std::string column_head(ColumnKind kind, bool has_nulls = false) {
  return {static_cast<char>(kind), static_cast<char>(has_nulls)};
}

// It has the rows {n: 7, s: "a", d: 12.50, xs: [1.5]} and {n: None, s: "bc", d: -0.05, xs: []}.
std::string two_rows() {
  return column_head(ColumnKind::record) + "\4" +                                                     //
         "\1n" + column_head(ColumnKind::integer, true) + "\1\2" + raw_bytes<std::int16_t>({7, 0}) +  //
         "\1s" + column_head(ColumnKind::text) + raw_bytes<std::uint32_t>({0, 1, 3}) + "abc" +        //
         "\1d" + column_head(ColumnKind::decimal) + "\2\20" + raw_bytes<__int128>({1250, -5}) +       //
         "\2xs" + column_head(ColumnKind::list) + raw_bytes<std::uint32_t>({0, 1, 1}) + column_head(ColumnKind::real) +
         raw_bytes({1.5});
}

}  // namespace

TEST_CASE("the cells of a batch are read where they lie") {
  const std::string whole = two_rows();
  std::string_view bytes = whole;
  BatchColumn rows;
  REQUIRE(rows.read(bytes, 2));
  CHECK(bytes.empty());
  Cell cell;
  CHECK((rows.field(0).read_cell(0, cell) && cell.integer == 7));
  CHECK((rows.field(0).read_cell(1, cell) && cell.state == Cell::State::none));
  CHECK((rows.field(1).read_cell(1, cell) && cell.text == "bc"));
  CHECK((rows.field(2).read_cell(1, cell) && cell.real == -0.05));
  CHECK(!rows.field(3).read_cell(0, cell));
}

TEST_CASE("a few bytes cannot stand for millions of items") {
  for (const std::string& items : {column_head(ColumnKind::none), column_head(ColumnKind::record) + '\0'}) {
    const std::string whole = column_head(ColumnKind::record) + "\1\2xs" + column_head(ColumnKind::list) +
                              raw_bytes<std::uint32_t>({0, 50'000'000}) + items;
    std::string_view bytes = whole;
    CHECK(!BatchColumn().read(bytes, 1));
  }
}

TEST_CASE("a damaged batch is refused, or its strings lie within it") {
  const std::string whole = two_rows();
  BatchColumn rows;
  for (std::size_t size = 0; size < whole.size(); ++size) {
    std::string_view cut(whole.data(), size);
    CHECK(!rows.read(cut, 2));
  }
  std::mt19937_64 random(m31::tests::seed());
  bool are_all_within = true;
  for (std::uint64_t round = 0; round < m31::tests::rounds(5000); ++round) {
    std::string damaged = whole;
    for (int i = 0; i < 2; ++i)
      damaged[random() % damaged.size()] = static_cast<char>(random() >> (random() % 2 == 0 ? 56 : 60));
    std::string_view bytes = damaged;
    if (!rows.read(bytes, 2) || !rows.is_record()) continue;
    for (std::size_t i = 0; i < 2 * rows.names().size(); ++i)
      if (Cell cell; rows.field(i / 2).read_cell(i % 2, cell) && cell.state == Cell::State::text)
        are_all_within &= cell.text.data() >= damaged.data() && cell.text.end() <= damaged.data() + damaged.size();
  }
  CHECK(are_all_within);
}
