#include "kernel/dataflow/kept/table_packer.h"

#include <numeric>

#include "kernel/vm/packed_list.h"
#include "kernel/vm/table_schema.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {

const types::Type* record_of_cells(std::span<const std::string_view> names) {
  return types::record_of(names, std::vector(names.size(), types::basic(types::TypeKind::any)));
}

std::size_t TablePacker::bytes() const {
  std::size_t all = 0;
  for (const ColumnPacker& each : columns_) all += each.bytes();
  return all;
}

bool TablePacker::expect_type(const types::Type* row_type) {
  if (!columns_.empty() && row_type == expected_) return true;
  if (columns_.empty()) {
    row_type_ = row_type;
    places_.resize(row_type ? row_type->args.size() : 1);
    std::iota(places_.begin(), places_.end(), 0);
  } else if (unites_) {
    std::vector names(row_type_->names.begin(), row_type_->names.end());
    places_.clear();
    for (const std::string_view name : row_type->names)
      if (places_.emplace_back(std::ranges::find(names, name) - names.begin()) == names.size()) names.push_back(name);
    row_type_ = record_of_cells(names);
  } else {
    return false;
  }
  expected_ = row_type;
  while (columns_.size() < (row_type_ ? row_type_->args.size() : 1)) columns_.emplace_back(is_part_);
  end_rows(0);
  return !columns_.empty();
}

bool TablePacker::expect(vm::Slot item) {
  const vm::Held row = vm::held(item_, item);
  const bool is_row = row.type->kind == types::TypeKind::record || row.type->kind == types::TypeKind::tuple;
  cells_.resize(is_row ? row.type->args.size() : 1);
  if (!is_row) return cells_[0].read(item_, item) && expect_type(nullptr);
  // A row from Python has to stay the very same.
  if (vm::is_boxed(item_) && vm::schema_of(item)) return false;
  for (std::uint32_t field = 0; field < cells_.size(); ++field)
    if (const vm::Slot cell = vm::field_slot(row.value, field); cell == 0 && vm::is_boxed(row.type->args[field]))
      cells_[field] = {};
    else if (!cells_[field].read(row.type->args[field], cell))
      return false;
  return expect_type(row.type);
}

void TablePacker::end_rows(std::size_t count) {
  count_ += count;
  if (count_ >= vm::no_row) throw vm::LimitPassed("a list can have at most 4,294,967,294 items");
  for (ColumnPacker& each : columns_) {
    if (unites_) each.add_nones(count_ - each.count());
    ENSURE(each.count() == count_, each.count(), count_);
  }
}

bool TablePacker::add(vm::Slot item) {
  if (!expect(item)) return false;
  for (std::size_t field = 0; field < cells_.size(); ++field) column(field).add(cells_[field]);
  end_rows(1);
  vm::note_cancellable_work(cells_.size() * sizeof(vm::Box));
  return true;
}

bool TablePacker::add(const vm::ColumnTable& table) {
  if (table.has_variants() || !expect_type(table.row_type)) return false;
  for (std::size_t field = 0; field < table.columns.size(); ++field)
    column(field).append(table.columns[field], table.row_count);
  end_rows(table.row_count);
  return true;
}

vm::ColumnTable TablePacker::finish() && {
  vm::ColumnTable table{row_type_, vm::is_boxed(item_), count_};
  for (ColumnPacker& each : std::exchange(columns_, {})) table.columns.push_back(std::move(each).finish());
  return table;
}

std::optional<vm::ColumnTable> table_for(const types::Type* item, vm::Slot list) {
  if (vm::is_packed(list)) return vm::rows_of(list);
  TablePacker packer(item, false);
  for (std::size_t i = 0; i < vm::list_count(list); ++i)
    if (!packer.add(vm::list_at(list, i))) return std::nullopt;
  return packer.count() > 0 ? std::optional(std::move(packer).finish()) : std::nullopt;
}

}  // namespace m31::dataflow
