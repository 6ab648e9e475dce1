#include "kernel/vm/fast_paths.h"

#include "kernel/code/call_site.h"
#include "kernel/code/opcodes.h"
#include "kernel/vm/held.h"
#include "kernel/vm/map_probe.h"

namespace m31::vm {
namespace {

// Into stepper.found. So `m[k] = m.get(k, 0) + 1` and its like hash their key once.
[[gnu::always_inline]] inline bool look_up_short(Stepper& stepper, Slot map, Slot key) {
  if (stepper.found_key == key && stepper.found_map == map) return true;
  if (!ShortText::is_one(key)) return false;
  stepper.found_key = key;
  stepper.found_map = map;
  stepper.found = probe::find_short(map, ShortText::of(key));
  return true;
}

template <code::Op op>
std::int64_t fast_map_read(Stepper& stepper, Slot& result, Slot map, Slot key, Slot) noexcept {
  if (!look_up_short(stepper, map, key)) return 0;
  const MapEntry* const entry = stepper.found;
  if (op == code::Op::map_has) {
    result = entry != nullptr;
    return 2;
  }
  if (!entry) return op == code::Op::map_find ? 2 : 0;
  if (op == code::Op::own_entry && (object(map)->shared() || object(entry->value)->shared())) return 0;
  result = entry->value;
  return op == code::Op::map_find ? 3 : 2;
}

std::int64_t fast_map_set(Stepper& stepper, Slot& map, Slot key, Slot value, Slot) noexcept {
  if (stepper.found_key != key || stepper.found_map != map || !stepper.found || object(map)->shared()) return 0;
  stepper.found->value = value;
  return 2;
}

bool has_room_for_short_text([[maybe_unused]] const Heap& heap) {
#ifdef M31_TORMENT
  return false;  // each allocation collects
#else
  return static_cast<std::size_t>(heap.limit - heap.bump) >= sizeof(Str) + ShortText::bytes_max;
#endif
}

std::int64_t fast_slice(Stepper& stepper, Slot& result, Slot string, Slot from, Slot to) noexcept {
  Heap& heap = stepper.fibril->heap;
  const std::string_view text = text_of(string);
  if (!(object(string)->header & flag_ascii) || from > text.size() || from + ShortText::bytes_max > text.size() ||
      !ShortText::fits(to - from) || !has_room_for_short_text(heap))
    return 0;
  result = ShortText::at(&text[from], to - from).make(heap, flag_ascii);
  return 1;
}

template <char first>
std::int64_t fast_change_case(Stepper& stepper, Slot& result, Slot string, Slot, Slot) noexcept {
  Heap& heap = stepper.fibril->heap;
  if (!ShortText::is_one(string) || !(object(string)->header & flag_ascii) || !has_room_for_short_text(heap)) return 0;
  result = ShortText::of(string).with_case_flipped(first).make(heap, flag_ascii);
  return 1;
}

// Of a row of a table, whose cells are boxed already.
std::int64_t fast_field(Stepper&, Slot& result, Slot row, Slot name, Slot) noexcept {
  const Held x = held(row);
  if (x.type->kind != types::TypeKind::record) return 0;
  const auto index = static_cast<std::uint32_t>(types::field_index(x.type, text_of(name)));
  if (index >= x.type->args.size() || !is_boxed(x.type->args[index])) return 0;
  result = field_slot(x.value, index);
  return 1;
}

}  // namespace

FastPath fast_path_for(const code::FnCode& code, std::uint32_t pc) {
  using enum code::Op;
  constexpr std::pair<std::string_view, FastPath> of_natives[] = {{"slice.string", fast_slice},
                                                                  {"lower.string", fast_change_case<'A'>},
                                                                  {"upper.string", fast_change_case<'a'>},
                                                                  {"any.field", fast_field}};
  constexpr std::pair<code::Op, FastPath> of_maps[] = {{map_find, fast_map_read<map_find>},
                                                       {map_get, fast_map_read<map_get>},
                                                       {map_has, fast_map_read<map_has>},
                                                       {own_entry, fast_map_read<own_entry>},
                                                       {map_set, fast_map_set}};
  const code::Instruction* const at = &code.instructions[pc];
  const auto op = static_cast<code::Op>(at->op);
  for (const auto& [name, path] : of_natives)
    if (op == native && code.call_sites[at->b].name == name) return path;
  for (const auto& [known, path] : of_maps)
    if (op == known && code.types[at[1].b | std::uint32_t{at[1].c} << 16]->kind == types::TypeKind::string) return path;
  return nullptr;
}

}  // namespace m31::vm
