#include "kernel/vm/map_ops.h"

#include <algorithm>

#include "kernel/vm/cell_box.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/map_probe.h"
#include "kernel/vm/short_text.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::vm {
namespace {

std::uint64_t capacity_of(const Map* map) { return map->entries ? as<Raw>(map->entries)->high() / 3 : 0; }

bool is_short_key(const types::Type* key_type, Slot key) { return key_type->kind == types::TypeKind::string && ShortText::is_one(key); }

// The Int 1 equals both of the labels 1 and 1.0, which are different keys. It has to find the earlier one each time.
bool is_first_with_its_hash(Slot map, const MapEntry& entry) {
  return probe::find(map, entry.hash, [](Slot) { return true; }) == &entry;
}

// The entry that was found last, if its key is this one: `m[k] += 1` and its like look for the same key two or three times, and comparing is
// cheaper than hashing. Its number stands in the header's upper half, and is never trusted.
MapEntry* found_before(Slot map, const types::Type* key_type, Slot key) {
  const Map* m = as<Map>(map);
  if (m->high() >= m->used) return nullptr;
  MapEntry& entry = entries_of(map)[m->high()];
  if (!entry.hash) return nullptr;
  if (key_type->kind != types::TypeKind::string)
    return is_same_key(key_type, entry.key, key) && is_first_with_its_hash(map, entry) ? &entry : nullptr;
  // Texts of a kind tend to differ at their ends.
  std::string_view known = text_of(entry.key), text = text_of(key);
  if (known.size() != text.size() || (!text.empty() && known.back() != text.back())) return nullptr;
  note_work(text.size());
  return known == text ? &entry : nullptr;
}
MapEntry* found(Slot map, MapEntry* entry) {
  if (!entry) return nullptr;
  Map* const m = as<Map>(map);
  if (!(m->header & flag_static)) m->header = static_cast<std::uint32_t>(m->header) | static_cast<std::uint64_t>(entry - entries_of(map).data()) << 32;
  return entry;
}

void enter(Map* map, std::uint64_t hash, std::uint64_t number) {
  std::uint64_t mask;
  std::uint32_t* index = probe::index_of(map, mask);
  std::uint64_t at = probe::place_of(hash, mask);
  while (index[at]) at = (at + 1) & mask;
  index[at] = static_cast<std::uint32_t>(number + 1) | probe::tag_of(hash, mask);
}

// Entries moved to a new Raw without the removed ones, index made anew.
void rebuild(Heap& heap, Root& map, std::uint64_t capacity) {
  Root entries(heap, make_raw(heap, capacity * 3));
  Slot index = 0;
  if (std::size_t words = map_index_words(capacity)) index = make_raw(heap, words);
  Map* m = map.as<Map>();
  auto* to = reinterpret_cast<MapEntry*>(entries.as<Raw>()->words);
  std::uint64_t used = 0;
  note_work(capacity * 2 * sizeof(MapEntry));
  for (const MapEntry& entry : entries_of(map.get()))
    if (entry.hash) to[used++] = entry;
  m->entries = entries.get();
  m->index = index;
  m->used = used;
  if (index) fill_map_index(m);
}

void append_entry(Heap& heap, Root& map, std::uint64_t hash, Root& key, Root& value, Slot scalar_key, Slot scalar_value) {
  Map* m = map.as<Map>();
  std::uint64_t capacity = capacity_of(m);
  if (m->used == capacity || (!m->index && m->used == small_map_entries)) {   // make_map makes no index
    std::uint64_t grown = std::max<std::uint64_t>(4, m->live * 4 > capacity * 3 ? capacity * 2 : capacity);
    ENSURE(grown < UINT32_MAX / 4, grown);
    rebuild(heap, map, grown);
    m = map.as<Map>();
  }
  auto* entries = reinterpret_cast<MapEntry*>(as<Raw>(m->entries)->words);
  entries[m->used] = {hash, m->header & flag_ref_keys ? key.get() : scalar_key,
                      m->header & flag_ref_values ? value.get() : scalar_value};
  if (m->header & flag_ref_keys && key.get() && object(key.get())->kind() == ObjectKind::box && has_text_form(held(key.get()).type))
    m->header |= flag_text_form_keys;
  if (m->index) enter(m, hash, m->used);
  ++m->used;
  ++m->live;
}

}  // namespace

std::size_t map_index_words(std::uint64_t entry_count) {
  if (entry_count <= small_map_entries) return 0;
  std::uint64_t places = 16;
  // A second probe is a mispredicted branch: while the index fits the cache, it is kept emptier.
  while (places < 2 * entry_count || (entry_count > 32 && places < 4 * entry_count && places < 1 << 16)) places *= 2;
  return places / 2;
}

void fill_map_index(Map* map) {
  Raw* index = as<Raw>(map->index);
  std::memset(index->words, 0, 8 * std::size_t{index->high()});
  std::span<MapEntry> entries = entries_of(slot_of(map));
  constexpr std::size_t ahead = 16;
  std::uint64_t mask = 0;
  const std::uint32_t* const places = probe::index_of(map, mask);
  for (std::uint64_t i = 0; i < entries.size(); ++i) {
    if (i + ahead < entries.size()) __builtin_prefetch(places + probe::place_of(entries[i + ahead].hash, mask));
    enter(map, entries[i].hash, i);
  }
}

MapEntry* map_find_text(Slot map, std::string_view key) {
  if (ShortText::fits(key.size())) return probe::find_short(map, ShortText::of(key));
  return probe::find(map, hash_text(key), [&](Slot other) { return text_of(other) == key; });
}

MapEntry* map_find_hashed(Slot map, const types::Type* key_type, std::uint64_t hash, Slot key) {
  switch (key_kind(key_type)) {
    case KeyKind::text: {
      std::string_view text = text_of(key);
      note_work(text.size());
      return probe::find(map, hash, [&](Slot other) { return other == key || text_of(other) == text; });
    }
    case KeyKind::scalar:
      if (key_type->kind == types::TypeKind::float_) break;
      return probe::find(map, hash, [&](Slot other) { return other == key; });
    case KeyKind::structural: break;
  }
  return probe::find(map, hash, [&](Slot other) { return is_same_key(key_type, other, key); });
}

MapEntry* map_find_across(Slot map, const types::Type* key_type, std::uint64_t hash, const types::Type* type, Slot key) {
  return probe::find(map, hash, [&](Slot other) { return is_same_key(key_type, other, type, key); });
}

// Most keys of rows are strings that start with a letter. Those are hashed as plain strings, and mostly found as such.
static MapEntry* find_word(Slot map, const Box& key) {
  if (key.type_id != types::basic(types::TypeKind::string)->id) return nullptr;
  const std::string_view text = text_of(key.value);
  if (!has_own_hash(text) || !ShortText::fits(text.size())) return nullptr;
  const ShortText word = ShortText::of(text);
  return probe::find(map, word.hash(), [&](Slot other) {
    if (!other || as<Box>(other)->type_id != key.type_id) return false;
    const Slot string = as<Box>(other)->value;
    return ShortText::is_one(string) && ShortText::of(string) == word;
  });
}

static bool is_plain_whole(Slot boxed) {
  return boxed && as<Box>(boxed)->type_id == types::basic(types::TypeKind::int_)->id && cell_format(boxed) <= data::plain_cell;
}

// Such an Int only equals keys with its own hash, and has no other form.
static MapEntry* find_whole(Slot map, const types::Type* any, Slot key) {
  const Slot whole = as<Box>(key)->value;
  return probe::find(map, hash_scalar(whole), [&](Slot other) { return is_plain_whole(other) ? as<Box>(other)->value == whole : is_same_key(any, other, key); });
}

[[gnu::noinline]] static MapEntry* find_other(Slot map, const types::Type* key_type, Slot key) {
  if (key_type->kind == types::TypeKind::int_) return probe::find(map, hash_scalar(key), [&](Slot other) { return other == key; });
  if (as<Map>(map)->live == 0) return nullptr;
  if (key_type->kind == types::TypeKind::any && is_plain_whole(key)) return find_whole(map, key_type, key);
  if (key_type->kind == types::TypeKind::any && key)
    if (MapEntry* const entry = find_word(map, *as<Box>(key))) return entry;
  if (key_kind(key_type) == KeyKind::scalar) return map_find_hashed(map, key_type, hash_value(key_type, key), key);
  if (MapEntry* entry = found_before(map, key_type, key)) return entry;
  MapEntry* const entry = map_find_hashed(map, key_type, hash_value(key_type, key), key);
  return found(map, entry || key_type->kind != types::TypeKind::any || !key ? entry : find_in_other_form(map, key));
}

MapEntry* map_find(Slot map, const types::Type* key_type, Slot key) {
  if (is_short_key(key_type, key)) return found(map, probe::find_short(map, ShortText::of(key)));
  return find_other(map, key_type, key);
}

MapEntry* map_find_again(Slot map, const types::Type* key_type, Slot key) {
  const Map* const m = as<Map>(map);
  if (m->high() >= m->used || !is_short_key(key_type, key)) return nullptr;
  MapEntry& entry = entries_of(map)[m->high()];
  const ShortText text = ShortText::of(key);
  if (text.size <= ShortText::exact_bytes_max) return entry.hash == text.hash() ? &entry : nullptr;
  return entry.hash && ShortText::is_one(entry.key) && ShortText::of(entry.key) == text ? &entry : nullptr;
}

void map_set(Heap& heap, Root& map, const types::Type* key_type, Slot key, Slot value) {
  if (key_type->kind == types::TypeKind::any && is_plain_whole(key)) {
    if (MapEntry* const entry = find_whole(map.get(), key_type, key)) entry->value = value;
    else map_append(heap, map, {hash_scalar(as<Box>(key)->value), key, value});
    return;
  }
  const bool is_short = is_short_key(key_type, key);
  MapEntry* entry = is_short || !key_type->is_ref ? nullptr : found_before(map.get(), key_type, key);
  const std::uint64_t hash = is_short ? ShortText::of(key).hash() : entry ? 0 : hash_value(key_type, key);
  if (!entry) entry = is_short ? probe::find_short(map.get(), ShortText::of(key)) : map_find_hashed(map.get(), key_type, hash, key);
  if (entry) {
    entry->value = value;
    return;
  }
  map_append(heap, map, {hash, key, value});
}

void map_append(Heap& heap, Root& map, MapEntry entry) {
  std::uint64_t header = map.as<Map>()->header;
  Root keep_key(heap, header & flag_ref_keys ? entry.key : 0), keep_value(heap, header & flag_ref_values ? entry.value : 0);
  append_entry(heap, map, entry.hash, keep_key, keep_value, entry.key, entry.value);
}

void map_put_text(Heap& heap, Root& map, std::string_view key, Slot value) {
  std::uint64_t hash = hash_text(key);
  if (MapEntry* entry = probe::find(map.get(), hash, [&](Slot other) { return text_of(other) == key; })) {
    entry->value = value;
    return;
  }
  Root keep_value(heap, map.as<Map>()->header & flag_ref_values ? value : 0);
  Root keep_key(heap, make_string(heap, key));
  append_entry(heap, map, hash, keep_key, keep_value, 0, value);
}

bool map_remove(Slot map, const types::Type* key_type, Slot key) {
  MapEntry* entry = map_find(map, key_type, key);
  if (!entry) return false;
  *entry = {0, 0, 0};
  if (--as<Map>(map)->live == 0 && !as<Map>(map)->index) as<Map>(map)->used = 0;
  return true;
}

}  // namespace m31::vm
