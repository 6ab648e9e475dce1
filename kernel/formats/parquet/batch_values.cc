// The part of BatchColumn for the rarer kinds of values, most of which only Python has.
#include <algorithm>

#include "kernel/base/cancel.h"
#include "kernel/calendar/zone.h"
#include "kernel/data/varint.h"
#include "kernel/formats/json/heap_json.h"
#include "kernel/formats/parquet/batch_column.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/table_schema.h"

namespace m31::formats {

using data::ColumnKind;
using types::TypeKind;
using vm::Slot;

bool BatchColumn::read_python_kind(std::string_view& bytes, unsigned level) {
  const auto is_full = [](const BatchColumn& part, ColumnKind kind) {
    return part.kind_ == kind && part.valid_.empty();
  };
  switch (kind_) {
    case ColumnKind::zoned_time:
      kind_ = ColumnKind::time;
      if (!data::read_sized(bytes, text_)) return false;
      if (!text_.empty() && !calendar::Zone::find(text_)) text_ = "UTC";
      return read_time(bytes);
    case ColumnKind::tuple:
      return read_tuple(bytes, level);
    case ColumnKind::range:
      return read_tuple(bytes, level) && parts_.size() == 2 && is_full(parts_[0], ColumnKind::integer) &&
             is_full(parts_[1], ColumnKind::integer);
    case ColumnKind::set:
      return read_items(bytes, level);
    case ColumnKind::string_map:
      return read_items(bytes, level) && (parts_[0].rows_ == 0 || is_full(parts_[0].field(0), ColumnKind::text));
    case ColumnKind::table:
      text_ = {};
      if (!read_items(bytes, level) || !parts_[0].is_record()) return false;
      // A table with a bitmap is followed by its schema.
      return valid_.empty() || data::read_sized(bytes, text_);
    default:
      return read_mixed(bytes, level);
  }
}

bool BatchColumn::read_tuple(std::string_view& bytes, unsigned level) {
  constexpr std::size_t tuple_items_max = 64;
  std::uint64_t count = 0;
  if (!data::read_varint(bytes, count) || count < 2 || count > tuple_items_max) return false;
  type_ = types::tuple_of(std::vector(count, types::basic(TypeKind::any)));
  parts_.resize(count);
  return std::ranges::all_of(parts_, [&](BatchColumn& part) {
    std::string_view name;
    return data::read_sized(bytes, name) && part.read(bytes, rows_, level + 1);
  });
}

bool BatchColumn::read_mixed(std::string_view& bytes, unsigned level) {
  std::uint64_t count = 0;
  if (!data::read_varint(bytes, count) || count > rows_ || !read_integers(bytes, 4)) return false;
  std::vector<std::uint32_t> sizes(count);
  places_.resize(rows_);
  for (std::size_t row = 0; row < rows_; ++row) {
    const auto part = static_cast<std::uint64_t>(integer_at(row));
    if (part >= count) return false;
    places_[row] = sizes[part]++;
  }
  parts_.clear();
  return std::ranges::all_of(sizes, [&](std::uint32_t rows) {
    cancellable_work(sizeof(BatchColumn), parts_.size() * sizeof(BatchColumn));
    return rows > 0 && parts_.emplace_back().read(bytes, rows, level + 1);
  });
}

Slot BatchColumn::make_python_kind(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const {
  if (kind_ == ColumnKind::mixed) return parts_[integer_at(row)].make(heap, places_[row], moments);
  if (kind_ == ColumnKind::set && moments.set)
    return vm::make_box(heap, moments.set->id, make_set(heap, row, moments), true);
  if (kind_ == ColumnKind::range) {
    const Slot range = vm::make_record(heap, types::basic(TypeKind::range), 0);
    for (const std::uint32_t end : {0U, 1U})
      vm::field_slot(range, end) = static_cast<Slot>(parts_[end].integer_at(row));
    return vm::make_box(heap, types::basic(TypeKind::range)->id, range, true);
  }
  if (kind_ == ColumnKind::tuple) return vm::make_box(heap, type_->id, make_record(heap, row, moments), true);
  if (kind_ == ColumnKind::string_map) return vm::make_box(heap, type_->id, make_map(heap, row, moments), true);
  if (kind_ == ColumnKind::table && !text_.empty())
    return vm::make_box(heap, type_->id, make_table(heap, row, moments), true);
  const bool is_empty_table = kind_ == ColumnKind::table && begin_of(row) == end_of(row) && !parts_[0].names_.empty();
  const Slot list = is_empty_table ? vm::make_empty_table(heap, parts_[0].type_) : make_list(heap, row, moments);
  return vm::make_box(heap, type_->id, list, true);
}

Slot BatchColumn::make_table(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const {
  const BatchColumn& rows = parts_[0];
  const std::uint32_t first = begin_of(row), count = end_of(row) - first;
  if (count == 0 && rows.names_.empty()) return vm::make_list(heap, true, 0);
  const vm::Root schema(heap, vm::make_string(heap, text_, true));
  vm::Root table(heap, count == 0 ? vm::make_empty_table(heap, rows.type_) : vm::make_list(heap, true, count));
  if (count == 0) vm::set_schema_of_empty(heap, table, schema);
  for (std::uint32_t number = 0; number < count; ++number) {
    cancellable_work(sizeof(vm::Box));
    const Slot record = rows.make_record(heap, first + number, moments);
    vm::list_append(heap, table, vm::make_box_with_schema(heap, rows.type_->id, record, schema, number));
  }
  vm::object(table.get())->header |= vm::flag_original_table | vm::flag_shared;
  return table.get();
}

// What M31 cannot read as JSON stays a string.
Slot BatchColumn::make_json(vm::Heap& heap, std::size_t row) const {
  const std::string_view text = text_.substr(begin_of(row), end_of(row) - begin_of(row));
  std::string copy(text);
  std::vector<std::size_t> begins;
  HeapJson events(heap, vm::make_list(heap, true, 16), begins);
  if (data::read_json(copy.data(), copy.size(), events) && !events.over_memory()) return events.value();
  return vm::make_box(heap, types::basic(TypeKind::string)->id, vm::make_string(heap, text), true);
}

Slot BatchColumn::make_set(vm::Heap& heap, std::size_t row, const MomentTypes& moments) const {
  vm::Root members(heap, vm::make_map(heap, true, false, end_of(row) - begin_of(row)));
  for (std::size_t item = begin_of(row); item < end_of(row); ++item) {
    cancellable_work(sizeof(vm::MapEntry));
    vm::map_set(heap, members, types::basic(TypeKind::any), parts_[0].make(heap, item, moments), 1);
  }
  const Slot set = vm::make_record(heap, moments.set, 0);
  vm::field_slot(set, 0) = members.get();
  return set;
}

}  // namespace m31::formats
