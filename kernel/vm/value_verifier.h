// ValueVerifier: checks that the objects of a freshly restored heap have the types that their roots expect. It visits
// each object once for each of its types, and does not recurse.
#pragma once

#include <cstdlib>
#include <memory>
#include <set>
#include <string_view>
#include <vector>

#include "kernel/vm/reach.h"
#include "kernel/vm/typed_object.h"

namespace m31::vm {

class ValueVerifier {
 public:
  // Without `earlier`, any code is accepted, and no handle. REQUIRES: the heap is as `restore` has made it.
  ValueVerifier(const Heap& heap, Reach* earlier) : heap_(heap), earlier_(earlier) {}

  // Returns what is wrong with a value and all that it holds, or "". After a problem, it must not be called again.
  std::string_view problem_of(TypedObject root);

 private:
  struct Visit {
    TypedObject value;
    std::size_t next_part, part_count;
  };
  struct Free {
    void operator()(std::uint32_t* marks) const { std::free(marks); }
  };

  std::string_view enter(TypedObject value);
  std::string_view problem_of_object(TypedObject value);
  std::uint32_t& mark_of(Slot slot);

  const Heap& heap_;
  Reach* const earlier_;
  // Each object with parts has a mark: its first type, and whether it is on the path from the root.
  std::unique_ptr<std::uint32_t, Free> marks_;
  std::set<std::pair<Slot, const types::Type*>> further_types_;
  std::size_t repeated_parts_ = 0;
  std::vector<Visit> path_;
};

}  // namespace m31::vm
