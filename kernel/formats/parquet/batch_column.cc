#include "kernel/formats/parquet/batch_column.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <chrono>
#include <ranges>
#include <sstream>
#include <utility>

#include "kernel/base/cancel.h"
#include "kernel/base/strings.h"
#include "kernel/data/column_names.h"
#include "kernel/data/moment.h"
#include "kernel/data/moment_text.h"
#include "kernel/data/varint.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/outlier.h"
#include "kernel/vm/short_text.h"

namespace m31::formats {
namespace {

using data::ColumnKind;
using types::TypeKind;
using vm::Slot;

constexpr unsigned column_levels_max = 100;
constexpr std::size_t record_fields_max = 10'000, batch_items_max = std::size_t{64} << 20;
constexpr std::uint64_t decimal_scale_max = 38;

const types::Type* any_cell_type() { return types::basic(TypeKind::any); }

bool take_bytes(std::string_view& bytes, std::size_t size, std::string_view& taken) {
  if (size > bytes.size()) return false;
  taken = bytes.substr(0, size);
  bytes.remove_prefix(size);
  return true;
}

Slot make_outlier(vm::Heap& heap, std::string_view text) {
  return words::boxed_cell(heap, {.state = words::Cell::State::text, .format = data::outlier_cell, .text = text});
}

Slot make_spelt_decimal(vm::Heap& heap, std::string_view text) {
  return vm::make_cell(heap, types::basic(TypeKind::float_), vm::slot_of_float(whole_number<double>(text).value_or(0)),
                       data::kept_text | data::decimal_mark, text);
}

}  // namespace

// Of a number that is 16 bytes wide, this returns the lower half.
std::int64_t BatchColumn::integer_at(std::size_t row) const {
  if (width_ >= 8) return number_at<std::int64_t>(row * (width_ / 8));
  if (width_ == 4) return number_at<std::int32_t>(row);
  return width_ == 2 ? number_at<std::int16_t>(row) : std::int64_t{number_at<std::int8_t>(row)};
}

__int128 BatchColumn::digits_at(std::size_t row) const {
  return width_ == 16 ? number_at<__int128>(row) : integer_at(row);
}

bool BatchColumn::read_offsets(std::string_view& bytes, std::size_t& last) {
  if (!take_bytes(bytes, (rows_ + 1) * sizeof(std::uint32_t), numbers_)) return false;
  unsigned descents = 0;
  for (std::size_t row = 0; row < rows_; ++row) descents += begin_of(row) > end_of(row) ? 1 : 0;
  last = begin_of(rows_);
  return descents == 0;
}

bool BatchColumn::read_integers(std::string_view& bytes, std::size_t width_max) {
  return data::read_varint(bytes, width_) && std::has_single_bit(width_) && width_ <= width_max &&
         take_bytes(bytes, rows_ * width_, numbers_);
}

// Batches of one file have the same fields, so the type of the last one is kept if it fits.
bool BatchColumn::read_fields(std::string_view& bytes, unsigned level) {
  std::uint64_t count = 0;
  if (!data::read_varint(bytes, count) || count > std::min(bytes.size(), record_fields_max)) return false;
  bool is_same = type_ && type_->kind == TypeKind::record && count == names_.size();
  const types::Type* const known = std::exchange(type_, nullptr);
  names_.resize(count);
  parts_.resize(count);
  for (std::size_t i = 0; i < count; ++i) {
    std::string_view name;
    if (!data::read_sized(bytes, name) || !parts_[i].read(bytes, rows_, level + 1)) return false;
    is_same = is_same && names_[i] == name;
    if (!is_same) names_[i] = name;
  }
  type_ = known;
  if (is_same) return true;
  data::make_names_distinct(names_);
  type_ = words::RowShape::of_cells(names_).type();
  return true;
}

bool BatchColumn::read_time(std::string_view& bytes) {
  return data::read_varint(bytes, scale_) && scale_ > 0 && ns_per_second % scale_ == 0 && read_integers(bytes, 16);
}

bool BatchColumn::read_items(std::string_view& bytes, unsigned level) {
  const bool is_map = kind_ == ColumnKind::map || kind_ == ColumnKind::string_map;
  const types::Type* const key = kind_ == ColumnKind::map ? any_cell_type() : types::basic(TypeKind::string);
  type_ = is_map ? types::map_of(key, any_cell_type()) : types::list_of(any_cell_type());
  parts_.resize(1);
  std::size_t last = 0;
  return read_offsets(bytes, last) && parts_[0].read(bytes, last, level + 1) &&
         (!is_map || (parts_[0].is_record() && parts_[0].parts_.size() == 2));
}

bool BatchColumn::read(std::string_view& bytes, std::size_t rows, unsigned level) {
  std::string_view head;
  if (level > column_levels_max || rows > batch_items_max || !take_bytes(bytes, 2, head)) return false;
  kind_ = static_cast<ColumnKind>(head[0]);
  rows_ = rows;
  const bool is_known = kind_ <= ColumnKind::long_decimal;
  if (!is_known || !take_bytes(bytes, head[1] != 0 ? (rows + 7) / 8 : 0, valid_)) return false;
  // Otherwise a few bytes could stand for a list of millions of items.
  const bool may_lack_data = level <= 1 || rows == 0 || !valid_.empty();
  std::size_t last = 0;
  switch (kind_) {
    case ColumnKind::none:
      return may_lack_data;
    case ColumnKind::boolean:
      return take_bytes(bytes, (rows + 7) / 8, numbers_);
    case ColumnKind::real:
      return take_bytes(bytes, rows * sizeof(double), numbers_);
    case ColumnKind::time:
      text_ = "UTC";
      return read_time(bytes);
    case ColumnKind::integer:
      scale_ = 0;
      return read_integers(bytes, 16);
    case ColumnKind::decimal:
      return data::read_varint(bytes, scale_) && scale_ <= decimal_scale_max && read_integers(bytes, 16);
    case ColumnKind::time_of_day:
      return read_integers(bytes, 8);
    case ColumnKind::text:
    case ColumnKind::bytes:
    case ColumnKind::json:
    case ColumnKind::long_decimal:
      return read_offsets(bytes, last) && take_bytes(bytes, last, text_);
    case ColumnKind::list:
    case ColumnKind::map:
      return read_items(bytes, level);
    case ColumnKind::record:
      return read_fields(bytes, level) && (may_lack_data || !parts_.empty());
    default:
      return kind_ > ColumnKind::record ? read_python_kind(bytes, level) : read_integers(bytes, 8);
  }
}

double BatchColumn::power_of_ten() const {
  static constexpr double tens[] = {1e0, 1e1, 1e2,  1e3,  1e4,  1e5,  1e6,  1e7,
                                    1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15};
  return tens[scale_];
}

bool BatchColumn::read_exact_number(std::size_t row, words::Cell& cell) const {
  const auto digits = digits_at(row);
  cell.integer = static_cast<std::int64_t>(digits);
  if (kind_ == ColumnKind::decimal) cell.format = decimal_format();
  cell.state = scale_ == 0 ? words::Cell::State::integer : words::Cell::State::real;
  if (scale_ == 0) return cell.integer == digits;
  if (scale_ > exact_scale_max || digits <= -exact_digits_limit || digits >= exact_digits_limit) return false;
  cell.real = static_cast<double>(cell.integer) / power_of_ten();
  return true;
}

bool BatchColumn::read_cell(std::size_t row, words::Cell& cell) const {
  cell.format = 0;
  cell.state = words::Cell::State::none;
  if (is_null(row) || kind_ == ColumnKind::none) return true;
  switch (kind_) {
    case ColumnKind::boolean:
      cell.state = words::Cell::State::boolean;
      cell.integer = has_bit(numbers_, row) ? 1 : 0;
      return true;
    case ColumnKind::real:
      cell.state = words::Cell::State::real;
      cell.real = number_at<double>(row);
      return true;
    case ColumnKind::text:
      cell.state = words::Cell::State::text;
      cell.text = {text_.data() + begin_of(row), text_.data() + end_of(row)};
      return true;
    case ColumnKind::integer:
    case ColumnKind::decimal:
      return read_exact_number(row, cell);
    default:
      return false;
  }
}

bool BatchColumn::contradicts_key(const std::optional<std::string>& key) const {
  if (kind_ != ColumnKind::text && kind_ != ColumnKind::integer && kind_ != ColumnKind::date) return false;
  const std::string text = key.value_or("");  // Hive writes an empty string like a null.
  std::istringstream spelling(text);
  std::int64_t number = 0;
  std::chrono::sys_days day;
  const bool is_read =
      !(kind_ == ColumnKind::date ? spelling >> std::chrono::parse("%F", day) : spelling >> number).fail();
  if (kind_ == ColumnKind::date) number = day.time_since_epoch().count();
  return std::ranges::any_of(std::views::iota(0uz, rows_), [&](std::size_t row) {
    if (is_null(row)) return key.has_value();
    if (kind_ == ColumnKind::text) return text_.substr(begin_of(row), end_of(row) - begin_of(row)) != text;
    return !is_read || digits_at(row) != number;
  });
}

const types::Type* BatchColumn::declared_type(const MomentTypes& moments) const {
  std::vector<const types::Type*> parts;
  parts.reserve(parts_.size());
  if (kind_ >= ColumnKind::list && kind_ <= ColumnKind::record)
    for (const BatchColumn& part : parts_) parts.push_back(part.declared_type(moments));
  switch (kind_) {
    case ColumnKind::none:
      return types::basic(TypeKind::none);
    case ColumnKind::boolean:
      return types::basic(TypeKind::boolean);
    case ColumnKind::integer:
      return types::basic(TypeKind::int_);
    case ColumnKind::real:
    case ColumnKind::decimal:
    case ColumnKind::long_decimal:
      return types::basic(TypeKind::float_);
    case ColumnKind::duration:
    case ColumnKind::time_of_day:
      return types::basic(TypeKind::duration);
    case ColumnKind::date:
      return moments.date;
    case ColumnKind::time:
      return moments.time;
    case ColumnKind::text:
      return types::basic(TypeKind::string);
    case ColumnKind::bytes:
      return types::basic(TypeKind::bytes);
    case ColumnKind::list:
      return types::list_of(parts[0]);
    case ColumnKind::map:
      return types::map_of(parts[0]->args[0], parts[0]->args[1]);
    case ColumnKind::record:
      return types::record_of(type_->names, parts);
    default:
      return any_cell_type();
  }
}

// An integer that is too large for an Int becomes a String. A fraction is rounded, but keeps its digits as its
// spelling.
Slot BatchColumn::make_long_number(vm::Heap& heap, std::size_t row) const {
  const auto digits = digits_at(row);
  std::string text = fmt::format("{:0{}}", digits, scale_ + (digits < 0 ? 2 : 1));
  if (scale_ == 0) return make_outlier(heap, text);
  text.insert(text.size() - scale_, 1, '.');
  return make_spelt_decimal(heap, text);
}

// Such a column is declared for any number at all, so the zeros at the end of a fraction mean nothing.
Slot BatchColumn::make_long_decimal(vm::Heap& heap, std::size_t row) const {
  std::string_view text = text_.substr(begin_of(row), end_of(row) - begin_of(row));
  const std::size_t point = text.find('.');
  if (point == std::string_view::npos) {
    const std::optional<std::int64_t> whole = whole_number<std::int64_t>(text);
    if (whole) return words::boxed_cell(heap, {.state = words::Cell::State::integer, .integer = *whole});
    return vm::Outlier::read(text) ? make_outlier(heap, text) : make_spelt_decimal(heap, text);
  }
  text = text.substr(0, std::max(point + 1, text.find_last_not_of('0')) + 1);
  std::string_view digits = text.substr(std::min(text.find_first_of("123456789"), text.size()));
  digits = digits.substr(0, digits.find_last_of("123456789") + 1);
  if (digits.size() - (digits.contains('.') ? 1 : 0) > exact_scale_max) return make_spelt_decimal(heap, text);
  return words::boxed_cell(heap, {.state = words::Cell::State::real, .real = whole_number<double>(text).value_or(0)});
}

Slot BatchColumn::make_moment(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const {
  const auto number = integer_at(row);
  const std::int64_t finite_max = kind_ == ColumnKind::date ? INT32_MAX - 1 : INT64_MAX - 1;
  if (width_ <= 8 && (number < -finite_max || number > finite_max))
    return make_outlier(heap, number < 0 ? "-infinity" : "infinity");
  if (kind_ == ColumnKind::date) {
    const data::CivilDay day = data::CivilDay::of_number(number);
    const Slot date = vm::make_fixed(heap, 3, 0);
    std::ranges::copy(std::array{day.year, day.month, day.day}, vm::as<vm::Fixed>(date)->slots);
    return vm::make_cell(heap, moments.date, date, data::plain_cell);
  }
  __int128 wide_ns = 0;
  if (__builtin_mul_overflow(digits_at(row), ns_per_second / scale_, &wide_ns) || wide_ns >> 120 != wide_ns >> 127)
    return make_outlier(heap, digits_at(row) < 0 ? "-infinity" : "infinity");
  const auto ns = static_cast<std::int64_t>(wide_ns);
  if (ns != wide_ns) return make_outlier(heap, data::moment_text(wide_ns) + (text_.empty() ? "" : "Z"));
  const vm::Root zone(heap, vm::make_string(heap, text_.empty() ? "UTC" : text_));
  const Slot time = vm::make_record(heap, moments.time, 0);
  vm::field_slot(time, 0) = static_cast<Slot>(ns);
  vm::field_slot(time, 1) = zone.get();
  return vm::make_cell(heap, moments.time, time, time_format());
}

Slot BatchColumn::make_list(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const {
  vm::Root list(heap, vm::make_list(heap, true, end_of(row) - begin_of(row)));
  for (std::size_t item = begin_of(row); item < end_of(row); ++item) {
    cancellable_work(sizeof(vm::Box));
    vm::list_append(heap, list, parts_[0].make(heap, item, moments));
  }
  return list.get();
}

Slot BatchColumn::make_map(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const {
  vm::Root map(heap, vm::make_map(heap, true, true, end_of(row) - begin_of(row)));
  const BatchColumn& keys = parts_[0].field(0);
  const auto name = [&](std::size_t i) { return keys.text_.substr(0, keys.end_of(i)).substr(keys.begin_of(i)); };
  for (std::size_t entry = begin_of(row); entry < end_of(row); ++entry) {
    cancellable_work(sizeof(vm::MapEntry));
    const vm::Root key(heap,
                       kind_ == ColumnKind::map ? keys.make(heap, entry, moments) : vm::make_string(heap, name(entry)));
    const Slot value = parts_[0].field(1).make(heap, entry, moments);
    vm::map_set(heap, map, type_->args[0], key.get(), value);
  }
  return map.get();
}

Slot BatchColumn::make_record(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const {
  const vm::Root record(heap, vm::make_row_record(heap, type_));
  for (std::uint32_t i = 0; i < parts_.size(); ++i) {
    const Slot value = parts_[i].make(heap, row, moments);
    vm::field_slot(record.get(), i) = value;
  }
  return record.get();
}

Slot BatchColumn::make(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const {
  if (is_null(row)) return 0;
  if ((kind_ == ColumnKind::integer && width_ <= 8) || kind_ == ColumnKind::real) {
    const types::Type* const type = types::basic(kind_ == ColumnKind::real ? TypeKind::float_ : TypeKind::int_);
    auto* const box = static_cast<vm::Box*>(vm::allocate(heap, sizeof(vm::Box)));
    *box = {{vm::header_of(vm::ObjectKind::box, 0)},
            type->id,
            kind_ == ColumnKind::real ? number_at<Slot>(row) : static_cast<Slot>(integer_at(row))};
    return vm::slot_of(box);
  }
  if (kind_ == ColumnKind::text && vm::ShortText::fits(end_of(row) - begin_of(row)))
    return vm::make_short_cell(heap, vm::ShortText::of({text_.data() + begin_of(row), text_.data() + end_of(row)}), 0);
  if (kind_ == ColumnKind::date) return make_moment(heap, row, moments);
  return make_unusual(heap, row, moments);
}

Slot BatchColumn::make_unusual(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const {
  if (words::Cell cell; read_cell(row, cell)) return words::boxed_cell(heap, cell);
  switch (kind_) {
    case ColumnKind::duration:
      return vm::make_box(heap, types::basic(TypeKind::duration)->id, static_cast<Slot>(integer_at(row)), false);
    case ColumnKind::time_of_day:
      return vm::make_cell(heap, types::basic(TypeKind::duration), static_cast<Slot>(integer_at(row)),
                           data::clock_cell);
    case ColumnKind::long_decimal:
      return make_long_decimal(heap, row);
    case ColumnKind::json:
      return make_json(heap, row);
    case ColumnKind::date:
    case ColumnKind::time:
      return make_moment(heap, row, moments);
    case ColumnKind::bytes:
      return vm::make_box(heap, types::basic(TypeKind::bytes)->id,
                          vm::make_string(heap, text_.substr(begin_of(row), end_of(row) - begin_of(row)), true), true);
    case ColumnKind::list:
      return vm::make_box(heap, type_->id, make_list(heap, row, moments), true);
    case ColumnKind::map:
      return vm::make_box(heap, type_->id, make_map(heap, row, moments), true);
    case ColumnKind::record:
      return vm::make_box(heap, type_->id, make_record(heap, row, moments), true);
    default:
      return kind_ > ColumnKind::record ? make_python_kind(heap, row, moments) : make_long_number(heap, row);
  }
}

}  // namespace m31::formats
