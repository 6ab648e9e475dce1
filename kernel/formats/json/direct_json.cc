#include "kernel/formats/json/direct_json.h"

#include <algorithm>
#include <charconv>

#include "kernel/data/exchange.h"
#include "kernel/data/moment.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/value_ops.h"

namespace m31::formats {

namespace {

constexpr std::size_t direct_bytes_max = 32 << 10;

bool write_by_datum(const types::Type* type, const data::Datum& value, std::string& to) {
  const auto text = data::to_json(type, value);
  if (text) to += *text;
  return text.has_value();
}

bool write_json_text(std::string_view text, std::string& to) {
  if (text.size() > direct_bytes_max) return false;
  if (std::ranges::any_of(text, [](unsigned char c) { return c < ' ' || c > '~' || c == '"' || c == '\\'; }))
    return write_by_datum(types::basic(types::TypeKind::string), data::Datum::of_text(text), to);
  ((to += '"') += text) += '"';
  return true;
}

}  // namespace

[[gnu::flatten]] bool write_json_directly(vm::Held declared, std::string& to, unsigned levels_left) {
  using types::TypeKind;
  const auto [type, value] = vm::held(declared.type, declared.value);
  if (levels_left == 0 || to.size() > direct_bytes_max) return false;
  const data::CellFormat format = vm::is_boxed(declared.type) ? vm::cell_format(declared.value) : 0;
  if (vm::CellText room; type->kind == TypeKind::float_ && format != 0 && !data::keeps_text(format))
    return to += vm::text_of_cell(declared.value, room), true;
  if (vm::CellText room; type->kind == TypeKind::named && data::is_moment(type))
    return data::keeps_text(format) ? write_json_text(vm::text_of_cell(declared.value, room), to)
                                    : write_by_datum(declared.type, vm::read(declared.type, declared.value), to);
  if (!type->is_ref) {
    if (type->kind != TypeKind::int_ || format > data::plain_cell)
      return write_by_datum(declared.type, vm::read(declared.type, declared.value), to);
    char digits[24];
    to.append(digits, std::to_chars(digits, std::end(digits), static_cast<std::int64_t>(value)).ptr - digits);
    return true;
  }
  if (type->kind == TypeKind::string) return write_json_text(vm::text_of(value), to);
  const auto item = [&](const types::Type* of, vm::Slot slot) {
    return write_json_directly({of, slot}, to, levels_left - 1) && (to += ',', true);
  };
  const auto entry = [&](std::string_view name, const types::Type* of, vm::Slot slot) {
    return write_json_text(name, to) && (to += ':', item(of, slot));
  };
  to += type->kind == TypeKind::list ? '[' : '{';
  if (type->kind == TypeKind::list) {
    for (std::size_t i = 0; i < vm::list_count(value); ++i)
      if (!item(type->args[0], vm::list_at(value, i))) return false;
  } else if (type->kind == TypeKind::map && type->args[0]->kind == TypeKind::string) {
    for (const vm::MapEntry& each : vm::entries_of(value))
      if (!each.hash || !entry(vm::text_of(each.key), type->args[1], each.value)) return false;
  } else if (type->kind == TypeKind::record ||
             (type->kind == TypeKind::named && !type->decl->is_sum && type->decl->module.empty())) {
    const auto names = types::field_names(type);
    const auto fields = vm::field_types(type, 0);
    for (std::uint32_t i = 0; i < names.size(); ++i)
      if (!entry(names[i], fields[i], vm::field_slot(value, i))) return false;
  } else {
    return false;
  }
  if (to.ends_with(',')) to.pop_back();
  to += type->kind == TypeKind::list ? ']' : '}';
  return true;
}

}  // namespace m31::formats
