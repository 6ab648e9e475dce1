// The native parts of the ends of flows (share/m31/flow_ends.m31 and sums.m31), which merge what mappers have found.
#include <ranges>
#include <vector>

#include "kernel/dataflow/sorting/radix_order.h"
#include "kernel/dataflow/splits/parcels.h"
#include "kernel/dataflow/sums/running_sum.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/map_probe.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"
#include "kernel/words/streams/native_state.h"

namespace m31::dataflow {
namespace {

// Finding a key in a large Map takes as long as looking at so many bytes.
constexpr std::size_t merged_key_bytes = 512;

// The keys of a part are known in advance, so the memory that finding them will touch is fetched meanwhile. Each step
// needs what the one before has fetched: the place in the index, the entry, its key, and what a boxed key holds.
// It must be inlined, because GCC removes calls of a function that does nothing but prefetch.
[[gnu::always_inline]] inline void fetch_ahead(Slot map, Slot part, std::size_t at) {
  constexpr std::size_t distance = 4;
  const std::span<const vm::MapEntry> coming = vm::entries_of(part), entries = vm::entries_of(map);
  if (!vm::as<vm::Map>(map)->index || at + 4 * distance >= coming.size()) return;
  std::uint64_t mask = 0;
  const std::uint32_t* const index = vm::probe::index_of(vm::as<vm::Map>(map), mask);
  const auto place_of = [&](std::size_t ahead) { return index + vm::probe::place_of(coming[at + ahead].hash, mask); };
  const auto entry_of = [&](std::size_t ahead) -> const vm::MapEntry* {
    const std::uint32_t tag = vm::probe::tag_of(coming[at + ahead].hash, mask);
    for (const std::uint32_t* place = place_of(ahead); place <= index + mask && *place != 0; ++place)
      if ((*place ^ tag) <= mask) return &entries[(*place ^ tag) - 1];
    return nullptr;
  };
  __builtin_prefetch(place_of(4 * distance));
  __builtin_prefetch(entry_of(3 * distance));
  if (!(vm::object(map)->header & vm::flag_ref_keys)) return;
  if (const vm::MapEntry* const entry = entry_of(2 * distance)) __builtin_prefetch(vm::object(entry->key));
  const vm::MapEntry* const entry = entry_of(distance);
  if (entry && entry->key && vm::object(entry->key)->kind() == vm::ObjectKind::box)
    __builtin_prefetch(vm::object(vm::as<vm::Box>(entry->key)->value));
}

// Reading a Map also finds a cell in another form, such as a date by its text. Assigning to a Map does not.
enum class Lookup : std::uint8_t { as_reading, as_assigning };

// Returns the entry of argument 0 that has the key of entry `at` of a part, or null.
vm::MapEntry* find_key_of(NativeCall& call, Slot part, std::size_t at, Lookup lookup) {
  vm::note_cancellable_work(merged_key_bytes);
  fetch_ahead(call.args[0], part, at);
  const types::Type* const key_type = call.types[0]->args[0];
  const vm::MapEntry& entry = vm::entries_of(part)[at];
  if (lookup == Lookup::as_reading && key_type->kind == types::TypeKind::any)
    return vm::map_find(call.args[0], key_type, entry.key);
  return vm::map_find_hashed(call.args[0], key_type, entry.hash, entry.key);
}

// Adds an entry to argument 0, which is owned and lacks its key. May collect.
void append(NativeCall& call, vm::MapEntry entry) {
  if (call.types[0]->args[0]->is_ref) vm::share(entry.key);
  vm::Root map(call.heap, call.args[0]);
  vm::map_append(call.heap, map, entry);
}

// args: a Map (var), the Map of a part, from which nothing was removed. `join` updates the value of a known key.
template <class Join>
NativeStatus merge_maps(NativeCall& call, Lookup lookup, Join join) {
  call.args[0] = vm::own(call.heap, call.args[0]);
  for (std::size_t i = 0; i < vm::entries_of(call.args[1]).size(); ++i) {
    const vm::MapEntry entry = vm::entries_of(call.args[1])[i];
    if (call.types[0]->args[1]->is_ref) vm::share(entry.value);
    if (vm::MapEntry* const known = find_key_of(call, call.args[1], i, lookup))
      join(known->value, entry.value);
    else
      append(call, entry);
  }
  return done(call, 0);
}

NativeStatus merge_counts(NativeCall& call) {
  return merge_maps(call, Lookup::as_reading, [](Slot& count, Slot more) { count += more; });
}

NativeStatus merge_latest(NativeCall& call) {
  return merge_maps(call, Lookup::as_assigning, [](Slot& value, Slot later) { value = later; });
}

// args: counts (var), a key.
NativeStatus count_one(NativeCall& call) {
  if (vm::object(call.args[0])->shared()) call.args[0] = vm::own(call.heap, call.args[0]);
  const types::Type* const key_type = call.types[0]->args[0];
  if (vm::MapEntry* const entry = vm::map_find(call.args[0], key_type, call.args[1]))
    ++entry->value;
  else
    append(call, {vm::hash_value(key_type, call.args[1]), call.args[1], 1});
  return done(call, 0);
}

// args: counts (var). Puts many keys in order in place, if a radix sort can. Returns whether it did.
NativeStatus sort_counts(NativeCall& call) {
  const types::Type* const key_type = call.types[0]->args[0];
  call.args[0] = vm::own(call.heap, call.args[0]);
  const std::span<vm::MapEntry> entries = vm::entries_of(call.args[0]);
  const auto order =
      radix_order(key_type, entries | std::views::transform(&vm::MapEntry::key) | std::ranges::to<std::vector>());
  if (!order) return done(call, 0);
  const std::vector<vm::MapEntry> before(entries.begin(), entries.end());
  for (std::size_t i = 0; i < entries.size(); ++i) entries[i] = before[(*order)[i]];
  vm::fill_map_index(vm::as<vm::Map>(call.args[0]));
  return done(call, 1);
}

// args: a sum (var), another one. Returns false and changes nothing if they cannot be merged.
NativeStatus merge_sum(NativeCall& call) {
  if (!vm::as<RunningSum>(call.args[0])->can_merge(*vm::as<RunningSum>(call.args[1]))) return done(call, 0);
  call.args[0] = vm::own(call.heap, call.args[0]);
  RunningSum::merge(call.heap, call.args[0], call.args[1]);
  return done(call, 1);
}

// args: a sum for each key (var), those of a part, which must not be used afterwards, and the numbers of its keys.
// Returns false and changes nothing if they cannot be merged.
NativeStatus merge_sums(NativeCall& call) {
  const std::vector<Slot> places(vm::items_of(call.args[2]), vm::items_of(call.args[2]) + vm::list_count(call.args[2]));
  const std::size_t known_count = vm::list_count(call.args[0]);
  const auto part_sum = [&](std::size_t i) { return vm::list_at(call.args[1], i); };
  const auto known_sum = [&](std::size_t i) {
    constexpr std::size_t distance = 8;
    const Slot* const sums = vm::items_of(call.args[0]);
    const auto is_known = [&](std::size_t at) { return at < places.size() && places[at] < known_count; };
    if (is_known(i + 2 * distance)) __builtin_prefetch(sums + places[i + 2 * distance]);
    if (is_known(i + distance)) {
      __builtin_prefetch(vm::object(sums[places[i + distance]]));
      __builtin_prefetch(&vm::as<RunningSum>(sums[places[i + distance]])->wide);
    }
    return is_known(i) ? sums[places[i]] : 0;
  };
  for (std::size_t i = 0; i < places.size(); ++i)
    if (const Slot sum = known_sum(i); sum && !vm::as<RunningSum>(sum)->can_merge(*vm::as<RunningSum>(part_sum(i))))
      return done(call, 0);
  call.args[0] = vm::own(call.heap, call.args[0]);
  vm::Root sums(call.heap, call.args[0]);
  for (std::size_t i = 0; i < places.size(); ++i) {
    vm::note_cancellable_work(merged_key_bytes);
    if (const Slot known = known_sum(i)) {
      const Slot sum = vm::own(call.heap, known);
      vm::items_of(sums.get())[places[i]] = sum;
      RunningSum::merge(call.heap, sum, part_sum(i));
      continue;
    }
    vm::list_append(call.heap, sums, part_sum(i));
  }
  return done(call, 1);
}

// args: an Any. Values with the same result other than 0 have a total order among themselves and beside missing ones.
NativeStatus order_kind(NativeCall& call) {
  const Slot x = call.args[0];
  if (vm::is_missing_number(x)) return done(call, 0);
  constexpr Slot numeral_kind = 256;  // No TypeKind is so large.
  if (vm::is_numeral(x)) return done(call, numeral_kind);
  const types::Type* const type = vm::held(x).type;
  if (!type->is_ref || type->kind == types::TypeKind::string)
    return done(call,
                1 + std::to_underlying(type->kind == types::TypeKind::float_ ? types::TypeKind::int_ : type->kind));
  // The owner compares this with the results of agents, whose types have other ids.
  static thread_local std::pair<const types::Type*, Slot> last;
  if (last.first != type) last = {type, checksum_of_parcel(types::encode_type(type)) >> 1};
  return done(call, last.second);
}

NativeStatus are_same_key(NativeCall& call) {
  return done(call, vm::is_same_key(call.types[0], call.args[0], call.args[1]));
}

constexpr vm::NativeEntry merge_entries[] = {{"keys.areSame", are_same_key},     {"counts.add", count_one, 0, 1},
                                             {"map.merge", merge_latest, 0, 1},  {"counts.merge", merge_counts, 0, 1},
                                             {"counts.sort", sort_counts, 0, 1}, {"sum.merge", merge_sum, 0, 1},
                                             {"sum.mergeAll", merge_sums, 0, 1}, {"any.orderKind", order_kind}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable merge_natives;
const NativeTable merge_natives = dataflow::merge_entries;
}  // namespace m31::vm
