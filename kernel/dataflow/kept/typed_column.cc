#include "kernel/dataflow/kept/typed_column.h"

#include "kernel/code/typed/cell_words.h"
#include "kernel/data/column_kind.h"
#include "kernel/dataflow/kept/table_packer.h"
#include "kernel/formats/columns/typed_cells.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {
namespace {

using vm::CellForm;
using vm::FlatCell;
using vm::TableColumn;

// Returns the column with change(number) in place of each of its values.
template <class Change>
TableColumn with_values(TableColumn column, Change change) {
  vm::CellStore changed;
  for (std::uint32_t value = 0; value < column.values->size(); ++value) {
    vm::note_cancellable_work(sizeof(FlatCell));
    add_to_store(changed, change(value));
  }
  column.values = std::make_shared<const vm::CellStore>(std::move(changed));
  return column;
}

// The conversion of a column must not depend on values that only other tables have.
void keep_only_own_values(vm::ColumnTable& cells) {
  TableColumn& column = cells.columns[0];
  if (!column.rows && cells.row_count == (column.codes ? column.codes->size() : column.values->size())) return;
  ColumnPacker copy;
  copy.append_copy(column, cells.row_count);
  column = std::move(copy).finish();
}

bool has_one_type(const vm::CellStore& store) {
  unsigned kinds = 0;
  for (const CellForm& form : store.forms) {
    if (form.kind == CellForm::Kind::text || data::keeps_text(form.format)) return false;
    kinds |= 1U << std::to_underlying(form.kind) >> 1;
  }
  return std::popcount(kinds) <= 1;
}

std::optional<TableColumn> as_plain_numbers(const TableColumn& column) {
  const vm::CellStore& store = *column.values;
  const auto is_plain = [](CellForm form) {
    return form.kind == CellForm::Kind::none || (form.is_number() && !data::keeps_text(form.format));
  };
  if (!std::ranges::all_of(store.forms, is_plain)) return std::nullopt;
  const bool has_floats = std::ranges::count(store.forms, CellForm::Kind::real, &CellForm::kind) > 0;
  bool is_exact = true;
  const TableColumn converted = with_values(column, [&](std::uint32_t value) {
    const FlatCell cell = store.at(value);
    if (!has_floats || cell.form.kind != CellForm::Kind::integer) return cell;
    is_exact &= std::abs(cell.number()) < static_cast<double>(code::exact_int_max);
    return FlatCell{{CellForm::Kind::real}, vm::slot_of_float(cell.number())};
  });
  return is_exact ? std::optional(converted) : std::nullopt;
}

// Returns whether all strings were converted. The call then has the cells.
bool try_converting(vm::NativeCall& call, const vm::ColumnTable& cells) {
  call.args[0] = cells.make_list(call.heap);
  formats::convert_by_cells(call);
  const auto is_string = [](vm::Slot cell) { return vm::held(cell).type->kind == types::TypeKind::string; };
  return std::none_of(vm::items_of(call.args[0]), vm::items_of(call.args[0]) + cells.row_count, is_string);
}

// Most columns of text show that in their first rows.
bool stays_text(const vm::ColumnTable& cells) {
  constexpr std::uint32_t sampled_rows = 128;
  const auto is_other = [](CellForm form) {
    return form.kind != CellForm::Kind::text && form.kind != CellForm::Kind::none;
  };
  if (std::ranges::any_of(cells.columns[0].values->forms, is_other)) return false;
  data::ColumnSurvey survey;
  for (std::uint32_t row = 0; row < std::min<std::size_t>(cells.row_count, sampled_rows); ++row) {
    const std::string_view text = cells.columns[0].at(row).text;
    if (!data::is_gap(text) && (data::readings_of(text) & data::as_moment) != 0) return false;
    survey.add(text, false, {.separator = ';'});
  }
  const data::KindOfColumn kind = survey.kind({.separator = ';'});
  return kind.of == data::KindOfColumn::Of::text && !kind.has_strays;
}

}  // namespace

std::optional<TableColumn> typed_column(vm::NativeCall& call, vm::ColumnTable cells) {
  const TableColumn& column = cells.columns[0];
  const types::Type* const any = types::basic(types::TypeKind::any);
  const bool has_markers = vm::list_count(vm::field_slot(call.args[3], 0)) > 0;
  if (!has_markers && has_one_type(*column.values)) return column;
  if (!has_markers && stays_text(cells)) return column;
  keep_only_own_values(cells);
  if (auto numbers = has_markers ? std::nullopt : as_plain_numbers(column)) return numbers;
  if (column.codes && try_converting(call, {nullptr, true, column.values->size(), {{column.values}}}))
    if (const auto distinct = table_for(any, call.args[0]))
      return with_values(column, [&](std::uint32_t value) { return distinct->columns[0].at(value); });
  call.args[0] = cells.make_list(call.heap);
  formats::convert_by_cells(call);
  const auto all = table_for(any, call.args[0]);
  return all ? std::optional(all->columns[0]) : std::nullopt;
}

}  // namespace m31::dataflow
