// Linear probing in the index of a Map, for those who need it without a call.
#pragma once

#include "kernel/vm/map_ops.h"
#include "kernel/vm/short_text.h"

namespace m31::vm::probe {

inline std::uint32_t* index_of(const Map* map, std::uint64_t& mask) {
  Raw* raw = as<Raw>(map->index);
  mask = std::uint64_t{raw->high()} * 2 - 1;
  return reinterpret_cast<std::uint32_t*>(raw->words);
}

inline std::uint64_t place_of(std::uint64_t hash, std::uint64_t mask) { return hash >> __builtin_clzll(mask); }
// Stands in the bits that an entry's number leaves free, so that a probe seldom reads an entry of another key.
inline std::uint32_t tag_of(std::uint64_t hash, std::uint64_t mask) {
  return static_cast<std::uint32_t>(hash >> 4 & ~mask);
}

template <class Same>
[[gnu::always_inline]] inline MapEntry* find(Slot map, std::uint64_t hash, Same same) {
  const Map* m = as<Map>(map);
  std::span<MapEntry> entries = entries_of(map);
  if (!m->index) {
    for (MapEntry& entry : entries)
      if (entry.hash == hash && same(entry.key)) return &entry;
    return nullptr;
  }
  std::uint64_t mask;
  const std::uint32_t* index = index_of(m, mask);
  for (std::uint64_t at = place_of(hash, mask);; at = (at + 1) & mask) {
    std::uint32_t number = index[at];
    if (number == 0) return nullptr;
    number ^= tag_of(hash, mask);
    if (number > mask) continue;
    MapEntry& entry = entries[number - 1];
    if (entry.hash == hash && same(entry.key)) return &entry;
  }
}

[[gnu::cold]] inline bool has_text(Slot string, std::uint64_t low, std::uint64_t high, std::size_t size) {
  return text_of(string).size() == size && ShortText::of(text_of(string)) == ShortText{low, high, size};
}

[[gnu::always_inline]] inline MapEntry* find_short(Slot map, ShortText key) {
  return find(
      map, key.hash(), [key](Slot other) __attribute__((always_inline)) {
        if (key.size <= ShortText::exact_bytes_max) return true;
        return ShortText::is_one(other) ? ShortText::of(other) == key : has_text(other, key.low, key.high, key.size);
      });
}

// As map_set with a String key, for who fills a map of references that make_map has made with room for all. False:
// nothing was done.
[[gnu::always_inline]] inline bool put_in_small(Slot map, Slot key, Slot value) {
  Map* const m = as<Map>(map);
  if (m->used >= small_map_entries || !ShortText::is_one(key)) return false;
  const std::uint64_t hash = ShortText::is_exact_one(key) ? ShortText::exact_hash(key) : ShortText::of(key).hash();
  if (find(map, hash, [](Slot) { return true; })) return false;
  ++m->live, ++m->used;
  entries_of(map).back() = {hash, key, value};
  return true;
}

}  // namespace m31::vm::probe
