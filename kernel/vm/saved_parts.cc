#include "kernel/vm/saved_parts.h"

#include "kernel/data/varint.h"
#include "kernel/vm/frozen.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/packed_list.h"

namespace m31::vm {
namespace {

constexpr std::size_t named_parts_max = 1024;

// The positions do not depend on spare capacity or on removed entries, which a restored value does not have.
std::vector<Slot> nameable_parts(Slot slot) {
  std::vector<Slot> parts;
  Object* const o = object(slot);
  const bool has_references = o->header & (o->kind() == ObjectKind::map ? flag_ref_values : flag_ref_items);
  if (o->kind() == ObjectKind::fixed || o->kind() == ObjectKind::closure) {
    visit_slots(o, [&](Slot part) { parts.push_back(part); });
  } else if (o->kind() == ObjectKind::box && has_references) {
    parts.push_back(as<Box>(slot)->value);
  } else if (o->kind() == ObjectKind::list && has_references && !is_packed(slot) &&
             list_count(slot) < named_parts_max) {
    parts.assign(items_of(slot), items_of(slot) + list_count(slot));
  } else if (o->kind() == ObjectKind::map && has_references && as<Map>(slot)->live < named_parts_max) {
    for (const MapEntry& entry : entries_of(slot))
      if (entry.hash) parts.push_back(entry.value);
  }
  return parts;
}

// A large variable is saved in a form that drops the columns of an empty table and the origin of a cell.
bool is_restored_exactly(Slot slot) {
  const ObjectKind kind = object(slot)->kind();
  return kind == ObjectKind::list ? list_count(slot) > 0 : kind != ObjectKind::box && kind != ObjectKind::str;
}

}  // namespace

void note_saved_variable(Fibril& borrower, std::string_view variable, Slot reference) {
  std::shared_ptr<SavedParts>& saved = borrower.rare_parts().saved_parts;
  if (!saved) saved = std::make_shared<SavedParts>();
  std::vector<std::pair<Slot, std::string>> found{{reference, ""}};
  data::write_sized(variable, found[0].second);
  for (std::size_t next = 0; next < found.size(); ++next) {
    auto [slot, name] = std::move(found[next]);
    const std::vector<Slot> parts = found.size() < named_parts_max ? nameable_parts(slot) : std::vector<Slot>();
    for (std::size_t i = 0; i < parts.size(); ++i)
      if (parts[i]) data::write_varint(i, found.emplace_back(parts[i], name).second);
    if (is_frozen(object(slot)->header) && is_restored_exactly(slot))
      saved->names.emplace(object(slot), std::move(name));
  }
}

Slot find_saved_part(std::string_view name, const FindVariable& find_variable) {
  std::string_view variable;
  Slot slot = find_variable && data::read_sized(name, variable) ? find_variable(variable) : 0;
  while (slot && !name.empty()) {
    const std::vector<Slot> parts = nameable_parts(slot);
    std::uint64_t position = 0;
    slot = data::read_varint(name, position) && position < parts.size() ? parts[position] : 0;
  }
  return slot && is_frozen(object(slot)->header) ? slot : 0;
}

}  // namespace m31::vm
