#include "kernel/vm/column_table.h"

#include <array>
#include <map>
#include <numeric>
#include <ranges>

#include "kernel/vm/empty_table.h"
#include "kernel/vm/held.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/work.h"

namespace m31::vm {
namespace {

Slot make_table_field(Heap& heap, const ColumnTable& table, std::size_t field, std::uint32_t value) {
  const FlatCell cell = table.columns[field].values->at(value);
  return !table.row_type || is_boxed(table.row_type->args[field]) ? cell.make_any(heap) : cell.make_value(heap);
}

// Makes the items of a table one after another. Cells with the same code share a box.
class ItemMaker {
 public:
  ItemMaker(Heap& heap, const ColumnTable& table, std::size_t count) : heap_(heap), table_(table), boxes_(heap, 0) {
    std::size_t size = 0;
    for (const TableColumn& column : table.columns) {
      const bool is_any = !table.row_type || is_boxed(table.row_type->args[first_boxes_.size()]);
      has_only_anys_ &= is_any;
      if (column.values && !(is_any && column.is_blank())) filled_.push_back(first_boxes_.size());
      first_boxes_.push_back(is_any && column.values && column.repeats_in(count)
                                 ? std::exchange(size, size + column.values->size())
                                 : SIZE_MAX);
    }
    boxes_.set(make_array(heap, true, size));
  }

  // The rows of a sorted table lie all over its memory, so the loads of several rows should overlap.
  void prepare(std::size_t first, std::size_t count) {
    first_ = first;
    values_.resize(table_.columns.size());
    for (const std::uint32_t field : filled_) {
      const TableColumn& column = table_.columns[field];
      column.write_value_numbers(first, {values_[field].data(), count});
      for (std::size_t i = 0; column.rows && i < count; ++i) {
        const std::uint32_t value = values_[field][i];
        if (value == no_row) continue;
        __builtin_prefetch(&column.values->words[value]);
        if (!column.values->form_numbers.empty()) __builtin_prefetch(&column.values->form_numbers[value]);
      }
    }
  }

  Slot make(std::size_t prepared) {
    const types::Type* const type = table_.type_of_row(first_ + prepared);
    if (!type) return filled_.empty() ? 0 : field_of(0, prepared);
    const Root record(heap_, has_only_anys_ ? make_row_record(heap_, type) : make_record(heap_, type, 0));
    for (const std::uint32_t field : filled_) {
      const Slot cell = field_of(field, prepared);
      field_slot(record.get(), field) = cell;
    }
    return table_.is_boxed ? make_box(heap_, type->id, record.get(), true) : record.get();
  }

  static constexpr std::size_t prepared_max = 64;

 private:
  Slot field_of(std::size_t field, std::size_t prepared) {
    const std::uint32_t value = values_[field][prepared];
    if (first_boxes_[field] == SIZE_MAX || value == no_row) return make_table_field(heap_, table_, field, value);
    if (const Slot known = boxes_.as<Array>()->slots[first_boxes_[field] + value]) return known;
    const Slot box = make_table_field(heap_, table_, field, value);
    share(box);
    return boxes_.as<Array>()->slots[first_boxes_[field] + value] = box;
  }

  Heap& heap_;
  const ColumnTable& table_;
  Root boxes_;
  std::vector<std::size_t> first_boxes_;  // Each column has its place in `boxes_`, or else SIZE_MAX.
  std::vector<std::array<std::uint32_t, prepared_max>> values_;
  std::vector<std::uint32_t> filled_;  // The other fields stay None.
  std::size_t first_ = 0;              // This is the first of the prepared rows.
  bool has_only_anys_ = !table_.has_variants();
};

template <class Fields>
Slot make_row_with(Heap& heap, const ColumnTable& table, std::size_t row, Fields fields) {
  const types::Type* const type = table.type_of_row(row);
  const Root record(heap, make_record(heap, type, 0));
  for (const std::uint32_t field : fields) {
    const Slot cell = make_table_field(heap, table, field, table.columns[field].value_number(row));
    field_slot(record.get(), field) = cell;
  }
  return table.is_boxed ? make_box(heap, type->id, record.get(), true) : record.get();
}

}  // namespace

void TableColumn::write_value_numbers(std::size_t first_row, std::span<std::uint32_t> to) const {
  const std::size_t from = first + first_row;
  if (!rows && !codes) return std::iota(to.begin(), to.end(), static_cast<std::uint32_t>(from));
  if (!rows) return void(std::copy_n(codes->begin() + from, to.size(), to.begin()));
  std::copy_n(rows->begin() + from, to.size(), to.begin());
  if (!codes) return;
  for (std::uint32_t& each : to) each = each == no_row ? no_row : (*codes)[each];
}

ColumnTable ColumnTable::slice(std::size_t first, std::size_t count) const {
  ENSURE(first + count <= row_count, first, count);
  ColumnTable part{row_type, is_boxed, count, columns, variants};
  for (TableColumn& column : part.columns) column.first += first;
  part.variants.numbers.first += first;
  return part;
}

ColumnTable ColumnTable::select(RowNumbers rows) const {
  ColumnTable part{row_type, is_boxed, rows.size(), columns, variants};
  const auto selected = std::make_shared<const RowNumbers>(std::move(rows));
  std::map<std::pair<const RowNumbers*, std::size_t>, std::shared_ptr<const RowNumbers>> composed{
      {{nullptr, 0}, selected}};
  const auto compose = [&](TableColumn& column) {
    std::shared_ptr<const RowNumbers>& known = composed[{column.rows.get(), column.first}];
    if (!known) {
      RowNumbers stored(selected->size());
      for (std::size_t i = 0; i < stored.size(); ++i) {
        if (i % table_block_rows == 0) note_cancellable_work(table_block_rows * sizeof(Slot));
        const std::uint32_t row = (*selected)[i];
        stored[i] = row == no_row ? no_row : column.rows ? (*column.rows)[column.first + row] : column.first + row;
      }
      known = std::make_shared<const RowNumbers>(std::move(stored));
    }
    column.rows = known;
    column.first = 0;
  };
  std::ranges::for_each(part.columns, compose);
  if (has_variants()) compose(part.variants.numbers);
  return part;
}

ColumnTable ColumnTable::sparse(std::span<const std::uint32_t> fields) const {
  ColumnTable part{row_type, is_boxed, row_count, std::vector<TableColumn>(columns.size())};
  for (const std::uint32_t field : fields) part.columns[field] = columns[field];
  return part;
}

bool ColumnTable::has_names() const { return row_type && row_type->kind == types::TypeKind::record; }

Slot ColumnTable::make_item(Heap& heap, std::size_t row) const {
  ENSURE(row < row_count, row, row_count);
  if (!row_type) return columns[0].at(row).make_any(heap);
  return make_row_with(heap, *this, row, std::views::iota(0U, static_cast<std::uint32_t>(columns.size())));
}

Slot ColumnTable::make_sparse_row(Heap& heap, std::size_t row, std::span<const std::uint32_t> fields) const {
  return make_row_with(heap, *this, row, fields);
}

Slot ColumnTable::make_list(Heap& heap, std::size_t first, std::size_t count, std::size_t spare_slots) const {
  ENSURE(first + count <= row_count, first, count);
  if (count == 0) return make_empty_table(heap, is_boxed && has_names() ? row_type : nullptr);
  const Root list(heap, vm::make_list(heap, true, count + spare_slots));
  ItemMaker maker(heap, *this, count);
  const std::size_t row_bytes = sizeof(Box) * (columns.size() + 1);
  for (std::size_t at = 0; at < count; at += ItemMaker::prepared_max) {
    const std::size_t more = std::min(ItemMaker::prepared_max, count - at);
    note_cancellable_work(more * row_bytes);
    if (count > table_block_rows) make_room_to_keep(heap, 4 * more * row_bytes, at * row_bytes);
    maker.prepare(first + at, more);
    for (std::size_t i = 0; i < more; ++i) {
      const Slot item = maker.make(i);
      list.as<List>()->slots()[list.as<List>()->count++] = item;
    }
  }
  return list.get();
}

}  // namespace m31::vm
