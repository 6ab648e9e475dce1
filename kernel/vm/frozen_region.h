// FrozenRegion: memory that holds frozen objects (frozen.h). At first it is the heap of an ended fibril, with the
// garbage that was in it. Compaction replaces one or more regions by a new one that only has their live objects.
//
// Regions know when their objects were frozen. An object never refers to one that was frozen later, so the search for
// the live objects of a region can skip all older regions.
#pragma once

#include <algorithm>
#include <memory>
#include <span>
#include <vector>

#include "kernel/vm/frozen.h"
#include "kernel/vm/object_walk.h"

namespace m31::vm {

// Returns the size of an object, including the text that a long string has outside of the heap.
inline std::size_t occupied_bytes(const Object* o) {
  return size_bytes(o) + (o->kind() == ObjectKind::str_ext ? static_cast<const StrExt*>(o)->length_bytes : 0);
}

struct FreezeResult {
  std::size_t bytes = 0;  // These objects were not frozen before.
  bool borrows = false;   // The value may also reach objects that were.
};
// Freezes, in place, each part of a value that leads to no closure and no handle. If memory runs out, it freezes less.
// The heap must never be collected or allocated in again.
FreezeResult freeze(Slot reference);

class FrozenRegion {
 public:
  struct Range {
    Slot begin = 0, end = 0;
  };

  // Frees what is not frozen in the heap, as far as that needs no copying. A pinned region keeps all, and must not be
  // compacted.
  FrozenRegion(std::shared_ptr<Fibril> ended, bool is_pinned);
  // Moves the objects that `roots` and `referrers` reach out of `sources`, which may only be destroyed afterwards.
  // `object_bytes` is their exact size. If this throws, nothing has changed.
  FrozenRegion(std::span<FrozenRegion* const> sources, std::size_t object_bytes, std::span<Slot* const> roots,
               std::span<Object* const> referrers);
  ~FrozenRegion();
  FrozenRegion(const FrozenRegion&) = delete;
  FrozenRegion& operator=(const FrozenRegion&) = delete;

  std::size_t bytes() const { return bytes_; }
  bool is_pinned() const { return is_pinned_; }
  bool may_refer_to(const FrozenRegion& other) const { return latest_ >= other.earliest_; }
  std::span<const Range> ranges() const { return ranges_; }  // Each object begins in one of them.
  bool contains(Slot reference) const;

  // This much waste was found when there was no memory to compact the region.
  std::size_t tolerated_bytes = 0;

 private:
  std::shared_ptr<Fibril> owner_;
  std::vector<Range> ranges_;  // They are sorted.
  std::size_t bytes_ = 0;
  std::uint64_t earliest_ = UINT64_MAX, latest_ = 0;
  bool is_pinned_ = false;
};

// Finds addresses in sorted ranges that do not overlap. It remembers the last range or gap, where the next address
// mostly is too.
template <class Range>
class RangeFinder {
 public:
  explicit RangeFinder(std::span<Range> ranges = {}) : ranges_(ranges) {}

  Range* find(Slot address) {
    if (address - begin_ >= bytes_) move_to(address);
    return found_;
  }

 private:
  void move_to(Slot address) {
    const auto next = std::ranges::upper_bound(ranges_, address, {}, &Range::end);
    found_ = next != ranges_.end() && next->begin <= address ? &*next : nullptr;
    begin_ = found_ ? next->begin : next == ranges_.begin() ? 0 : next[-1].end;
    bytes_ = (found_ ? next->end : next == ranges_.end() ? UINT64_MAX : next->begin) - begin_;
  }

  std::span<Range> ranges_;
  Range* found_ = nullptr;
  Slot begin_ = 0, bytes_ = 0;
};

}  // namespace m31::vm
