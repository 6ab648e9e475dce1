// The collector: Cheney's copying walk (C. J. Cheney, "A nonrecursive list compacting algorithm", 1970) from the registers
// that the safepoint bitmaps name; large objects are marked where they lie, by the same walk.
#include <algorithm>
#include <cstdlib>
#include <new>
#include <utility>

#include "kernel/base/memory.h"
#include "kernel/base/prefault.h"
#include "kernel/vm/heap_history.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/memos.h"
#include "kernel/vm/spare_space.h"
#include "kernel/vm/work.h"

namespace m31::vm {
namespace {

struct Walk {
  Heap& heap;
  char* bump;
  std::size_t large_visited = 0;      // bytes
  LargeObject* to_visit = nullptr;    // marked ones whose slots are still to be visited

  [[gnu::noinline]] void mark(Object* o) {
    LargeObject* large = LargeObject::of(o);
    if (large->marked) return;
    large->marked = true;
    if (o->kind() == ObjectKind::raw || (o->header & flag_ref_items)) large_visited += large->bytes;
    if (o->kind() == ObjectKind::str || o->kind() == ObjectKind::raw) return;
    large->next_to_visit = std::exchange(to_visit, large);
  }

  [[gnu::always_inline]] void forward(Slot& slot) {
    if (!slot) return;
    Object* o = object(slot);
    std::uint64_t header = o->header;
    if (header & 1) {
      slot = header & ~std::uint64_t{1};
      return;
    }
    if (header & (flag_static | flag_large)) [[unlikely]] {
      if (!(header & flag_static)) mark(o);
      return;
    }
    std::size_t bytes = size_bytes(o);
    auto* to = reinterpret_cast<Object*>(bump);
    bump += bytes;
    if (bytes - 16 <= 16) {                      // most are, and need no call
      std::memcpy(static_cast<void*>(to), o, 16);
      std::memcpy(bump - 16, reinterpret_cast<char*>(o) + bytes - 16, 16);
    } else {
      std::memcpy(static_cast<void*>(to), o, bytes);
    }
    o->header = slot_of(to) | 1;
    slot = slot_of(to);
  }

  [[gnu::flatten]] void visit(Object* o) {
    visit_slots(o, [this](Slot& slot) { forward(slot); });
  }
};

// Returns where an object is after the walk, or null if it was not reached.
Slot survivor(Slot slot) {
  const std::uint64_t header = object(slot)->header;
  if (header & 1) return header & ~std::uint64_t{1};
  return header & flag_static || (header & flag_large && LargeObject::of(object(slot))->marked) ? slot : 0;
}

std::size_t sweep_large(Heap& heap) {
  std::size_t live = 0;
  LargeObject** at = &heap.large;
  while (LargeObject* large = *at) {
    if (large->marked) {
      large->marked = false;
      live += large->bytes;
      at = &large->next;
    } else {
      *at = large->next;
      std::free(large);
    }
  }
  return live;
}

std::size_t external_bytes(const Object* o) {
  return o->kind() == ObjectKind::str_ext ? static_cast<const StrExt*>(o)->length_bytes : 64;
}

void release(Object* o) {
  if (o->kind() == ObjectKind::str_ext)
    static_cast<StrExt*>(o)->buffer->drop();
  else
    static_cast<Handle*>(o)->object->drop();
}

// The list is threaded through the old copies, which are still readable; so is that of what was not forwarded, `dead`.
std::size_t sweep_externals(Heap& heap, External*& dead) {
  External** last_dead = &dead;
  std::size_t live = 0;
  External* kept = nullptr;
  for (External* each = heap.externals; each;) {
    External* next = each->next;
    if (each->header & 1) {
      auto* moved = reinterpret_cast<External*>(each->header & ~std::uint64_t{1});
      moved->next = kept;
      kept = moved;
      live += external_bytes(moved);
    } else {
      *last_dead = each;
      last_dead = &each->next;
    }
    each = next;
  }
  *last_dead = nullptr;
  heap.externals = kept;
  return live;
}

// Room for as much again as lives, or, where memory is short, for the request alone.
char* take_space(std::size_t used, std::size_t request, std::size_t& capacity) {
  capacity = round8(used + std::max(used, std::size_t{256}) + request);
  if (char* const spare = take_spare_space(used + request, capacity)) return spare;
  try {
    return static_cast<char*>(take_memory(capacity));
  } catch (const std::bad_alloc&) {
    capacity = round8(used + used / 16 + 256 + request);
    return static_cast<char*>(take_memory(capacity));
  }
}

constexpr std::size_t part_bytes = std::size_t{8} << 20;

// False: the space has no room for `bytes`.
bool open_next_part(Heap& heap, std::size_t bytes) {
  RareParts* const rare = fibril_of(heap).rare.get();
  if (!rare || rare->held_back_bytes < bytes || heap.outside_bytes > std::min(heap.collect_at_bytes, heap.bytes_max)) return false;
  const std::size_t opened = std::min(rare->held_back_bytes, round8(std::max(bytes, part_bytes)));
  rare->held_back_bytes -= opened;
  // With the last two megabytes of this part, which the hint before left out as no whole huge page.
  prefault(heap.limit + opened - std::min(opened, part_bytes / 4), std::min(rare->held_back_bytes, part_bytes + part_bytes / 4));
  heap.limit += opened;
  return true;
}

// Of a space that has just got its limit.
void hold_back(Heap& heap, std::size_t request) {
  const auto room = static_cast<std::size_t>(heap.limit - heap.bump);
  if (room < 2 * part_bytes + request) return;
  fibril_of(heap).rare_parts().held_back_bytes = room;
  heap.limit = heap.bump;
  if (!open_next_part(heap, request)) heap.limit += std::exchange(fibril_of(heap).rare->held_back_bytes, 0);
}

void collect_for(Heap& heap, std::size_t request) {
  Fibril& fibril = fibril_of(heap);
  std::size_t used = static_cast<std::size_t>(heap.bump - heap.begin) + (fibril.rare ? fibril.rare->full_bytes : 0);
  expect_work(4 * used);                         // most of it lives, mostly
  std::size_t capacity = 0;
  char* to = take_space(used, request, capacity);
  if (request > 0 && used >= part_bytes) prefault(to, used / 2);
  Walk walk{heap, to};

  for_each_frame_slot(fibril, [&](Slot& slot) { walk.forward(slot); });
  for (Root* root = heap.roots; root; root = Heap::next(root)) walk.forward(Heap::slot(root));
  walk.forward(fibril.error);
  if (fibril.completion_is_ref) walk.forward(fibril.completion);
  if (fibril.globals)
    for (Global& global : fibril.globals->table)
      if (global.symbol && global.type->is_ref) walk.forward(global.value);
  Memos* const memos = Memos::if_any(fibril);
  if (memos) memos->visit_results([&](Slot& slot) { walk.forward(slot); });

  char* scan = to;
  while (scan < walk.bump || walk.to_visit) {
    if (scan < walk.bump) {
      auto* o = reinterpret_cast<Object*>(scan);
      walk.visit(o);
      scan += size_bytes(o);
    } else {
      LargeObject* const large = walk.to_visit;
      walk.to_visit = large->next_to_visit;
      walk.visit(large->object());
    }
  }

  const bool had_large_results = memos && memos->has_large_results();
  if (memos) memos->update_inputs(survivor);
  External* dead = nullptr;
  std::size_t outside = sweep_externals(heap, dead) + sweep_large(heap);
  char* from = heap.in_block ? nullptr : heap.begin;
  std::vector<Space> full_spaces;
  if (fibril.rare) full_spaces.swap(fibril.rare->full_spaces), fibril.rare->full_bytes = fibril.rare->held_back_bytes = 0;
  heap.in_block = false;
  heap.begin = to;
  heap.bump = walk.bump;
  std::size_t live = static_cast<std::size_t>(walk.bump - to);
  note_work(4 * live);
  // Room for as much again as lives (and for the stack and large arrays, which are walked each time), but not more than was asked of malloc.
  std::size_t stack = static_cast<std::size_t>(reinterpret_cast<char*>(fibril.base) - reinterpret_cast<char*>(fibril.stack));
  std::size_t room = live + std::max({live, stack / 2, walk.large_visited / 2, std::size_t{256}}) + request;
  if (capacity > 65536) room = std::max(room, std::size_t{65536} + request);
  constexpr std::size_t cached_bytes = std::size_t{256} << 10, earned_bytes_max = std::size_t{16} << 20;
  if (request > 0) room += std::min(room_earned(heap, used), std::clamp(4 * (live + walk.large_visited), cached_bytes, earned_bytes_max));
  heap.limit = to + std::min(capacity, round8(room));
  heap.outside_bytes = outside;
  heap.collect_at_bytes = std::max(std::size_t{1} << 20, 2 * outside + live);
  const bool is_over_limit = live + outside > heap.bytes_max;
  if (is_over_limit && !had_large_results) {
    fibril.over_memory = true;
    fibril.interrupt.store(true, std::memory_order_relaxed);
  }
  // Last, when the heap is whole again: the end of a channel may wake this very fibril with an error made in this heap.
  const CancelScope whole(nullptr);
  while (dead) {
    note_work(64);
    release(std::exchange(dead, dead->next));
  }
  // Where most has survived, the heap grows, and the next space has to be larger anyway.
  if (request > 0 && used >= spare_space_bytes_min && live < used / 2) keep_spare_space(from);
  else std::free(from);
  if (request == 0) keep_spare_space(nullptr);
  keep_memory_reserve();
  hold_back(heap, request);
  if (!is_over_limit || !had_large_results) return;
  memos->drop_large_results();
  collect_for(heap, request);
}

}  // namespace

const std::uint64_t* live_bitmap(const code::FnCode& code, std::uint32_t pc, bool under_way, bool scalars) {
  std::uint32_t key = 2 * pc + (under_way ? 1 : 0);
  auto at = std::lower_bound(code.safepoints.begin(), code.safepoints.end(), key,
                             [](const code::Safepoint& point, std::uint32_t k) { return point.key < k; });
  ENSURE(at != code.safepoints.end() && at->key == key, pc, under_way);
  std::uint32_t offset = scalars ? at->scalars_offset : at->bitmap_offset;
  return offset == UINT32_MAX ? nullptr : code.bitmaps.data() + offset;
}

void collect(Heap& heap) {
  if (Memos* const memos = Memos::if_any(fibril_of(heap))) memos->drop_large_results();
  collect_keeping_memos(heap);
}

void collect_keeping_memos(Heap& heap) {
  try {
    collect_for(heap, 0);
  } catch (const std::bad_alloc&) {    // there is no room for what lives
  }
}

void make_room(Heap& heap, std::size_t bytes) {
#ifdef M31_TORMENT
  if (lives_little(heap)) return collect_for(heap, bytes);
#endif
  if (bytes > static_cast<std::size_t>(heap.limit - heap.bump) && !open_next_part(heap, bytes)) collect_for(heap, bytes);
}

void make_room_to_keep(Heap& heap, std::size_t bytes, std::size_t kept_bytes) {
  constexpr std::size_t small_bytes = std::size_t{4} << 20;
  const auto used = static_cast<std::size_t>(heap.bump - heap.begin);
  if (bytes <= static_cast<std::size_t>(heap.limit - heap.bump) || used < small_bytes) return;
  RareParts& rare = fibril_of(heap).rare_parts();
  if (bytes <= rare.held_back_bytes) return;
  const std::size_t capacity = round8(rare.full_bytes + used + 4 * bytes);   // a collection soon after would only copy it all
  if (2 * capacity > room_bytes(heap) || rare.full_bytes + used > 3 * (kept_bytes + bytes)) return;
  Space next(static_cast<char*>(take_memory(capacity)));
  rare.full_spaces.emplace_back(heap.begin);
  rare.full_bytes += used;
  heap.outside_bytes += used;
  heap.collect_at_bytes = std::max(heap.collect_at_bytes, heap.outside_bytes + capacity * 8);   // the arrays that hold it grow too
  heap.begin = heap.bump = next.release();
  heap.limit = heap.begin + capacity;
  rare.held_back_bytes = 0;
  hold_back(heap, 0);
}

void free_heap(Heap& heap) {
  for (External* each = heap.externals; each;) {
    External* next = each->next;
    release(each);
    each = next;
  }
  heap.externals = nullptr;
  while (LargeObject* large = heap.large) {
    heap.large = large->next;
    std::free(large);
  }
  if (heap.in_block) return;
  forget_earned_room(heap);
  if (static_cast<std::size_t>(heap.limit - heap.begin) >= spare_space_bytes_min) keep_spare_space(nullptr);
  std::free(heap.begin);
}

}  // namespace m31::vm
