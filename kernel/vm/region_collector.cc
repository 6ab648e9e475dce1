// Frees the frozen objects that no kept value reaches. A region that no value shares is freed by its count. This file
// handles the others: the bytes that no value owns are possibly garbage, and a search finds out whether they are.
#include <functional>
#include <unordered_map>
#include <unordered_set>

#include "kernel/vm/frozen_region.h"
#include "kernel/vm/kept_value.h"

namespace m31::vm {
namespace {

using Regions = std::vector<FrozenRegion*>;

// A search may visit so many bytes for each one that it hopes to free. A large amount is worth any search.
constexpr std::size_t searched_per_freed_max = 3, postponed_bytes_max = std::size_t{32} << 20;
// A value that gains a part in each cell would otherwise be in ever more regions.
constexpr std::size_t shares_max = 64, merged_shares = 48;

bool is_sparse(const FrozenRegion& region, std::size_t live_bytes) {
  return !region.is_pinned() && 3 * live_bytes <= 2 * region.bytes() &&
         region.bytes() - live_bytes > region.tolerated_bytes;
}

// Finds the live objects of some regions, and the objects elsewhere that refer to them.
class LiveSearch {
 public:
  // `passed` has the targets, and the regions that may refer to them.
  LiveSearch(const Regions& targets, const std::unordered_set<FrozenRegion*>& passed) {
    for (const FrozenRegion* region : passed)
      for (const auto& [begin, end] : region->ranges())
        ranges_.push_back({begin, end, std::ranges::count(targets, region) > 0});
    std::ranges::sort(ranges_, {}, &MarkedRange::begin);
    finder_ = RangeFinder<MarkedRange>(ranges_);
  }

  // Returns the size of the objects in the targets that no earlier root has reached.
  std::size_t add_root(Slot root) {
    std::size_t bytes = 0;
    meet(root, true);
    while (!pending_.empty()) {
      Object* const o = object(pending_.back() & ~is_in_target);
      const bool is_target = pending_.back() & is_in_target, is_unfrozen = !is_frozen(o->header);
      pending_.pop_back();
      bool refers_to_target = false;
      visit_slots(o, [&](Slot part) { refers_to_target |= meet(part, is_unfrozen); });
      if (is_target) {
        bytes += occupied_bytes(o);
        object_bytes_ += size_bytes(o);
      } else if (refers_to_target) {
        referrers_.push_back(o);
      }
    }
    return bytes;
  }

  std::size_t object_bytes() const { return object_bytes_; }
  std::span<Object* const> referrers() const { return referrers_; }

 private:
  static constexpr Slot is_in_target = 1;

  struct MarkedRange {
    Slot begin = 0, end = 0;
    bool is_target = false;
    std::vector<bool> marks;
  };

  // Returns whether the object is in a target.
  [[gnu::always_inline]] bool meet(Slot slot, bool may_be_unfrozen) {
    MarkedRange* const range = finder_.find(slot);
    if (!range) {
      if (slot && may_be_unfrozen && !(object(slot)->header & flag_static) && unfrozen_.insert(slot).second)
        pending_.push_back(slot);
      return false;
    }
    if (range->marks.empty()) range->marks.resize((range->end - range->begin) / sizeof(Slot));
    if (auto mark = range->marks[(slot - range->begin) / sizeof(Slot)]; !mark) {
      mark = true;
      pending_.push_back(range->is_target ? slot | is_in_target : slot);
    }
    return range->is_target;
  }

  std::vector<MarkedRange> ranges_;
  RangeFinder<MarkedRange> finder_;
  std::unordered_set<Slot> unfrozen_;
  std::vector<Slot> pending_;
  std::vector<Object*> referrers_;
  std::size_t object_bytes_ = 0;
};

}  // namespace

class RegionCollector {
 public:
  explicit RegionCollector(std::span<KeptValue* const> values) {
    std::unordered_set<const KeptValue*> seen;
    for (KeptValue* value : values)
      if (!value->shares_.empty() && seen.insert(value).second) values_.push_back(value);
  }

  void compact_sparse_regions() {
    std::unordered_map<FrozenRegion*, std::size_t> owned_bytes;
    for (const KeptValue* value : values_)
      for (const Share& share : value->shares_) owned_bytes[share.region.get()] += share.owned_bytes;
    Regions postponed;
    std::size_t postponed_bytes = 0;
    // NOLINTNEXTLINE(bugprone-nondeterministic-pointer-iteration-order): no value depends on which is freed first
    for (const auto& [region, bytes] : owned_bytes) {
      if (!is_sparse(*region, bytes) || try_to_free({region}, region->bytes() - bytes)) continue;
      postponed.push_back(region);
      postponed_bytes += region->bytes() - bytes;
    }
    if (postponed.size() > 1) try_to_free(postponed, postponed_bytes);
  }

  void merge_small_regions() {
    for (const KeptValue* value : values_) {
      if (value->shares_.size() <= shares_max) continue;
      Regions regions;
      for (const Share& share : value->shares_)
        if (!share.region->is_pinned()) regions.push_back(share.region.get());
      if (regions.size() <= shares_max) continue;
      std::ranges::sort(regions, {}, &FrozenRegion::bytes);
      regions.resize(regions.size() - (shares_max - merged_shares));
      collect(scope_of(regions));
    }
  }

 private:
  using Share = KeptValue::Share;

  struct Scope {
    Regions targets;
    std::vector<KeptValue*> users;
    std::unordered_set<FrozenRegion*> passed;
    bool is_target(const Share& share) const { return std::ranges::count(targets, share.region.get()) > 0; }
  };

  Scope scope_of(const Regions& targets) const {
    Scope scope{targets};
    for (KeptValue* value : values_) {
      if (std::ranges::none_of(value->shares_, std::bind_front(&Scope::is_target, &scope))) continue;
      scope.users.push_back(value);
      for (const Share& share : value->shares_)
        if (std::ranges::any_of(targets, [&](const FrozenRegion* each) { return share.region->may_refer_to(*each); }))
          scope.passed.insert(share.region.get());
    }
    return scope;
  }

  // Returns false if the search would cost too much for what it can free.
  bool try_to_free(const Regions& targets, std::size_t unowned_bytes) const {
    const Scope scope = scope_of(targets);
    std::size_t searched_bytes = 0;
    for (const FrozenRegion* region : scope.passed) searched_bytes += region->bytes();
    if (unowned_bytes < postponed_bytes_max && searched_bytes > searched_per_freed_max * unowned_bytes) return false;
    if (!collect(scope) && targets.size() == 1) targets[0]->tolerated_bytes = unowned_bytes;
    return true;
  }

  // Replaces the targets by one region, unless there is only one and it proves to be dense. Returns false if memory is
  // short.
  static bool collect(const Scope& scope) {
    const auto& [targets, users, passed] = scope;
    std::vector<std::size_t> owned_bytes;
    std::shared_ptr<FrozenRegion> replacement;
    try {
      LiveSearch search(targets, passed);
      std::vector<Slot*> roots;
      std::size_t live_bytes = 0;
      for (KeptValue* user : users) {
        roots.push_back(&user->slot_);
        live_bytes += owned_bytes.emplace_back(search.add_root(user->slot_));
      }
      if (targets.size() == 1 && !is_sparse(*targets[0], live_bytes))
        replacement = users[0]->share_in(targets[0])->region;
      else if (live_bytes > 0)
        replacement = std::make_shared<FrozenRegion>(targets, search.object_bytes(), roots, search.referrers());
    } catch (const std::bad_alloc&) {
      return false;
    }
    for (std::size_t i = 0; i < users.size(); ++i) {
      std::erase_if(users[i]->shares_, std::bind_front(&Scope::is_target, &scope));
      if (replacement) users[i]->shares_.push_back({replacement, owned_bytes[i]});
    }
    return true;
  }

  std::vector<KeptValue*> values_;
};

void free_unreachable(std::span<KeptValue* const> values) {
  RegionCollector collector(values);
  collector.compact_sparse_regions();
  collector.merge_small_regions();
}

}  // namespace m31::vm
