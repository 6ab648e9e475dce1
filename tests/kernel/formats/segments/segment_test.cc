// Segments come from agents, so their reader has to survive any bytes.
#include "kernel/formats/segments/segment.h"

#include <catch2/catch.hpp>
#include <random>

#include "kernel/dataflow/kept/table_packer.h"
#include "tests/support/seed.h"

namespace {

using m31::formats::read_segment;
using m31::vm::ColumnTable;
using m31::vm::FlatCell;
using CellKindOfSegment = m31::vm::CellForm::Kind;

constexpr std::uint32_t both_segment_fields[] = {0, 1};

// Its first column has codes, and its second has none.
ColumnTable table_for_segment() {
  const FlatCell cells[] = {{{CellKindOfSegment::text}, 0, "ant"},
                            {},
                            {{CellKindOfSegment::integer, true, m31::data::kept_text}, 7, "", "+7"},
                            {{CellKindOfSegment::boolean}, 1},
                            {{CellKindOfSegment::real}, m31::vm::slot_of_float(2.5)}};
  constexpr std::string_view names[] = {"a", "b"};
  ColumnTable table{m31::dataflow::record_of_cells(names), true, 9};
  for (const std::uint32_t field : both_segment_fields) {
    m31::dataflow::ColumnPacker column;
    for (std::size_t row = 0; row < table.row_count; ++row) column.add(cells[row % (4 + field)]);
    table.columns.push_back(std::move(column).finish());
  }
  return table;
}

std::string segment_of(const ColumnTable& table, std::span<const std::uint32_t> fields) {
  std::string bytes;
  for (const std::uint32_t field : fields) m31::formats::write_segment_column(table.columns[field], field, bytes);
  return bytes;
}

}  // namespace

TEST_CASE("a segment has the cells of the fetched columns, and None in the others") {
  const ColumnTable table = table_for_segment();
  for (const std::uint32_t& field : both_segment_fields) {
    const std::string bytes = segment_of(table, {&field, 1});
    const ColumnTable read = read_segment(bytes, table, {&field, 1}).value_or(ColumnTable());
    REQUIRE(read.row_count == table.row_count);
    for (std::size_t row = 0; row < table.row_count; ++row) {
      CHECK(read.columns[field].at(row) == table.columns[field].at(row));
      CHECK(read.columns[1 - field].at(row) == FlatCell());
    }
    CHECK_FALSE(read_segment(bytes, table, both_segment_fields));
  }
}

TEST_CASE("a damaged segment is refused, or has only cells that lie within it") {
  const ColumnTable table = table_for_segment();
  const std::string whole = segment_of(table, both_segment_fields);
  for (std::size_t size = 0; size < whole.size(); ++size)
    CHECK_FALSE(read_segment(whole.substr(0, size), table, both_segment_fields));
  std::mt19937_64 random(m31::tests::seed());
  for (std::uint64_t round = m31::tests::rounds(20'000); round > 0; --round) {
    std::string bytes = whole;
    for (std::uint64_t i = 0; i <= round % 3; ++i)
      bytes[random() % bytes.size()] = static_cast<char>(random() >> random() % 64);
    const ColumnTable read = read_segment(bytes, table, both_segment_fields).value_or(ColumnTable());
    for (const m31::vm::TableColumn& column : read.columns)
      for (std::size_t row = 0; row < read.row_count; ++row)
        REQUIRE((bytes.contains(column.at(row).text) && bytes.contains(column.at(row).note)));
  }
}
