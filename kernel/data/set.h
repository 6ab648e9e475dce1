// A Set of the library (types::is_set) is written and read as the list of its members.
#pragma once

#include "kernel/data/datum.h"

namespace m31::data {

inline Datum list_of_set(const Datum& set) {
  const std::vector<Datum>& entries = set.items[0].items;
  Datum list = Datum::of_items({});
  for (std::size_t i = 0; i < entries.size(); i += 2) list.items.push_back(entries[i]);
  return list;
}

// Repetitions go when the value is built in a heap.
inline Datum set_of_list(Datum list) {
  Datum set = Datum::of_items({Datum::of_pairs({})});
  for (Datum& each : list.items) {
    set.items[0].items.push_back(std::move(each));
    set.items[0].items.push_back(Datum::of_bool(true));
  }
  return set;
}

}  // namespace m31::data
