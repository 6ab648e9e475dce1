#include "kernel/vm/saved_state.h"

#include "kernel/vm/layout.h"

namespace m31::vm {

Fibril* make_holder() {
  static const code::FnCode no_code;
  Fibril* const holder = make_fibril(&no_code, {});
  holder->code = nullptr;
  holder->state = State::done;
  return holder;
}

// The list refers to other heaps, which is safe because nothing is allocated once it does.
static std::unique_ptr<Fibril, void (*)(Fibril*)> holder_of(std::span<const Slot> references) {
  std::unique_ptr<Fibril, void (*)(Fibril*)> holder(make_holder(), destroy);
  const Slot list = make_list(holder->heap, true, references.size());
  as<List>(list)->count = references.size();
  if (!references.empty()) std::ranges::copy(references, as<Array>(as<List>(list)->items)->slots);
  holder->completion = list;
  holder->completion_is_ref = true;
  return holder;
}

std::expected<std::string, Immobile> save_values(std::span<const Slot> references, std::vector<HostObject*>& handles,
                                                 std::size_t bytes_max) {
  return save_state(*holder_of(references), handles, bytes_max);
}

std::expected<std::string, Immobile> serialise_values_to_migrate(std::span<const Slot> references,
                                                                 std::vector<HostObject*>& handles,
                                                                 std::size_t bytes_max) {
  return serialise_to_migrate(*holder_of(references), handles, bytes_max);
}

bool holds_list_of_references(Fibril& holder) {
  const bool has_reference = holder.state == State::done && holder.completion_is_ref && holder.completion;
  return has_reference && object(holder.completion)->kind() == ObjectKind::list &&
         (object(holder.completion)->header & flag_ref_items) != 0;
}

bool is_plain_tree(Slot reference, std::size_t bytes_max) {
  constexpr std::uint32_t plain_depth_max = 500;
  std::size_t bytes = 0;
  for (std::vector<std::pair<Slot, std::uint32_t>> waiting{{reference, 0}}; !waiting.empty();) {
    Object* const o = object(waiting.back().first);
    const std::uint32_t depth = waiting.back().second;
    waiting.pop_back();
    if (!o) continue;
    bytes += size_bytes(o) + (o->kind() == ObjectKind::str_ext ? static_cast<StrExt*>(o)->length_bytes : 0);
    if (o->kind() == ObjectKind::closure || o->kind() == ObjectKind::handle || depth > plain_depth_max ||
        bytes > bytes_max)
      return false;
    visit_slots(o, [&](Slot& slot) { waiting.emplace_back(slot, depth + 1); });
  }
  return true;
}

}  // namespace m31::vm
