#include "kernel/formats/saving/batch_builder.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstring>

#include "kernel/base/ensure.h"
#include "kernel/data/column_names.h"
#include "kernel/data/json_schema.h"
#include "kernel/data/varint.h"
#include "kernel/formats/saving/row_fields.h"

namespace m31::formats {
namespace {

using data::ColumnKind;

bool has_offsets(ColumnKind kind) {
  return kind == ColumnKind::text || kind == ColumnKind::bytes || kind == ColumnKind::json ||
         kind == ColumnKind::missing_word;
}

// Appends a bit for each row.
template <class Test>
void append_row_bits(std::size_t rows, Test is_set, std::string& to) {
  for (std::size_t first = 0; first < rows; first += 8) {
    unsigned byte = 0;
    for (std::size_t row = first; row < std::min(rows, first + 8); ++row) byte |= (is_set(row) ? 1U : 0U) << row % 8;
    to += static_cast<char>(byte);
  }
}

template <class Number>
void append_numbers(std::span<Number> numbers, words::GrowingBytes& to) {
  to.append(reinterpret_cast<const char*>(numbers.data()), numbers.size_bytes());
}

// The memory comes from malloc, so it is aligned.
template <class Number>
std::span<const Number> numbers_in(const words::GrowingBytes& bytes) {
  return {reinterpret_cast<const Number*>(bytes.view().data()), bytes.size() / sizeof(Number)};
}

// A batch is copied several times on its way, so its integers get the least width that holds them all.
void append_narrowed(std::span<const std::int64_t> values, std::string& to) {
  std::int64_t all = 0;
  for (const std::int64_t value : values) all |= value ^ value >> 63;
  const auto append = [&]<class Narrow>(Narrow narrow) {
    to += static_cast<char>(sizeof narrow);
    to.resize(to.size() + values.size() * sizeof narrow);
    for (char* next = to.data() + to.size() - values.size() * sizeof narrow; const std::int64_t value : values) {
      narrow = static_cast<Narrow>(value);
      std::memcpy(next, &narrow, sizeof narrow);
      next += sizeof narrow;
    }
  };
  if (all <= INT16_MAX) return all <= INT8_MAX ? append(std::int8_t{}) : append(std::int16_t{});
  all <= INT32_MAX ? append(std::int32_t{}) : append(std::int64_t{});
}

// Returns their digits if they are all decimals of one scale, and otherwise nothing.
std::vector<std::int64_t> digits_of_decimals(std::span<const double> values,
                                             std::span<const data::CellFormat> formats) {
  const auto differs = [&](data::CellFormat format) { return format != formats[0]; };
  if ((formats[0] & data::decimal_mark) == 0 || std::ranges::any_of(formats, differs)) return {};
  const double factor = std::pow(10, data::decimals_of(formats[0]));
  std::vector<std::int64_t> digits(values.size());
  std::ranges::transform(values, digits.begin(), [=](double value) {
    return static_cast<std::int64_t>(value * factor + std::copysign(0.5, value));
  });
  return digits;
}

}  // namespace

void BatchBuilder::Place::add_integers(ColumnKind kind, std::span<const std::uint64_t> values) const {
  append_numbers(values, cells(kind, values.size()).numbers);
}

void BatchBuilder::Place::add_reals(std::span<const std::uint64_t> bits, data::CellFormat format) const {
  Cells& to = cells(format == 0 ? ColumnKind::real : ColumnKind::spelt_real, bits.size());
  append_numbers(bits, to.numbers);
  std::vector<data::CellFormat> formats(format == 0 ? 0 : bits.size(), format);
  append_numbers(std::span(formats), to.more);
}

void BatchBuilder::Place::add_strings(std::string_view bytes, std::span<std::uint32_t> ends) const {
  batch_.size_bytes_ += bytes.size();
  if (batch_.size_bytes_ > size_bytes_max) refuse_row();
  Cells& to = cells(ColumnKind::text, ends.size());
  for (std::uint32_t& end : ends) end += to.more.size();
  append_numbers(ends, to.numbers);
  to.more.append(bytes);
}

void BatchBuilder::refuse_row() { throw UnsavableRow{"a row is larger than 1 GiB"}; }

auto BatchBuilder::cells_up_to(std::vector<Cells>& all, ColumnKind kind, std::size_t row) -> Cells& {
  const auto found = std::ranges::find(all, kind, &Cells::kind);
  const bool is_new = found == all.end();
  Cells& cells = is_new ? all.emplace_back(kind) : *found;
  ENSURE(cells.rows <= row, cells.rows, row);
  if (is_new) size_bytes_ += sizeof cells;
  if (cells.rows < row) cells.null_ranges.emplace_back(std::exchange(cells.rows, row), row);
  return cells;
}

void BatchBuilder::write_cells(const Cells& cells, std::string& to) const {
  ENSURE(cells.rows <= rows_, cells.rows, rows_);
  const bool has_nulls = cells.rows < rows_ || !cells.null_ranges.empty();
  const std::span<const data::CellFormat> formats = numbers_in<data::CellFormat>(cells.more);
  const std::vector<std::int64_t> digits = cells.kind == ColumnKind::spelt_real
                                               ? digits_of_decimals(numbers_in<double>(cells.numbers), formats)
                                               : std::vector<std::int64_t>();
  (to += static_cast<char>(digits.empty() ? cells.kind : ColumnKind::decimal)) += static_cast<char>(has_nulls);
  auto nulls = cells.null_ranges.begin();
  const auto has_value = [&](std::size_t row) {
    if (nulls != cells.null_ranges.end() && row == nulls->second) ++nulls;
    return row < cells.rows && (nulls == cells.null_ranges.end() || row < nulls->first);
  };
  if (has_nulls) append_row_bits(rows_, has_value, to);
  const std::string_view numbers = cells.numbers.view();
  if (cells.kind == ColumnKind::boolean)
    return append_row_bits(
        numbers.size() / 8, [&](std::size_t i) { return numbers[8 * i] != 0; }, to);
  if (cells.kind == ColumnKind::time) data::write_varint(1'000'000'000, to);
  if (cells.kind >= ColumnKind::integer && cells.kind <= ColumnKind::time)
    return append_narrowed(numbers_in<std::int64_t>(cells.numbers), to);
  if (!digits.empty()) {
    data::write_varint(data::decimals_of(formats[0]), to);
    return append_narrowed(digits, to);
  }
  if (has_offsets(cells.kind)) to.append(sizeof(std::uint32_t), '\0');
  (to += numbers) += cells.more.view();
}

void BatchBuilder::write(std::span<const std::string> names, std::string& to) const {
  ENSURE(columns_.size() <= names.size(), columns_.size(), names.size());
  const std::size_t start = to.size();
  std::uint32_t size = 0;
  to.append(sizeof size, '\0');
  data::write_varint(rows_, to);
  (to += static_cast<char>(ColumnKind::record)) += '\0';
  std::size_t count = 0;
  for (const std::vector<Cells>& all : columns_)
    count += std::ranges::count_if(all, [](const Cells& cells) { return cells.rows > 0; });
  data::write_varint(count, to);
  for (std::size_t i = 0; i < columns_.size(); ++i)
    for (const Cells& cells : columns_[i]) {
      if (cells.rows == 0) continue;
      data::write_sized(names[i], to);
      write_cells(cells, to);
    }
  size = to.size() - start - sizeof size;
  std::memcpy(to.data() + start, &size, sizeof size);
}

// The next batch usually has the same kinds, so those keep their memory.
void BatchBuilder::clear() {
  for (std::vector<Cells>& all : columns_) {
    std::erase_if(all, [](const Cells& cells) { return cells.rows == 0; });
    for (Cells& cells : all) {
      cells.rows = 0;
      cells.null_ranges.clear();
      cells.numbers.clear();
      cells.more.clear();
    }
  }
  rows_ = size_bytes_ = 0;
}

std::string sql_from_json(std::string_view column, std::string_view type) {
  return fmt::format("from_json({}, {})", column, data::sql_quoted(data::json_string(type), '\''));
}

}  // namespace m31::formats
