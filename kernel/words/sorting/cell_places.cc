#include "kernel/words/sorting/cell_places.h"

#include "kernel/data/moment.h"
#include "kernel/data/rows.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/outlier.h"

namespace m31::words {
namespace {

constexpr char middle_place = 4, last_place = 8;

}  // namespace

char CellPlaces::place_of(vm::Slot key, bool is_missing) const {
  if (!key && none_last_) return last_place;
  const int rank = !key                                                                          ? 2
                   : is_missing                                                                  ? 3
                   : vm::held(key).type->kind == types::TypeKind::string && !vm::is_outlier(key) ? 1
                                                                                                 : 0;
  return static_cast<char>(middle_place + (missing_first_ ? -rank : rank));
}

void CellPlaces::append_optional(vm::Held key, KeyBytes& bytes, RecordBytes& to) const {
  to.add(!key.value && none_last_ ? last_place : middle_place);
  bytes.append(key, to);
}

void CellPlaces::append_guess(vm::Slot key, KeyBytes& bytes, RecordBytes& to) {
  const types::Type* const type = vm::held(key).type;
  const data::CellFormat format = vm::cell_format(key);
  const bool is_apart = format == data::missing_value_cell;
  if (!key)
    seen_ |= nones;
  else if (format == data::outlier_cell)
    seen_ |= non_strings | quantities;
  else if (type->kind == types::TypeKind::string)
    seen_ |= strings;
  else if (type->kind == types::TypeKind::int_ || type->kind == types::TypeKind::float_)
    seen_ |= non_strings | quantities | numbers;
  else
    seen_ |= non_strings | (data::is_number(type) || data::is_moment(type) ? quantities : 0);
  if (format == 0) seen_ |= non_cells;
  if (data::is_code_cell(format)) seen_ |= codes;
  if (data::is_missing_format(format)) seen_ |= is_apart ? missing_apart : missing_among_strings;
  to.add(place_of(key, is_apart));
  bytes.append({types::basic(types::TypeKind::any), key}, to);
}

bool CellPlaces::was_guess_right() const {
  if (goes_by_texts()) return false;
  if (goes_by_ranks()) return !has(missing_among_strings);
  const bool is_none_right = none_last_ || missing_first_ || !has(nones);
  return is_none_right && !has(missing_apart) && !(has(strings) && has(non_strings));
}

void CellPlaces::append_final(vm::Slot key, KeyBytes& bytes, RecordBytes& to) const {
  const vm::Held any{types::basic(types::TypeKind::any), key};
  if (goes_by_texts()) {
    vm::CellText room;
    append_key_text(vm::text_of_cell(key, room), to);
  } else if (goes_by_ranks()) {
    to.add(place_of(key, vm::is_missing_cell(key)));
    bytes.append(any, to);
  } else {
    append_optional(any, bytes, to);
  }
}

}  // namespace m31::words
