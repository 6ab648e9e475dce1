#include "kernel/vm/typed_object.h"

#include <algorithm>

#include "kernel/code/code.h"
#include "kernel/data/attachment.h"
#include "kernel/vm/held.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/packed_list.h"
#include "kernel/vm/value_ops.h"

namespace m31::vm {
namespace {

using types::Type;
using types::TypeKind;

constexpr std::string_view wrong_kind = "a value of the wrong kind";

bool has_flag(Slot slot, std::uint64_t flag) { return (object(slot)->header & flag) != 0; }

bool is_string_object(Slot slot) {
  return slot && (object(slot)->kind() == ObjectKind::str || object(slot)->kind() == ObjectKind::str_ext);
}

const code::FnCode& code_of_closure(Slot closure) {
  return *static_cast<const code::FnCode*>(as<Closure>(closure)->code);
}

std::span<const Type* const> fields_of(const Type* type, Slot record) {
  return field_types(type, is_sum(type) ? static_cast<std::uint32_t>(field_slot(record, 0)) : 0);
}

bool is_mapped_as_reference(Slot record, std::size_t field) {
  const std::uint64_t map = has_flag(record, flag_wide) ? as<Fixed>(record)->slots[field / 64] : object(record)->high();
  return (map >> field % 64 & 1) != 0;
}

std::string_view misfit_of_record(const Type* type, Slot record) {
  if (object(record)->kind() != ObjectKind::fixed) return wrong_kind;
  const std::uint32_t count = object(record)->count(), first = is_sum(type) ? 1 : 0;
  if (type->kind == TypeKind::named && type->constructors.empty()) return "a value of a type without constructors";
  if (first && (count == 0 || is_mapped_as_reference(record, 0) || field_slot(record, 0) >= type->constructors.size()))
    return "an unknown constructor";
  const std::span<const Type* const> fields = fields_of(type, record);
  const auto slots = static_cast<std::uint32_t>(first + fields.size());
  const bool has_attachment = count == slots + 1 && !has_flag(record, flag_wide) && data::has_attachment(type) &&
                              is_mapped_as_reference(record, slots) && is_string_object(field_slot(record, slots));
  if (count != slots + wide_words(slots) && !has_attachment) return "a record with the wrong number of fields";
  for (std::size_t i = 0; i < fields.size(); ++i)
    if (fields[i]->is_ref != is_mapped_as_reference(record, first + i) || fields[i]->kind == TypeKind::never)
      return "a field of the wrong kind";
  return {};
}

std::string_view misfit_of_list(const Type* item, Slot list) {
  if (object(list)->kind() != ObjectKind::list) return wrong_kind;
  if (has_flag(list, flag_ref_items) != item->is_ref || (item->kind == TypeKind::never && list_count(list) > 0))
    return "a list with items of the wrong kind";
  return {};
}

std::string_view misfit_of_map(const Type* type, Slot map) {
  if (object(map)->kind() != ObjectKind::map) return wrong_kind;
  if (has_flag(map, flag_ref_keys) != type->args[0]->is_ref || has_flag(map, flag_ref_values) != type->args[1]->is_ref)
    return "a map with entries of the wrong kind";
  const bool has_entries = std::ranges::count(type->args, TypeKind::never, &Type::kind) == 0;
  return has_entries || entries_of(map).empty() ? "" : "a map with entries of the wrong kind";
}

std::string_view misfit_of_box(const Type* type, Slot box) {
  if (object(box)->kind() != ObjectKind::box) return wrong_kind;
  const Type* const inside = held(box).type;
  const bool has_values = !is_boxed(inside) && inside->kind != TypeKind::none && inside->kind != TypeKind::never &&
                          inside->kind != TypeKind::variable;
  if (!has_values || (type->kind == TypeKind::union_ && std::ranges::count(type->args, inside) == 0))
    return "a box that holds no member of its union";
  return {};
}

std::string_view misfit_of_closure(const Type* type, Slot closure) {
  if (object(closure)->kind() != ObjectKind::closure) return wrong_kind;
  const code::FnCode& code = code_of_closure(closure);
  bool fits = code.parameter_count + 1 == type->args.size() && is_usable_as(code.instance->result, type->args.back());
  for (std::uint32_t i = 0; fits && i < code.parameter_count; ++i)
    fits = is_usable_as(type->args[i], code.instance->locals[i].type);
  return fits ? "" : "a function of the wrong type";
}

}  // namespace

bool is_usable_as(const Type* type, const Type* expected) {
  if (type == expected || type->kind == TypeKind::never) return true;
  return type->kind == TypeKind::union_ && (expected->kind == TypeKind::any || types::is_subset(type, expected));
}

std::string_view TypedObject::misfit() const {
  switch (type->kind) {
    case TypeKind::string:
    case TypeKind::bytes:
      return is_string_object(slot) ? "" : wrong_kind;
    case TypeKind::any:
    case TypeKind::union_:
      return misfit_of_box(type, slot);
    case TypeKind::range:
    case TypeKind::tuple:
    case TypeKind::record:
    case TypeKind::named:
      return misfit_of_record(type, slot);
    case TypeKind::list:
      return misfit_of_list(type->args[0], slot);
    case TypeKind::map:
      return misfit_of_map(type, slot);
    case TypeKind::fn:
      return misfit_of_closure(type, slot);
    default:
      return object(slot)->kind() == ObjectKind::handle ? "" : wrong_kind;
  }
}

std::size_t TypedObject::part_count() const {
  switch (object(slot)->kind()) {
    case ObjectKind::fixed:
      return object(slot)->high() == 0 && !has_flag(slot, flag_wide) ? 0 : fields_of(type, slot).size();
    case ObjectKind::box:
      return has_flag(slot, flag_ref_items) ? 1 : 0;
    case ObjectKind::list:
      return has_flag(slot, flag_ref_items) && !is_packed(slot) ? list_count(slot) : 0;
    case ObjectKind::map:
      return has_flag(slot, flag_ref_keys | flag_ref_values) ? 2 * entries_of(slot).size() : 0;
    case ObjectKind::closure:
      return code_of_closure(slot).capture_count;
    default:
      return 0;
  }
}

TypedObject TypedObject::part(std::size_t index) const {
  switch (object(slot)->kind()) {
    case ObjectKind::fixed:
      return {fields_of(type, slot)[index], field_slot(slot, static_cast<std::uint32_t>(index) + is_sum(type))};
    case ObjectKind::box:
      return {held(slot).type, held(slot).value};
    case ObjectKind::list:
      return {type->args[0], list_at(slot, index)};
    case ObjectKind::map: {
      const MapEntry& entry = entries_of(slot)[index / 2];
      if (entry.hash == 0) return {types::basic(TypeKind::none), 0};  // It was removed.
      return {type->args[index % 2], index % 2 == 0 ? entry.key : entry.value};
    }
    default: {
      const code::FnCode& code = code_of_closure(slot);
      return {code.instance->locals[code.parameter_count + index].type,
              as<Closure>(slot)->captures[wide_words(code.capture_count) + index]};
    }
  }
}

}  // namespace m31::vm
