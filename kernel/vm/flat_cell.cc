#include "kernel/vm/flat_cell.h"

#include "kernel/data/moment_spelling.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/held.h"
#include "kernel/vm/short_text.h"

namespace m31::vm {
namespace {

constexpr std::string_view usual_zone = "UTC";
// The index is a CellForm::Kind.
constexpr types::TypeKind flat_type_kinds[] = {types::TypeKind::none,     types::TypeKind::boolean,
                                               types::TypeKind::int_,     types::TypeKind::float_,
                                               types::TypeKind::duration, types::TypeKind::string};

// The note of such a time is its spelling, which also has its zone.
std::string zone_spelt_by(std::string_view spelling) {
  const auto spelt = data::SpeltMoment::of(spelling);
  return spelt && spelt->offset_s ? data::iso_offset(*spelt->offset_s) : std::string(usual_zone);
}

bool read_flat_moment(Held moment, FlatCell& cell) {
  const auto part = [&](std::uint32_t i) { return static_cast<std::int64_t>(field_slot(moment.value, i)); };
  cell.form.moment_type = moment.type->id;
  if (data::is_time(moment.type)) {
    cell.form.kind = CellForm::Kind::time;
    cell.word = part(0);
    if (text_of(part(1)) == usual_zone) return true;
    if (data::keeps_text(cell.form.format)) return text_of(part(1)) == zone_spelt_by(cell.note);
    cell.note = text_of(part(1));
    return !std::exchange(cell.form.has_note, true);
  }
  // A program can make a time.Date that does not exist.
  const data::CivilDay day{part(0), part(1), part(2)};
  cell.form.kind = CellForm::Kind::date;
  cell.word = day.number();
  return day.year >= 0 && day.year <= 9999 && day.exists();
}

}  // namespace

const types::Type* CellForm::type() const {
  return kind > Kind::text ? types::by_id(moment_type) : types::basic(flat_type_kinds[std::to_underlying(kind)]);
}

bool FlatCell::read(const types::Type* type, Slot value) {
  *this = {};
  const Held x = held(type, value);
  if (is_boxed(type) && value) {
    form.format = cell_format(value);
    form.has_note = (object(value)->header & flag_wide) != 0;
    if (form.has_note) note = text_of(kept_text_slot(as<Box>(value)));
  }
  form.kind = static_cast<CellForm::Kind>(std::ranges::find(flat_type_kinds, x.type->kind) - flat_type_kinds);
  if (form.kind == CellForm::Kind::text)
    text = text_of(x.value);
  else if (form.kind < CellForm::Kind::text)
    word = form.kind == CellForm::Kind::none ? 0 : x.value;
  else if (!data::is_moment(x.type) || !read_flat_moment(x, *this))
    return false;
  return (text.size() + note.size() + sizeof word) >> text_size_bits == 0;
}

Slot FlatCell::make_value(Heap& heap) const {
  if (form.kind < CellForm::Kind::text) return word;
  if (form.kind == CellForm::Kind::text) return make_string(heap, text);
  if (form.kind == CellForm::Kind::date) {
    const data::CivilDay day = data::CivilDay::of_number(static_cast<std::int64_t>(word));
    const Slot date = make_fixed(heap, 3, 0);
    std::ranges::copy(std::array{day.year, day.month, day.day}, as<Fixed>(date)->slots);
    return date;
  }
  const Root zone(heap,
                  make_string(heap, data::keeps_text(form.format) ? zone_spelt_by(note)
                                                                  : std::string(form.has_note ? note : usual_zone)));
  const Slot time = make_fixed(heap, 2, 0b10);
  std::ranges::copy(std::array{word, zone.get()}, as<Fixed>(time)->slots);
  return time;
}

Slot FlatCell::make_any(Heap& heap) const {
  if (form.kind == CellForm::Kind::none) return 0;
  if (form.kind == CellForm::Kind::text && form.has_note)
    return make_cell_with_origin(heap, make_value(heap), form.format, note);
  if (ShortText::fits(text.size())) return make_short_cell(heap, ShortText::of(text), form.format);
  const types::Type* const type = form.type();
  const Slot value = make_value(heap);
  if (type->is_ref) share(value);  // Equal cells may share their box.
  return make_cell(heap, type, value, form.format, note);
}

}  // namespace m31::vm
