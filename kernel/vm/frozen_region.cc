#include "kernel/vm/frozen_region.h"

#include <malloc.h>

#include <atomic>
#include <unordered_set>

#include "kernel/base/memory.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/saved_state.h"

namespace m31::vm {
namespace {

// The entries and the index of a map are frozen with the map, and the offsets of a string are dropped. What a handle
// refers to is the state of a stream, which native functions change without testing whether it is shared.
template <class Visit>
void visit_freezable_parts(Object* o, Visit visit) {
  if (o->kind() == ObjectKind::map) {
    const auto* const map = static_cast<Map*>(o);
    if (map->entries) visit_entries(map, as<Raw>(map->entries), visit);
  } else if (!is_external(o)) {
    visit_slots(o, visit);
  }
}

// An object is frozen after all of its parts, so the walk can stop anywhere.
class Freezer {
 public:
  FreezeResult run(Slot reference) {
    try {
      meet(reference);
      while (!pending_.empty()) step();
    } catch (const std::bad_alloc&) {
      result_.borrows = true;
    }
    return result_;
  }

 private:
  static constexpr Slot is_entered = 1;

  void mark(Object* o) {
    o->header |= flags_frozen | flag_shared;
    result_.bytes += occupied_bytes(o);
  }

  void meet(Slot slot) {
    if (!slot) return;
    Object* const o = object(slot);
    if (o->header & flag_static)
      result_.borrows |= is_frozen(o->header);
    else if (o->kind() == ObjectKind::str ||
             (o->kind() == ObjectKind::box && !(o->header & (flag_ref_items | flag_wide))))
      mark(o);
    else
      pending_.push_back(slot);
  }

  void step() {
    Object* const o = object(pending_.back() & ~is_entered);
    const bool is_done = (o->header & flag_static) || (!unfreezable_.empty() && unfreezable_.contains(o));
    if (is_done || (pending_.back() & is_entered)) {
      pending_.pop_back();
      if (!is_done) leave(o);
      return;
    }
    pending_.back() |= is_entered;
    // This also ends each cycle, because those lead through a closure.
    if (o->kind() == ObjectKind::closure || o->kind() == ObjectKind::handle || o->kind() == ObjectKind::raw) {
      unfreezable_.insert(o);
      result_.borrows = true;
    }
    visit_freezable_parts(o, [this](Slot part) { meet(part); });
  }

  void leave(Object* o) {
    bool is_plain = true;
    if (!unfreezable_.empty())
      visit_freezable_parts(o, [&](Slot part) { is_plain &= !part || (object(part)->header & flag_static); });
    if (!is_plain) {
      unfreezable_.insert(o);
      return;
    }
    if (o->kind() == ObjectKind::str_ext) static_cast<StrExt*>(o)->offsets = 0;
    if (o->kind() == ObjectKind::map)
      for (const Slot table : {static_cast<Map*>(o)->entries, static_cast<Map*>(o)->index})
        if (table) mark(object(table));
    mark(o);
  }

  std::vector<Slot> pending_;
  std::unordered_set<const Object*> unfreezable_;
  FreezeResult result_;
};

void free_unfrozen_blocks(Heap& heap) {
  Heap garbage;
  const auto separate = [](auto** at, auto*& dead, auto is_live) {
    auto** last_dead = &dead;
    while (auto* const each = *at) {
      if (is_live(each)) {
        at = &each->next;
        continue;
      }
      *at = std::exchange(each->next, nullptr);
      *std::exchange(last_dead, &each->next) = each;
    }
  };
  separate(&heap.externals, garbage.externals, [](External* each) { return is_frozen(each->header); });
  separate(&heap.large, garbage.large, [](LargeObject* each) { return is_frozen(each->object()->header); });
  free_heap(garbage);
}

FrozenRegion::Range range_at(const void* begin, std::size_t bytes) {
  return {reinterpret_cast<Slot>(begin), reinterpret_cast<Slot>(begin) + bytes};
}

}  // namespace

FreezeResult freeze(Slot reference) { return Freezer().run(reference); }

FrozenRegion::FrozenRegion(std::shared_ptr<Fibril> ended, bool is_pinned)
    : owner_(std::move(ended)), is_pinned_(is_pinned) {
  static std::atomic<std::uint64_t> clock;
  earliest_ = latest_ = ++clock;
  Heap& heap = owner_->heap;
  if (!is_pinned) free_unfrozen_blocks(heap);
  const auto used = static_cast<std::size_t>(heap.bump - heap.begin);
  const std::size_t unused = heap.in_block ? 0 : ::malloc_usable_size(heap.begin) - used;
  discard_pages(heap.bump, unused);
  constexpr std::size_t undiscarded_bytes_max = std::size_t{4} << 20;
  bytes_ = used + std::min(unused, undiscarded_bytes_max) + sizeof(Slot) * (owner_->stack_end - owner_->stack);
  ranges_.push_back(range_at(heap.begin, used));
  if (const RareParts* const rare = owner_->rare.get()) {
    for (const Space& full : rare->full_spaces)
      ranges_.push_back(range_at(full.get(), ::malloc_usable_size(full.get())));
    bytes_ += rare->full_bytes;
  }
  for (LargeObject* large = heap.large; large; large = large->next) {
    ranges_.push_back(range_at(large->object(), sizeof(Object)));
    bytes_ += large->bytes;
  }
  for (const External* each = heap.externals; each; each = each->next)
    bytes_ += occupied_bytes(each) - size_bytes(each);
  std::ranges::sort(ranges_, {}, &Range::begin);
}

FrozenRegion::FrozenRegion(std::span<FrozenRegion* const> sources, std::size_t object_bytes,
                           std::span<Slot* const> roots, std::span<Object* const> referrers)
    : owner_(make_holder(), destroy) {
  std::vector<Range> from;
  for (const FrozenRegion* source : sources) {
    ENSURE(!source->is_pinned_, source->bytes_);
    from.insert(from.end(), source->ranges_.begin(), source->ranges_.end());
    earliest_ = std::min(earliest_, source->earliest_);
    latest_ = std::max(latest_, source->latest_);
  }
  std::ranges::sort(from, {}, &Range::begin);
  Heap& heap = owner_->heap;
  if (object_bytes > static_cast<std::size_t>(heap.limit - heap.begin)) {
    heap.begin = heap.bump = static_cast<char*>(take_memory(object_bytes));
    heap.in_block = false;
  }
  heap.limit = heap.begin + object_bytes;
  ranges_.push_back(range_at(heap.begin, object_bytes));

  RangeFinder<Range> finder(from);
  const auto forward = [&](Slot& slot) {
    if (!finder.find(slot)) return;
    Object* const old = object(slot);
    if (!(old->header & 1)) {
      const std::size_t size = size_bytes(old);
      ENSURE(is_frozen(old->header) && heap.bump + size <= heap.limit, old->header, object_bytes);
      bytes_ += occupied_bytes(old);
      std::memcpy(heap.bump, old, size);
      old->header = reinterpret_cast<Slot>(heap.bump) | 1;
      heap.bump += size;
    }
    slot = old->header & ~Slot{1};
  };
  for (Slot* root : roots) forward(*root);
  for (Object* referrer : referrers) visit_slots(referrer, forward);
  for (char* at = heap.begin; at < heap.bump; at += size_bytes(reinterpret_cast<Object*>(at)))
    visit_slots(reinterpret_cast<Object*>(at), forward);
  ENSURE(heap.bump == heap.limit, object_bytes);

  // A string that has moved takes its buffer and its offsets along.
  for (const FrozenRegion* source : sources)
    for (External** at = &source->owner_->heap.externals; *at;) {
      if (!((*at)->header & 1)) {
        at = &(*at)->next;
        continue;
      }
      auto* const moved = as<External>((*at)->header & ~Slot{1});
      *at = (*at)->next;
      moved->next = std::exchange(heap.externals, moved);
    }
}

FrozenRegion::~FrozenRegion() {
  for (External* each = owner_->heap.externals; each; each = each->next)
    if (is_frozen(each->header)) std::free(object(static_cast<StrExt*>(each)->offsets));
}

bool FrozenRegion::contains(Slot reference) const { return RangeFinder(ranges()).find(reference) != nullptr; }

}  // namespace m31::vm
