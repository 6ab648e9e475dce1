#include "kernel/vm/reachable_bytes.h"

#include <unordered_set>
#include <vector>

#include "kernel/vm/object_walk.h"
#include "kernel/vm/work.h"

namespace m31::vm {

// Remembering a shared cell would take more memory than the cell does, so it counts each time. What a closure or a
// handle refers to is private.
std::size_t reachable_bytes(Slot root) {
  std::size_t bytes = 0;
  std::unordered_set<Slot> seen;
  for (std::vector<Slot> waiting{root}; !waiting.empty();) {
    const Slot next = waiting.back();
    waiting.pop_back();
    if (!next) continue;
    Object* const found = object(next);
    const ObjectKind kind = found->kind();
    if (kind == ObjectKind::closure || kind == ObjectKind::handle) continue;
    const bool is_cell = kind == ObjectKind::box || kind == ObjectKind::str;
    if (!is_cell && !seen.insert(next).second) continue;
    note_cancellable_work(sizeof(Box));
    bytes += size_bytes(found) + (kind == ObjectKind::str_ext ? as<StrExt>(next)->length_bytes : 0);
    visit_slots(found, [&](Slot part) { waiting.push_back(part); });
  }
  return bytes;
}

}  // namespace m31::vm
