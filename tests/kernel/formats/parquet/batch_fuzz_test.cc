// m31-duck has parsed a foreign file, and Python runs foreign code, so their batches may be anything.
// M31_TEST_ROUNDS sets the length of the run.
#include <array>
#include <bit>
#include <catch2/catch.hpp>
#include <random>
#include <string>
#include <vector>

#include "kernel/data/varint.h"
#include "kernel/dataflow/splits/attempt.h"
#include "kernel/formats/parquet/parquet_stream.h"
#include "kernel/vm/held.h"
#include "tests/kernel/vm/whole_program.h"
#include "tests/support/seed.h"

namespace {

namespace vm = m31::vm;
using m31::code::CellKind;
using m31::data::ColumnKind;

class BatchMaker {
 public:
  // About half of the batches are damaged.
  std::string make() {
    bytes_.assign(1, static_cast<char>(m31::data::BatchTag::rows));
    const std::size_t rows = below(10);
    m31::data::write_sized(below(2) == 0 ? "t.parquet" : "year=2026/a=x/t.parquet", bytes_);
    m31::data::write_varint(random_() >> below(64), bytes_);
    m31::data::write_varint(rows, bytes_);
    add_column(ColumnKind::record, rows, 0);
    if (below(3) == 0) add_column(ColumnKind::integer, rows, 0);
    while (below(2) == 0) bytes_[below(bytes_.size())] = static_cast<char>(random_() >> (below(2) == 0 ? 56 : 60));
    if (below(10) == 0) bytes_.resize(1 + below(bytes_.size()));
    return bytes_;
  }

 private:
  std::size_t below(std::size_t end) { return random_() % end; }
  ColumnKind any_kind(unsigned level) {
    return static_cast<ColumnKind>(below(1 + std::to_underlying(level < 3 ? ColumnKind::last : ColumnKind::bytes)));
  }

  // The least and the greatest numbers are frequent.
  void add_values(std::size_t count, std::size_t width) {
    for (std::size_t i = 0; i < count; ++i) {
      const std::size_t style = below(4);
      for (std::size_t at = 0; at < width; ++at) {
        const std::size_t least = at + 1 == width ? 0x80 : 0;
        bytes_ += static_cast<char>(std::array{least, ~least, at < 2 ? random_() : 0, random_()}[style]);
      }
    }
  }

  std::uint32_t add_offsets(std::size_t rows, std::size_t size_max) {
    std::uint32_t end = 0;
    for (std::size_t row = 0; row <= rows; ++row)
      bytes_.append(std::bit_cast<std::array<char, 4>>(end += row > 0 ? below(size_max + 1) : 0).data(), 4);
    return end;
  }

  void add_column(ColumnKind kind, std::size_t rows, unsigned level) {
    const bool has_nulls = below(3) == 0 || (kind == ColumnKind::none && level > 1);
    bytes_ += {static_cast<char>(kind), static_cast<char>(has_nulls)};
    add_values(((has_nulls ? 1 : 0) + (kind == ColumnKind::boolean ? 1 : 0)) * ((rows + 7) / 8), 1);
    if (kind == ColumnKind::real) add_values(rows, 8);
    if (kind == ColumnKind::zoned_time) {
      m31::data::write_sized(std::array{"Europe/Berlin", "+05:30", "CET-1CEST,M3.5.0,M10.5.0/3", ""}[below(4)], bytes_);
      kind = ColumnKind::time;
    }
    if (kind == ColumnKind::mixed) return add_parts(rows, level);
    if (kind == ColumnKind::time) m31::data::write_varint(std::array{1, 1000, 1'000'000'000}[below(3)], bytes_);
    if (kind == ColumnKind::decimal) m31::data::write_varint(below(39) >> below(4), bytes_);
    if (kind >= ColumnKind::integer && kind <= ColumnKind::decimal) {
      const std::size_t width = std::size_t{1}
                                << below(kind == ColumnKind::integer || kind == ColumnKind::decimal ? 5 : 4);
      bytes_ += static_cast<char>(width);
      add_values(rows, width);
    }
    if (kind == ColumnKind::text || kind == ColumnKind::bytes) add_values(add_offsets(rows, 20), 1);
    if (kind >= ColumnKind::list) add_nested(kind, rows, level);
  }

  void add_parts(std::size_t rows, unsigned level) {
    const std::size_t count = std::min(rows, 1 + below(3));
    bytes_ += {static_cast<char>(count), 1};
    for (std::size_t row = 0; row < rows; ++row) bytes_ += static_cast<char>(std::min(row, count - 1));
    for (std::size_t part = 0; part < count; ++part)
      add_column(any_kind(level), part + 1 < count ? 1 : rows - part, level + 1);
  }

  void add_nested(ColumnKind kind, std::size_t rows, unsigned level) {
    const bool has_items = kind == ColumnKind::list || kind == ColumnKind::set;
    if (has_items || kind == ColumnKind::map || kind == ColumnKind::table) {
      const std::uint32_t items = add_offsets(rows, 2);
      return add_column(has_items ? any_kind(level) : ColumnKind::record, items, level + 1);
    }
    if (kind == ColumnKind::string_map) {
      rows = add_offsets(rows, 2);
      bytes_ += {static_cast<char>(ColumnKind::record), 0};
    }
    const std::size_t count = level > 0 ? 2 : below(4);
    m31::data::write_varint(count, bytes_);
    for (std::size_t i = 0; i < count; ++i) {
      m31::data::write_sized(std::array{"a", "b", ""}[below(3)], bytes_);
      const ColumnKind field = kind == ColumnKind::string_map && i == 0 ? ColumnKind::text : any_kind(level);
      add_column(kind == ColumnKind::range ? ColumnKind::integer : field, rows, level + 1);
    }
  }

  std::mt19937_64 random_{m31::tests::seed()};
  std::string bytes_;
};

// Returns whether each word that is not odd agrees with the cell that is made.
bool words_agree(const m31::words::ColumnBlock& block, std::size_t field, CellKind kind, vm::Heap& heap) {
  using m31::types::TypeKind;
  std::vector<vm::Slot> words(block.row_count());
  block.write_words(field, {kind, block.guess(field).int_format}, words.data());
  for (std::size_t row = 0; row < words.size(); ++row) {
    if (words[row] == m31::code::odd_word_of(kind)) continue;
    const vm::Held x = vm::held(block.make_cell(heap, field, row));
    const bool agrees =
        kind == CellKind::text
            ? x.type->kind == TypeKind::string && vm::text_of(x.value) == m31::code::TextWord::text(words[row])
        : kind == CellKind::time ? x.type->kind == TypeKind::named && vm::field_slot(x.value, 0) == words[row]
        : kind <= CellKind::real
            ? !x.type->is_ref && x.value == words[row] && (kind == CellKind::real) == (x.type->kind == TypeKind::float_)
            : x.type->kind != TypeKind::none && x.type->kind != TypeKind::string;
    if (!agrees) return false;
  }
  return true;
}

bool is_consistent(const m31::words::ColumnBlock& block, vm::Heap& heap) {
  bool is_right = true;
  for (std::size_t row = 0; row < block.row_count(); ++row) {
    block.line_of(row);
    is_right &= vm::held(block.make_row(heap, row)).type == block.row_type();
  }
  for (std::size_t field = 0; field < block.row_type()->args.size(); ++field) {
    block.is_small(field, block.row_count() - 1);
    for (int kind = 0; kind <= std::to_underlying(CellKind::midnight); ++kind)
      is_right &= words_agree(block, field, static_cast<CellKind>(kind), heap);
  }
  return is_right;
}

}  // namespace

TEST_CASE("a batch is refused, or all of its rows and words can be made") {
  m31::test::Programs programs;
  REQUIRE(programs.run("(time.date(2026, 1, 1), time.at(2026, 1, 1), Set([json(\"1\")]))").checked);
  const auto types = programs.cell->result->args;
  const m31::formats::MomentTypes moments{types[0], types[1], types[2]};
  BatchMaker maker;
  const std::uint64_t rounds = m31::tests::rounds(10'000);
  std::uint64_t read = 0, refused = 0;
  for (std::uint64_t round = 0; round < rounds; ++round) {
    const m31::dataflow::OwnedFibril fibril(vm::make_fibril(programs.made, {}));
    const m31::words::Counted<m31::formats::ParquetStream> rows(
        new m31::formats::ParquetStream(m31::words::reader_of(m31::data::Text(maker.make())), nullptr, moments));
    std::int64_t fuel = INT32_MAX;
    vm::NativeCall call{*fibril, fibril->heap, nullptr, 0, {}, nullptr, nullptr, fuel};
    m31::words::ColumnBlock* block = nullptr;
    refused += rows->next_block(call, block) == vm::NativeStatus::raised ? 1 : 0;
    read += block ? 1 : 0;
    rows->declared_type();
    if (block && !is_consistent(*block, fibril->heap)) FAIL("round " << round);
  }
  CHECK(read > rounds / 4);
  CHECK(refused > rounds / 10);
}
