#include "kernel/vm/hand_over.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <vector>

#include "kernel/vm/layout.h"
#include "kernel/vm/memos.h"
#include "kernel/vm/message.h"

namespace m31::vm {
namespace {

constexpr std::size_t handed_bytes_min = std::size_t{512} << 10;
// Looking at a reference costs about as much as copying so many bytes, which bounds what the search may waste.
constexpr std::size_t bytes_per_reference = 256;

LargeObject* block_of(const Object* stand_in) { return as<LargeObject>(static_cast<const Raw*>(stand_in)->words[0]); }

// An array that is shared has several lists, of which the others are slices.
bool may_be_handed_over(const Object* o) {
  return o->kind() == ObjectKind::array && (o->header & (flag_large | flag_ref_items | flag_shared)) == flag_large &&
         size_bytes(o) >= handed_bytes_min;
}

// Visits what the roots refer to, without marks, so an object once for each way to it. Returns false if it gives up.
template <class Visit>
bool walk_within(std::size_t references_left, std::vector<Slot> pending, Visit visit) {
  while (!pending.empty()) {
    Object* const o = object(pending.back());
    pending.pop_back();
    visit(o);
    const bool is_long = o->kind() == ObjectKind::map ? static_cast<Map*>(o)->used > references_left
                                                      : o->kind() == ObjectKind::array &&
                                                            (o->header & flag_ref_items) && o->high() > references_left;
    if (is_long || references_left == 0) return false;
    visit_slots(o, [&](Slot& slot) {
      if (slot) pending.push_back(slot);
      references_left -= std::min<std::size_t>(references_left, 1);
    });
  }
  return true;
}

std::vector<Slot> other_roots(Fibril& fibril, const Slot& value) {
  std::vector<Slot> roots{fibril.error};
  for_each_frame_slot(fibril, [&](const Slot& slot) { roots.push_back(&slot == &value ? 0 : slot); });
  for (Root* root = fibril.heap.roots; root; root = Heap::next(root)) roots.push_back(Heap::slot(root));
  if (fibril.globals && fibril.state != State::done)
    for (const Global& global : fibril.globals->table)
      if (global.symbol && global.type->is_ref) roots.push_back(global.value);
  if (Memos* const memos = Memos::if_any(fibril)) memos->visit_results([&](Slot& slot) { roots.push_back(slot); });
  std::erase(roots, 0);
  return roots;
}

// Takes the arrays out of their lists while the message is made, and puts them back if that fails.
class HandedArrays {
 public:
  HandedArrays(Heap& heap, const Slot& value) : heap_(heap) {
    std::size_t bytes = 0;
    for (LargeObject* large = heap.large; large; large = large->next)
      if (may_be_handed_over(large->object())) bytes += large->bytes;
    if (bytes == 0 || !value) return;
    walk_within(bytes / bytes_per_reference, {value}, [this](Object* o) {
      const Slot items = o->kind() == ObjectKind::list ? static_cast<List*>(o)->items : 0;
      if (items && may_be_handed_over(object(items))) found_[object(items)].list = static_cast<List*>(o);
    });
    if (found_.empty()) return;
    if (!walk_within(bytes / bytes_per_reference, other_roots(fibril_of(heap), value),
                     [this](Object* o) { found_.erase(o); }))
      found_.clear();
    for (auto& [array, entry] : found_) {
      entry.stand_in = {header_of(ObjectKind::raw, flag_wide, 0, 1), reinterpret_cast<Slot>(LargeObject::of(array))};
      entry.list->items = reinterpret_cast<Slot>(entry.stand_in.data());
    }
  }
  ~HandedArrays() {
    for (const auto& [array, entry] : found_) entry.list->items = slot_of(array);
  }
  HandedArrays(const HandedArrays&) = delete;
  HandedArrays& operator=(const HandedArrays&) = delete;

  bool empty() const { return found_.empty(); }
  void give_up_ownership() {
    for (LargeObject** at = &heap_.large; *at && !found_.empty();) {
      const auto handed = found_.extract((*at)->object());
      if (!handed) {
        at = &(*at)->next;
        continue;
      }
      List& list = *handed.mapped().list;
      list.items = list.count = 0;
      list.set_first(0);
      heap_.outside_bytes -= (*at)->bytes;
      *at = (*at)->next;
    }
  }

 private:
  struct Entry {
    List* list = nullptr;
    std::array<Slot, 2> stand_in{};
  };
  Heap& heap_;
  std::map<Object*, Entry> found_;  // by array
};

}  // namespace

Message* hand_over(Heap& from, const Slot& value) {
  HandedArrays arrays(from, value);
  if (arrays.empty()) return nullptr;
  Message* const message = detach_to_send(from, value);
  arrays.give_up_ownership();
  note_arrays(*message);
  return message;
}

std::size_t bytes_of_array(const Object* stand_in) { return block_of(stand_in)->bytes; }

Slot adopt_array(Heap& to, const Object* stand_in) {
  LargeObject* const block = block_of(stand_in);
  block->next = std::exchange(to.large, block);
  to.outside_bytes += block->bytes;
  if (to.outside_bytes > std::min(to.collect_at_bytes, to.bytes_max)) to.limit = to.bump;  // as in note_outside
  return slot_of(block->object());
}

void free_array(const Object* stand_in) { std::free(block_of(stand_in)); }

}  // namespace m31::vm
