#include "kernel/dataflow/sorting/cell_order.h"

#include "kernel/base/cancel.h"
#include "kernel/data/moment.h"
#include "kernel/data/rows.h"
#include "kernel/vm/value_ops.h"

namespace m31::dataflow {

using types::TypeKind;

bool is_quantity(const types::Type* type) { return data::is_number(type) || data::is_moment(type); }

CellOrder::CellOrder(const types::Type* type, Of what, bool is_mirrored, std::span<const vm::Slot> column)
    : type_(type), what_(what) {
  if (what == Of::plain_values) return;
  key_order_ = vm::key_order_for(type, what == Of::keys, is_mirrored);
  if (type->kind != TypeKind::any) return;
  for (const vm::Slot cell : column) {
    cancellable_work(sizeof(vm::Box));
    note(cell);
  }
}

void CellOrder::note(vm::Slot cell) {
  const types::Type* const type = vm::held(cell).type;
  const data::CellFormat format = vm::cell_format(cell);
  if (type->kind == TypeKind::int_ || type->kind == TypeKind::float_) {
    seen_ |= non_strings | quantities | numbers;
  } else if (data::is_numeral(format)) {
    seen_ |= non_strings | quantities | numerals;
  } else if (format == data::missing_value_cell) {
    seen_ |= null_cells;
  } else if (type->kind == TypeKind::string && format != data::outlier_cell) {
    seen_ |= strings | (data::is_missing_format(format) ? missing_strings : 0) |
             (format == data::missing_cell ? unplaced_nulls : 0);
  } else if (cell && !has(quantities)) {
    seen_ |= non_strings | (format == data::outlier_cell || is_quantity(type) ? quantities : 0);
  }
}

inline CellOrder::Place CellOrder::place_by(vm::Slot cell, bool do_strings_follow, bool are_words_missing) const {
  const int sign = key_order_ == vm::KeyOrder::nulls_last ? 1 : -1;
  if (vm::is_unordered(cell) || (are_words_missing && vm::is_missing_cell(cell)))
    return cell && what_ == Of::items ? Place{3 * sign, vm::KeyOrder::plain} : Place{2 * sign, std::nullopt};
  if (vm::held(cell).type->kind != TypeKind::string || vm::is_ordered_by_value(cell)) return {0, key_order_};
  return {do_strings_follow ? sign : 0, vm::KeyOrder::plain};
}

CellOrder::Place CellOrder::guess_place(vm::Slot cell) const {
  return place_by(cell, type_->kind == TypeKind::any, false);
}

CellOrder::Place CellOrder::place(vm::Slot cell) const { return place_by(cell, has(quantities), has(quantities)); }

bool CellOrder::was_guess_right() const {
  return has(quantities) ? !has(missing_strings) : !has(strings) || !has(non_strings);
}

bool CellOrder::follows_key_order() const {
  return !has(unplaced_nulls) && !(has(numerals) && has(missing_strings)) && (what_ == Of::keys || !has(null_cells));
}

bool CellOrder::keeps_equals_together() const {
  return !has(non_strings) || (has(quantities) && !has(strings) && !(has(numbers) && has(numerals)));
}

bool CellOrder::less(vm::Slot a, vm::Slot b) const {
  const bool has_only_values = has(non_strings) && !has(strings | null_cells);
  if (has_only_values || !has_places()) return vm::compare_keys(type_, a, b, key_order_) < 0;
  const Place x = place(a), y = place(b);
  if (x.number != y.number || !x.within) return x.number < y.number;
  return vm::compare_keys(type_, a, b, x.within == y.within ? *x.within : vm::KeyOrder::plain) < 0;
}

}  // namespace m31::dataflow
