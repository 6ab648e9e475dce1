#include "kernel/vm/spelt_number.h"

#include "kernel/vm/cell_box.h"

namespace m31::vm {

std::optional<Held> spelt_number(std::string_view text, data::CellFormat format) {
  data::CellNumber number;
  if (format != data::plain_cell || !data::read_number(text, number)) return std::nullopt;
  if (number.is_float) return Held{types::basic(types::TypeKind::float_), slot_of_float(number.real)};
  return Held{types::basic(types::TypeKind::int_), static_cast<Slot>(number.integer)};
}

std::optional<Held> spelt_number(Slot boxed) {
  const Held x = held(boxed);
  return x.type->kind == types::TypeKind::string ? spelt_number(text_of(x.value), cell_format(boxed)) : std::nullopt;
}

bool replace_with_number(Heap& heap, Slot& boxed) {
  const std::optional<Held> number = spelt_number(boxed);
  if (number) boxed = make_box(heap, number->type->id, number->value, false);
  return number.has_value();
}

}  // namespace m31::vm
