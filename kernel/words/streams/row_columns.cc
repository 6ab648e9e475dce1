#include "kernel/words/streams/row_columns.h"

#include "kernel/vm/fibril.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/value_ops.h"

namespace m31::words {
namespace {

using data::RowForm;
using types::TypeKind;

RowForm begin(data::Columns& columns, vm::Held row) {
  RowForm form = columns.form_of(row.type);
  if (form == RowForm::keys && vm::is_boxed(row.type->args[0]))
    for (const vm::MapEntry& entry : vm::entries_of(row.value))
      if (entry.hash && !data::is_name(vm::held(entry.key).type)) form = RowForm::one;
  columns.begin_row(row.type, form);
  return form;
}

std::size_t column_of(data::Columns& columns, vm::Held key) {
  if (const vm::Held held = vm::held(key.type, key.value); held.type->kind == TypeKind::string)
    return columns.column_of(vm::text_of(held.value));
  const data::Datum value = vm::read(key.type, key.value);
  return columns.column_of(data::name_of({key.type, &value}));
}

void add_names(data::Columns& columns, vm::Held row) {
  if (columns.begin_alike(row.type)) return;
  const RowForm form = begin(columns, row);
  if (form == RowForm::fields) columns.fields_of(row.type);
  if (form != RowForm::keys) return;
  for (const vm::MapEntry& entry : vm::entries_of(row.value))
    if (entry.hash) column_of(columns, {row.type->args[0], entry.key});
}

}  // namespace

bool add_all_names(data::Columns& columns, vm::Held list, std::size_t& at, std::size_t bytes) {
  const types::Type* const item = list.type->args[0];
  if (at == 0 && columns.add_type(item)) return true;
  const std::size_t count = vm::list_count(list.value);
  for (std::size_t looked = 0; at < count; ++at) {
    if (looked >= bytes) return false;
    const vm::Held row = vm::held(item, vm::list_at(list.value, at));
    add_names(columns, row);
    looked += sizeof(vm::Slot) * (row.type->kind == TypeKind::map ? 4 * vm::entries_of(row.value).size() : 1);
  }
  if (!columns.is_sparse()) return true;
  columns.keep_maps();
  at = 0;
  return false;
}

void cells_of(data::Columns& columns, vm::Held boxed, std::vector<vm::Held>& cells) {
  const vm::Held row = vm::held(boxed.type, boxed.value);
  cells.clear();
  const auto put_fields = [&](const data::Columns::Fields& fields) {
    const auto types = vm::field_types(row.type, 0);
    cells.resize(columns.names().size());
    for (std::uint32_t i = 0; i < types.size(); ++i) cells[fields[i]] = {types[i], vm::field_slot(row.value, i)};
  };
  if (const data::Columns::Fields* const fields = columns.begin_alike(row.type)) return put_fields(*fields);
  const RowForm form = begin(columns, row);
  const auto put = [&](std::size_t column, const types::Type* type, vm::Slot value) {
    if (column >= cells.size()) cells.resize(column + 1);
    cells[column] = {type, value};
  };
  switch (form) {
    case RowForm::one:
      cells.push_back(boxed);
      return;
    case RowForm::parts:
      if (row.type->kind == TypeKind::list) {
        for (std::size_t i = 0; i < vm::list_count(row.value); ++i)
          put(i, row.type->args[0], vm::list_at(row.value, i));
        return;
      }
      for (std::uint32_t i = 0; i < row.type->args.size(); ++i) put(i, row.type->args[i], vm::field_slot(row.value, i));
      return;
    case RowForm::fields:
      return put_fields(columns.fields_of(row.type));
    case RowForm::keys:
      for (const vm::MapEntry& entry : vm::entries_of(row.value))
        if (entry.hash) put(column_of(columns, {row.type->args[0], entry.key}), row.type->args[1], entry.value);
  }
}

}  // namespace m31::words
