#include "kernel/base/cancel.h"
#include "kernel/data/moment.h"
#include "kernel/data/rows.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/held.h"
#include "kernel/vm/outlier.h"
#include "kernel/words/slot_order.h"

namespace m31::words {

using types::TypeKind;

bool is_quantity(const types::Type* type) { return data::is_number(type) || data::is_moment(type); }

CellOrder::CellOrder(const types::Type* type, const Slot* items, std::size_t count, bool missing_first)
    : missing_first_(missing_first) {
  if (type->kind != TypeKind::any) return;
  bool has_numbers = false, has_quantities = false, has_strings = false, has_nones = false, has_codes = false,
       has_others = false;
  for (std::size_t i = 0; i < count; ++i) {
    cancellable_work(sizeof(vm::Box));
    const data::CellFormat format = vm::cell_format(items[i]);
    const types::Type* const held = vm::held(items[i]).type;
    has_others |= !format;
    has_nones |= !items[i];
    has_numbers |= held->kind == TypeKind::int_ || held->kind == TypeKind::float_;
    has_strings |= held->kind == TypeKind::string && format != data::outlier_cell;
    has_quantities = has_quantities || is_quantity(held) || format == data::outlier_cell;
    has_codes |= data::is_code_cell(format);
  }
  texts_ = has_numbers && has_codes && !has_others;
  ranks_ = !texts_ && has_quantities && (has_strings || has_nones);
}

int CellOrder::rank(Slot item) const {
  const int place = !item                                                                    ? 2
                    : vm::is_missing_cell(item)                                              ? 3
                    : vm::held(item).type->kind == TypeKind::string && !vm::is_outlier(item) ? 1
                                                                                             : 0;
  return missing_first_ ? -place : place;
}

bool CellOrder::less(Slot a, Slot b) const {
  if (texts_) {
    vm::CellText of_a, of_b;
    return vm::text_of_cell(a, of_a) < vm::text_of_cell(b, of_b);
  }
  if (const int of_a = rank(a), of_b = rank(b); of_a != of_b) return of_a < of_b;
  return vm::compare(types::basic(TypeKind::any), a, b) < 0;
}

}  // namespace m31::words
