// KeptValue: the value of a variable between two cells. kernel/README.md describes the design.
//
// Its plain data is frozen (frozen.h), and is shared with cells and with other values. The objects that lead to a
// closure or a handle are in a heap of its own, and each cell that reads the variable gets a copy of those.
//
// All values that share objects are used on one thread. Each must outlive the fibrils to which it is lent.
#pragma once

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "kernel/vm/fibril.h"

namespace m31::vm {

class FrozenRegion;

class KeptValue {
 public:
  using Ptr = std::shared_ptr<KeptValue>;

  // Returns the values of these globals of an ended fibril, which must not be used afterwards. `lent` has all that it
  // has borrowed. If no cell follows, freezing is not worth its time, and the values stay in the fibril.
  static std::vector<Ptr> take(const std::shared_ptr<Fibril>& ended, std::span<const std::string_view> names,
                               std::span<const Ptr> lent, bool is_last_cell = false);

  const types::Type* type() const { return type_; }
  Slot slot() const { return slot_; }               // It may only be read, and is valid until `free_unreachable`.
  Fibril* holder() const { return holder_.get(); }  // It is null for plain data.
  bool holds_handles() const;
  // An object that several values share counts for only one of them.
  std::size_t owned_bytes() const;
  std::size_t estimated_bytes() const { return estimated_bytes_; }  // These are all frozen objects that it reaches.

  void lend(Fibril& to, std::string_view name) const;
  // If this is `replaced` after a small change, it becomes the owner of the parts that both have.
  void inherit_from(KeptValue& replaced);

 private:
  friend class RegionCollector;

  // There is one for each region that the value may reach. In each region, the sum over all values is at most the size
  // of the live objects.
  struct Share {
    std::shared_ptr<FrozenRegion> region;
    std::size_t owned_bytes = 0;
  };

  Share* share_in(const FrozenRegion* region);
  void move_unfrozen_parts(std::string_view name);

  const types::Type* type_ = nullptr;
  Slot slot_ = 0;
  std::vector<Share> shares_;
  std::shared_ptr<Fibril> holder_;
  std::size_t estimated_bytes_ = 0;
};

// Compacts the regions of which a third or more is unreachable. An object counts for the first value that reaches it.
// REQUIRES: these are all values that share objects, and none of them is lent.
void free_unreachable(std::span<KeptValue* const> values);

// Adds the value to the size of a fibril that refers to it. `lend` does this itself.
void note_borrowed(Fibril& fibril, const KeptValue& value);

}  // namespace m31::vm
