// The call graph of typed core.
#pragma once

#include <unordered_set>

#include "kernel/types/core.h"

namespace m31::core {

// Returns `start` and every function that it calls directly or indirectly, in breadth-first order.
inline std::vector<const FnInstance*> functions_reached_by(const FnInstance& start) {
  std::vector<const FnInstance*> reached{&start};
  std::unordered_set<const FnInstance*> seen{&start};
  for (std::size_t i = 0; i < reached.size(); ++i)
    for (const FnInstance* callee : reached[i]->callees)
      if (seen.insert(callee).second) reached.push_back(callee);
  return reached;
}

}  // namespace m31::core
