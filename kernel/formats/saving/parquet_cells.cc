// The parts of RowEncoder and ParquetType that run for each cell of a Parquet file.
#include <algorithm>
#include <cmath>
#include <cstring>
#include <optional>
#include <utility>

#include "kernel/base/utf8.h"
#include "kernel/data/rounded_numbers.h"
#include "kernel/formats/saving/row_encoder.h"
#include "kernel/formats/saving/row_fields.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/short_text.h"

namespace m31::formats {

using data::ColumnKind;

namespace {

// These are the words of some rows in one column of a block. There are none unless they keep all that is saved of a
// cell.
struct ColumnWords {
  ColumnWords(const words::ColumnBlock& block, std::size_t field, std::span<const vm::Slot> rows) {
    const words::ColumnGuess guess = block.guess(field);
    kind = code::is_text(guess.kind) ? code::CellKind::text : guess.kind;
    const std::optional<data::CellFormat> known =
        kind == code::CellKind::real ? block.format_of_reals(field) : guess.int_format;
    if (kind <= code::CellKind::boolean || !known) return;
    format = *known;
    words.resize(block.row_count());
    block.write_words(field, {kind, guess.int_format}, words.data());
    // A join may repeat a row.
    if (rows.size() == words.size() && std::ranges::adjacent_find(rows) == rows.end()) return;
    const std::vector<vm::Slot> all = std::exchange(words, std::vector<vm::Slot>(rows.size()));
    std::ranges::transform(rows, words.begin(), [&](vm::Slot row) { return all[row]; });
  }

  // Returns the number of words before the next odd one.
  std::size_t usual_from(std::size_t first) const {
    std::size_t end = first;
    if (kind == code::CellKind::real)
      while (end < words.size() && !std::isnan(vm::float_of(words[end]))) ++end;
    else
      while (end < words.size() && words[end] != code::odd_word) ++end;
    return end - first;
  }

  code::CellKind kind{};
  data::CellFormat format = 0;
  std::vector<vm::Slot> words;
};

}  // namespace

// Returns false unless a Float holds all digits of the decimal.
bool ParquetType::widen_for_decimal(double value, unsigned scale) {
  static constexpr double limits[] = {1e0, 1e1, 1e2,  1e3,  1e4,  1e5,  1e6,  1e7,
                                      1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15};
  constexpr unsigned exact_digits = std::size(limits) - 1;
  if (scale > exact_digits || !(std::fabs(value) < limits[exact_digits - scale])) return false;
  while (whole_digits_ < exact_digits && std::fabs(value) >= limits[whole_digits_]) ++whole_digits_;
  scale_ = std::max<std::uint8_t>(scale_, scale);
  widen(Kind::decimal);
  return true;
}

void ParquetType::widen_for_integer(std::int64_t value) {
  widen(Kind::integer);
  has_others_ = true;
  whole_digits_ = std::max(whole_digits_, int_digits_max);
  if (value < -code::exact_int_max || value > code::exact_int_max)
    long_digits_ = std::max(long_digits_, int_digits_max);
}

void ParquetType::widen_for_real(data::CellFormat format) {
  widen(Kind::real);
  has_others_ = true;
  const unsigned places = data::decimals_of(format);
  if (format == data::with_decimals(places))
    scale_ = std::max<std::uint8_t>(scale_, places);
  else
    has_binary_ = true;
}

inline bool ParquetType::add_text(std::string_view text, data::CellFormat format, BatchBuilder::Place to) {
  if (format == data::missing_value_cell) return true;
  if (format == data::outlier_cell || !words::is_valid(text)) return false;
  if (format != data::missing_cell) widen(Kind::text);
  to.add_text(format == data::missing_cell ? ColumnKind::missing_word : ColumnKind::text, text);
  return true;
}

[[gnu::always_inline]] inline bool ParquetType::add(const words::Cell& cell, BatchBuilder::Place to) {
  using enum words::Cell::State;
  const auto format = static_cast<data::CellFormat>(cell.format & ~words::cell_with_origin);
  if (cell.state <= none) return true;
  if (cell.state == text) return add_text(cell.text, format, to);
  if (cell.state == boolean) {
    widen(Kind::boolean);
    to.add_integer(ColumnKind::boolean, cell.integer);
    return true;
  }
  if (format == data::label_cell) return add_text(cell.text, 0, to);
  if ((format & data::decimal_mark) != 0) {
    const double value = cell.state == real ? cell.real : static_cast<double>(cell.integer);
    if (data::keeps_text(format) || !widen_for_decimal(value, data::decimals_of(format))) return false;
    to.add_real(value, format);
  } else if (cell.state == real) {
    if (data::keeps_text(format) && data::is_rounded_as_float(data::portable_number(cell.text))) return false;
    widen_for_real(format);
    to.add_real(cell.real, data::keeps_text(format) ? 0 : format);
  } else {
    widen_for_integer(cell.integer);
    to.add_integer(ColumnKind::integer, cell.integer);
  }
  return true;
}

bool ParquetType::add_days(std::span<const vm::Slot> numbers, BatchBuilder::Place to) {
  // These are the first days of the years 1, 1678, 2262 and 10000.
  constexpr std::int64_t first = -719'162, first_near = -106'650, end_near = 106'651, end = 2'932'897;
  std::int64_t least = 0, greatest = 0;
  for (const vm::Slot number : numbers) {
    least = std::min(least, static_cast<std::int64_t>(number));
    greatest = std::max(greatest, static_cast<std::int64_t>(number));
  }
  if (least < first || greatest >= end) return false;
  is_distant_ |= least < first_near || greatest >= end_near;
  widen(Kind::date);
  to.add_integers(ColumnKind::date, numbers);
  return true;
}

void ParquetType::add_times(std::span<const vm::Slot> times_ns, data::CellFormat format, BatchBuilder::Place to) {
  note_clock(format == data::clock_cell);
  const auto is_fine = [](vm::Slot ns) { return static_cast<std::int64_t>(ns) % 1000 != 0; };
  widen(std::ranges::any_of(times_ns, is_fine) ? Kind::time_ns : Kind::time);
  to.add_integers(ColumnKind::time, times_ns);
}

// They are all valid if they are so together, and none begins in the middle of a character.
bool ParquetType::add_strings(std::span<const vm::Slot> words, BatchBuilder::Place to) {
  thread_local std::string bytes;
  thread_local std::vector<std::uint32_t> ends;
  ends.resize(words.size());
  std::uint32_t end = 0;
  for (std::size_t i = 0; i < words.size(); ++i) ends[i] = end += code::TextWord::text(words[i]).size();
  if (bytes.size() < end + vm::ShortText::bytes_max) bytes.resize(end + vm::ShortText::bytes_max);
  bool has_cut = false;
  for (char* next = bytes.data(); const vm::Slot word : words) {
    const std::string_view text = code::TextWord::text(word);
    if (text.empty()) continue;
    has_cut |= (text[0] & 0xc0) == 0x80;
    if (vm::ShortText::fits(text.size())) {
      const vm::ShortText parts = vm::ShortText::of(text);
      std::memcpy(next, &parts.low, sizeof parts.low);
      std::memcpy(next + sizeof parts.low, &parts.high, sizeof parts.high);
    } else {
      text.copy(next, text.size());
    }
    next += text.size();
  }
  if (has_cut || !words::is_valid({bytes.data(), end})) return false;
  widen(Kind::text);
  to.add_strings({bytes.data(), end}, ends);
  return true;
}

bool ParquetType::add_words(std::span<const vm::Slot> words, code::CellKind kind, data::CellFormat format,
                            BatchBuilder::Place to) {
  const bool is_decimal = (format & data::decimal_mark) != 0;
  switch (kind) {
    case code::CellKind::integer:
      if (is_decimal) return false;
      widen_for_integer(std::ranges::fold_left(words, std::int64_t{0}, [](std::int64_t all, std::int64_t word) {
        return std::max(all, word < 0 ? -word : word);
      }));
      to.add_integers(ColumnKind::integer, words);
      return true;
    case code::CellKind::real: {
      double greatest = 0;
      for (const vm::Slot word : words.first(is_decimal ? words.size() : 0))
        greatest = std::max(greatest, std::fabs(vm::float_of(word)));
      if (is_decimal && !widen_for_decimal(greatest, data::decimals_of(format))) return false;
      if (!is_decimal) widen_for_real(format);
      to.add_reals(words, format);
      return true;
    }
    case code::CellKind::time:
      add_times(words, format, to);
      return true;
    default:
      return kind == code::CellKind::date ? add_days(words, to) : add_strings(words, to);
  }
}

bool ParquetType::add_scalar(vm::Held x, vm::Slot box, BatchBuilder::Place to) {
  using types::TypeKind;
  const auto whole = static_cast<std::int64_t>(x.value);
  const data::CellFormat format = vm::cell_format(box);
  vm::CellText room;
  switch (x.type->kind) {
    case TypeKind::none:
      return true;
    case TypeKind::boolean:
      return add({.state = words::Cell::State::boolean, .integer = whole}, to);
    case TypeKind::int_:
    case TypeKind::float_:
      if (format == data::label_cell) return add_text(vm::text_of_cell(box, room), 0, to);
      return add({x.type->kind == TypeKind::int_ ? words::Cell::State::integer : words::Cell::State::real, format, 0,
                  whole, vm::float_of(x.value), data::keeps_text(format) ? vm::text_of_cell(box, room) : ""},
                 to);
    case TypeKind::duration:
      if (format != data::clock_cell || whole % 1000 != 0) return false;  // Only a time of day has a type.
      widen(Kind::real);
      has_binary_ = true;
      note_clock(true);
      to.add_integer(ColumnKind::duration, whole);
      return true;
    case TypeKind::string:
      return add_text(vm::text_of(x.value), format, to);
    case TypeKind::bytes:
      widen(Kind::bytes);
      to.add_text(ColumnKind::bytes, vm::text_of(x.value));
      return true;
    default:
      break;
  }
  if (!data::is_moment(x.type)) return false;
  const auto part = [&](std::uint32_t i) { return static_cast<std::int64_t>(vm::field_slot(x.value, i)); };
  if (data::is_time(x.type)) {
    add_times({&vm::field_slot(x.value, 0), 1}, box ? vm::format_of_moment(box) : 0, to);
    return true;
  }
  const data::CivilDay day{part(0), part(1), part(2)};
  const vm::Slot number = day.number();
  return BatchBuilder::can_hold(day) && add_days({&number, 1}, to);
}

void ParquetType::add(vm::Held declared, BatchBuilder::Place to) {
  if (const vm::Unboxed x = vm::unboxed(declared.type, declared.value); add_scalar(x, x.box, to)) return;
  std::string json;
  add_json(declared, json, 0);
  needs_json_ = true;
  to.add_text(ColumnKind::json, json);
}

void RowEncoder::add_parquet_cell(std::size_t column, vm::Held cell, BatchBuilder::Place to) try {
  part_.types[column].add(cell, to);
} catch (const UnsavableRow& refusal) {
  refuse_cell(column, refusal.reason);
}

void RowEncoder::end_batch(Folder& folder) const {
  if (folder.batch.rows() == 0) return;
  const std::size_t counted = folder.size_bytes();
  folder.batch.write(part_.columns, folder.text);
  folder.batch.clear();
  folder.saved_bytes = counted - std::min(counted, folder.text.size());
}

void RowEncoder::add_parquet_row(Folder& to) {
  for (std::size_t i = 0; i < cells_.size(); ++i)
    if (cells_[i].type) add_parquet_cell(i, cells_[i], to.batch.place(i));
  to.batch.end_rows(1);
  if (to.batch.is_full()) end_batch(to);
}

bool RowEncoder::expect_columns(vm::Held declared) {
  const vm::Held row = vm::held(declared.type, declared.value);
  if (part_.format != SaveFormat::parquet || !keys_.empty() || !is_record_row(row.type)) return false;
  find_cells(declared, row);
  return true;
}

void RowEncoder::add_cells(std::size_t field, const words::ColumnBlock& block, std::size_t source,
                           std::span<const vm::Slot> rows, vm::Heap& heap) {
  const std::uint32_t column = last_places_[field];
  ParquetType& type = part_.types[column];
  BatchBuilder& batch = folder_named("").batch;
  const std::size_t before = batch.size_bytes();
  const ColumnWords column_words(block, source, rows);
  const std::span<const vm::Slot> words = column_words.words;
  words::Cell room;
  for (std::size_t i = 0; i < rows.size();) {
    const std::size_t run = column_words.usual_from(i);
    if (run > 0 &&
        type.add_words(words.subspan(i, run), column_words.kind, column_words.format, batch.place(column, i))) {
      i += run;
      continue;
    }
    for (const std::size_t end = i + std::max<std::size_t>(run, 1); i < end; ++i)
      if (const words::Cell* const cell = block.find_cell(source, rows[i], room);
          !cell || !type.add(*cell, batch.place(column, i)))
        add_parquet_cell(column, {types::basic(types::TypeKind::any), block.make_cell(heap, source, rows[i])},
                         batch.place(column, i));
  }
  size_bytes_ += batch.size_bytes() - before;
}

void RowEncoder::add_cell(std::size_t field, std::size_t row, vm::Held cell) {
  BatchBuilder& batch = folder_named("").batch;
  const std::size_t before = batch.size_bytes();
  add_parquet_cell(last_places_[field], cell, batch.place(last_places_[field], row));
  size_bytes_ += batch.size_bytes() - before;
}

void RowEncoder::end_rows(std::size_t count) {
  Folder& folder = folder_named("");
  const std::size_t before = folder.size_bytes();
  folder.batch.end_rows(count);
  if (folder.batch.is_full()) end_batch(folder);
  size_bytes_ += folder.size_bytes() - before;
}

}  // namespace m31::formats
