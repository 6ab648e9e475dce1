#include "kernel/vm/cell_box.h"

#include <charconv>

#include "kernel/data/cell_text.h"
#include "kernel/data/moment.h"
#include "kernel/vm/held.h"
#include "kernel/vm/object_walk.h"
#include "kernel/vm/table_schema.h"

namespace m31::vm {

using types::TypeKind;

namespace {

Slot make_wide_cell(Heap& heap, const types::Type* type, Slot value, data::CellFormat format, std::string_view text) {
  const Root reference(heap, type->is_ref ? value : 0);
  const Root kept(heap, make_string(heap, text));
  auto* const box = static_cast<Box*>(allocate(heap, sizeof(Box) + sizeof(Slot)));
  box->header = header_of(ObjectKind::box, flag_wide | (type->is_ref ? flag_ref_items : 0), format);
  box->type_id = type->id;
  box->value = type->is_ref ? reference.get() : value;
  kept_text_slot(box) = kept.get();
  return slot_of(box);
}

}  // namespace

Slot make_cell(Heap& heap, const types::Type* type, Slot value, data::CellFormat format, std::string_view text) {
  if (data::keeps_text(format)) [[unlikely]]
    return make_wide_cell(heap, type, value, format, text);
  const Slot box = make_box(heap, type->id, value, type->is_ref);
  object(box)->header |= std::uint64_t{format} << 16;
  return box;
}

Slot make_cell_with_origin(Heap& heap, Slot string, data::CellFormat format, std::string_view origin) {
  return make_wide_cell(heap, types::basic(TypeKind::string), string, format, origin);
}

std::string_view origin_of_cell(Slot boxed) {
  const bool has_origin = boxed && (object(boxed)->header & flag_wide) != 0 && !data::keeps_text(cell_format(boxed));
  return has_origin && !schema_of(boxed) ? text_of(kept_text_slot(as<Box>(boxed))) : std::string_view();
}

data::CellFormat format_of_moment(Slot boxed) {
  const data::CellFormat format = cell_format(boxed);
  const std::string_view spelling = data::keeps_text(format) ? text_of(kept_text_slot(as<Box>(boxed))) : "";
  return data::is_time(held(boxed).type) && data::lacks_zone(format, spelling) ? data::clock_cell : data::plain_cell;
}

std::string_view text_of_cell(Slot boxed, CellText& room) {
  if (data::keeps_text(cell_format(boxed))) return text_of(kept_text_slot(as<Box>(boxed)));
  const Held x = held(boxed);
  if (x.type->kind == TypeKind::string) return text_of(x.value);
  if (x.type->kind == TypeKind::float_) return data::write_number(float_of(x.value), cell_format(boxed), room.bytes);
  if (x.type->kind != TypeKind::int_)
    return {room.bytes, data::display(x.type, read(x.type, x.value)).copy(room.bytes, sizeof room.bytes)};
  char* const end = std::to_chars(room.bytes, room.bytes + sizeof room.bytes, static_cast<std::int64_t>(x.value)).ptr;
  return {room.bytes, static_cast<std::size_t>(end - room.bytes)};
}

}  // namespace m31::vm
