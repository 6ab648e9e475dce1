#include "kernel/formats/python/column_builder.h"

#include <algorithm>
#include <array>

#include "kernel/base/cancel.h"
#include "kernel/data/varint.h"

namespace m31::formats {
namespace {

using data::ColumnKind;
using BuiltPart = ColumnBuilder::Part;

constexpr std::string_view first_offset{"\0\0\0\0", 4};

bool is_scalar_kind(ColumnKind kind) {
  return kind < ColumnKind::list || kind == ColumnKind::zoned_time || kind >= ColumnKind::time_of_day;
}
bool is_string_kind(ColumnKind kind) {
  return kind == ColumnKind::text || kind == ColumnKind::bytes || kind >= ColumnKind::json;
}

template <class IsSet>
void append_bits(std::size_t rows, IsSet is_set, words::GrowingBytes& to) {
  std::vector<unsigned char> bits((rows + 7) / 8);
  for (std::size_t row = 0; row < rows; ++row) bits[row / 8] |= (is_set(row) ? 1U : 0U) << row % 8;
  to.append(reinterpret_cast<const char*>(bits.data()), bits.size());
}

void append_head(ColumnKind kind, bool has_nulls, words::GrowingBytes& to) {
  to.append(static_cast<char>(kind));
  to.append(static_cast<char>(has_nulls));
}

void append_nulls(std::size_t rows, words::GrowingBytes& to) {
  append_head(ColumnKind::none, true, to);
  to.append(std::string((rows + 7) / 8, '\0'));
}

void append_scalars(const BuiltPart& part, std::string_view numbers, words::GrowingBytes& to) {
  const auto is_true = [&](std::size_t row) { return numbers[row] != 0; };
  if (part.kind == ColumnKind::boolean) return append_bits(numbers.size(), is_true, to);
  if (part.kind == ColumnKind::zoned_time) {
    append_count(part.zone.size(), to);
    to.append(part.zone);
    append_count(part.shape, to);
  }
  if (part.kind == ColumnKind::decimal) append_count(part.shape % ColumnBuilder::wide_decimal, to);
  if (is_string_kind(part.kind))
    to.append(first_offset);
  else if (part.kind != ColumnKind::real)
    append_count(part.numbers.size() / part.rows, to);
  to.append(numbers);
  to.append(part.text.view());
}

}  // namespace

void ColumnBuilder::Notes::add(const Part& part, std::size_t position) {
  if (part.note.empty()) return;
  append_count(position - start, bytes);
  append_count(part.note.size(), bytes);
  bytes.append(part.note.view());
}

void ColumnBuilder::write_part(const Part& part, words::GrowingBytes& to, Notes& notes) {
  cancellable_work(part.numbers.size() + part.text.size(), to.size());
  if (part.is_null()) return append_nulls(part.rows, to);
  notes.add(part, to.size());
  append_head(part.kind, false, to);
  if (is_scalar_kind(part.kind)) return append_scalars(part, part.numbers.view(), to);
  if (!part.numbers.empty()) {
    to.append(first_offset);
    to.append(part.numbers.view());
    if (part.kind == ColumnKind::list || part.kind == ColumnKind::set) return part.fields[0].write(to, notes);
    append_head(ColumnKind::record, false, to);
  }
  append_count(part.fields.size(), to);
  for (std::size_t i = 0; i < part.fields.size(); ++i) {
    const std::string_view name = part.names.empty() ? std::string_view() : part.names[i];
    append_count(name.size(), to);
    to.append(name);
    part.fields[i].write(to, notes);
  }
}

void append_count(std::uint64_t count, words::GrowingBytes& to) {
  std::array<char, data::varint_bytes_max> bytes{};
  to.append(std::string_view(bytes.data(), data::write_varint(count, bytes.data())));
}

void ColumnBuilder::choose_part(ColumnKind kind, std::uint64_t shape, std::string_view zone) {
  const auto known =
      std::ranges::find_if(shared_parts_, [&](std::uint32_t part) { return fits(parts_[part], kind, shape, zone); });
  last_ = known == shared_parts_.end() ? static_cast<std::uint32_t>(parts_.size()) : *known;
  if (last_ < parts_.size()) return;
  if (kind != ColumnKind::table) shared_parts_.push_back(last_);
  parts_.push_back({kind, shape, std::string(zone)});
  part_of_row_.resize(rows_);
}

// Arrow's layout has a number for a null row too. For a string, that repeats the offset before it.
void ColumnBuilder::write_with_nulls(const Part& part, words::GrowingBytes& to) const {
  const auto is_valid = [&](std::size_t row) { return &parts_[part_of_row_[row]] == &part; };
  append_head(part.kind, true, to);
  append_bits(rows_, is_valid, to);
  const std::size_t width = part.numbers.size() / part.rows;
  std::string numbers(rows_ * width, '\0');
  for (std::size_t row = 0, taken = 0; row < rows_; ++row) {
    taken += is_valid(row) ? 1 : 0;
    if (is_valid(row) || (is_string_kind(part.kind) && taken > 0))
      part.numbers.view().copy(&numbers[row * width], width, (taken - 1) * width);
  }
  append_scalars(part, numbers, to);
}

void ColumnBuilder::write(words::GrowingBytes& to) const {
  Notes notes;
  notes.start = to.size();
  write(to, notes);
  if (!notes.bytes.empty()) to.append(notes.bytes.view());
}

void ColumnBuilder::write(words::GrowingBytes& to, Notes& notes) const {
  const auto first = std::ranges::find_if_not(parts_, &Part::is_null);
  if (first == parts_.end()) return append_nulls(rows_, to);
  if (parts_.size() == 1) return write_part(*first, to, notes);
  if (is_scalar_kind(first->kind) && std::ranges::all_of(first + 1, parts_.end(), &Part::is_null)) {
    notes.add(*first, to.size());
    return write_with_nulls(*first, to);
  }
  append_head(ColumnKind::mixed, false, to);
  append_count(parts_.size(), to);
  append_count(sizeof last_, to);
  to.append(reinterpret_cast<const char*>(part_of_row_.data()), rows_ * sizeof last_);
  for (const Part& part : parts_) write_part(part, to, notes);
}

}  // namespace m31::formats
