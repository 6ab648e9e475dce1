// The native parts of share/m31/key_tables.m31.
#include <array>
#include <bit>
#include <queue>
#include <utility>

#include "kernel/code/typed/cell_words.h"
#include "kernel/dataflow/keyed/key_batch.h"
#include "kernel/dataflow/keyed/key_table.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/map_probe.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {
namespace {

constexpr std::size_t entry_work_bytes = 256;

KeyTable table_in(vm::NativeCall& call, std::size_t argument) {
  return {call.heap, call.args[argument], call.types[argument]};
}

// args: a table (var), a key.
vm::NativeStatus number_of_key(vm::NativeCall& call) { return done(call, table_in(call, 0).number_of(call.args[1])); }

template <types::TypeKind kind>
std::int64_t fast_number_of_key(vm::Stepper&, Slot& result, Slot table, Slot key, Slot) noexcept {
  const Slot box = kind == types::TypeKind::any ? key : 0;
  const vm::Held x = kind == types::TypeKind::any ? vm::held(key) : vm::Held{types::basic(kind), key};
  const Slot known = x.type->kind == types::TypeKind::string ? KeyTable::find_string(table, x.value, box)
                                                             : KeyTable::recall(table, x, box);
  if (known != 0) result = known - 1;
  return known != 0;
}

vm::FastPath fast_path_of_number(std::span<const types::Type* const> types) {
  using types::TypeKind;
  if (vm::is_boxed(types[1])) return fast_number_of_key<TypeKind::any>;
  if (types[1]->kind == TypeKind::string) return fast_number_of_key<TypeKind::string>;
  return types[1]->kind == TypeKind::int_ ? fast_number_of_key<TypeKind::int_> : nullptr;
}

// args: a table (var), the shape of a key from a typed loop, and its parts. Returns -1 if the key has to be made.
vm::NativeStatus number_of_words(vm::NativeCall& call) {
  PackedKey key;
  if (!key.pack_words(call.args[1], call.args + 2, false)) return done(call, SIZE_MAX);
  return done(call, table_in(call, 0).number_of_words(key).value_or(SIZE_MAX));
}

template <bool has_one_part, bool is_any = false>
[[gnu::flatten]] std::int64_t fast_number_of_words(vm::Stepper&, Slot& result, Slot table, Slot shape,
                                                   Slot parts) noexcept {
  PackedKey key;
  if (!key.pack_words(shape, has_one_part ? &parts : std::bit_cast<const Slot*>(parts), false))
    return result = SIZE_MAX, 1;
  const Slot known = KeyTable::find_or_add_words(table, key, is_any);
  if (known != 0) result = known - 1;
  return known != 0;
}

std::int64_t fast_number_of_word(vm::Stepper& stepper, Slot& result, Slot table, Slot shape, Slot word) noexcept {
  if (shape == std::to_underlying(code::KeyPart::text) || !KeyTable::would_recall(table, word))
    return fast_number_of_words<true, true>(stepper, result, table, shape, word);
  result = KeyTable::recall(table, {types::basic(types::TypeKind::int_), word}, 0) - 1;
  return 1;
}

vm::FastPath fast_path_of_words(std::span<const types::Type* const> types) {
  if (vm::is_boxed(types[0]->args[0])) return fast_number_of_word;
  return types.size() == 3 ? fast_number_of_words<true> : fast_number_of_words<false>;
}

// See KeyBatch. Most keys are new for a partial table.
vm::NativeStatus find_key_batch(vm::NativeCall& call) {
  if (table_in(call, 1).is_partial()) return done(call, 0);
  KeyBatch batch(call);
  table_in(call, 1).find_batch(batch);
  return done(call, 1);
}

// args: a table (var), a list of keys. Returns their numbers.
vm::NativeStatus number_each_key(vm::NativeCall& call) {
  const std::size_t count = vm::list_count(call.args[1]);
  const vm::Root numbers(call.heap, vm::make_list(call.heap, false, count));
  vm::Root reference(call.heap, 0);
  Slot scalar = 0;
  Slot& key = call.types[1]->args[0]->is_ref ? vm::Heap::slot(&reference) : scalar;
  for (std::size_t i = 0; i < count; ++i) {
    vm::note_cancellable_work(entry_work_bytes);
    if (i % KeyTable::keys_ahead == 0) table_in(call, 0).expect(call.args[1], i);
    key = vm::list_at(call.args[1], i);
    const std::size_t number = table_in(call, 0).number_of(key);
    vm::items_of(numbers.get())[numbers.as<vm::List>()->count++] = number;
  }
  return done(call, numbers.get());
}

// args: a table, the table of a part.
vm::NativeStatus numbers_of_keys(vm::NativeCall& call) {
  KeyTable part = table_in(call, 1);
  const std::vector<Slot> numbers = table_in(call, 0).numbers_of(part);
  const Slot list = vm::make_list(call.heap, false, numbers.size());
  std::ranges::copy(numbers, vm::items_of(list));
  vm::as<vm::List>(list)->count = numbers.size();
  return done(call, list);
}

// args: a table (var), the table of a part, the numbers of its keys.
vm::NativeStatus adopt_keys(vm::NativeCall& call) {
  KeyTable part = table_in(call, 1);
  table_in(call, 0).adopt(part, call.args[2]);
  return done(call, 0);
}

// Each place in a large index misses the cache, so those are fetched first. key_at(i) and value_at(i) read roots.
void append_all(vm::Heap& heap, vm::Root& map, const types::Type* map_type, std::size_t total, auto key_at,
                auto value_at) {
  const types::Type *const key_type = map_type->args[0], *const value_type = map_type->args[1];
  std::array<std::uint64_t, 32> hashes{};
  for (std::size_t first = 0; first < total; first += hashes.size()) {
    const std::size_t count = std::min(hashes.size(), total - first);
    vm::note_cancellable_work(count * entry_work_bytes);
    std::uint64_t mask = 0;
    const std::uint32_t* const index =
        map.as<vm::Map>()->index ? vm::probe::index_of(map.as<vm::Map>(), mask) : nullptr;
    for (std::size_t i = 0; i < count; ++i) {
      hashes[i] = vm::hash_value(key_type, key_at(first + i));
      if (index) __builtin_prefetch(index + vm::probe::place_of(hashes[i], mask));
    }
    for (std::size_t i = 0; i < count; ++i) {
      const vm::MapEntry entry{hashes[i], key_at(first + i), value_at(first + i)};
      if (key_type->is_ref) vm::share(entry.key);
      if (value_type->is_ref) vm::share(entry.value);
      vm::map_append(heap, map, entry);
    }
  }
}

// Returns the keys of argument 0. All of them stay alive, so a collection in between would only copy them.
Slot list_of_keys(vm::NativeCall& call) {
  constexpr std::size_t keys_at_once = 1024, bytes_per_word = 32;
  KeyTable table = table_in(call, 0);
  vm::Root keys(call.heap, vm::make_list(call.heap, call.types[0]->args[0]->is_ref, table.count()));
  const std::size_t key_bytes = bytes_per_word * table.next_entry() / std::max<std::size_t>(table.count(), 1);
  for (std::size_t i = 0, entry = 0; i < table.count(); ++i, entry = table.entry_after(entry)) {
    vm::note_cancellable_work(entry_work_bytes);
    if (i % keys_at_once == 0 && table.count() - i > keys_at_once)
      vm::make_room_to_keep(call.heap, keys_at_once * key_bytes, table.count() * key_bytes);
    vm::list_append(call.heap, keys, table.key_at(entry));
  }
  return keys.get();
}

// args: a table.
vm::NativeStatus keys_to_list(vm::NativeCall& call) { return done(call, list_of_keys(call)); }

// args: a table, a list with a value for each key.
vm::NativeStatus keys_to_map(vm::NativeCall& call) {
  const auto& parts = call.result_type->args;
  vm::Root map(call.heap, vm::make_map(call.heap, parts[0]->is_ref, parts[1]->is_ref, table_in(call, 0).count()));
  const vm::Root keys(call.heap, list_of_keys(call));
  append_all(
      call.heap, map, call.result_type, vm::list_count(keys.get()),
      [&](std::size_t i) { return vm::list_at(keys.get(), i); },
      [&](std::size_t i) { return vm::list_at(call.args[1], i); });
  return done(call, map.get());
}

// args: an example, the number of entries.
vm::NativeStatus map_with_room(vm::NativeCall& call) {
  const auto& parts = call.result_type->args;
  return done(call, vm::make_map(call.heap, parts[0]->is_ref, parts[1]->is_ref, call.args[1]));
}

// args: a Map (var), pairs with new keys.
vm::NativeStatus append_entries(vm::NativeCall& call) {
  vm::Root map(call.heap, call.args[0] = vm::own(call.heap, call.args[0]));
  const auto part = [&](std::uint32_t field) {
    return [&call, field](std::size_t at) { return vm::field_slot(vm::list_at(call.args[1], at), field); };
  };
  append_all(call.heap, map, call.types[0], vm::list_count(call.args[1]), part(0), part(1));
  return done(call, 0);
}

// args: pairs of a key and an Int, n. Returns those that fewer than n earlier pairs precede in the order of `top`.
vm::NativeStatus likely_best_pairs(vm::NativeCall& call) {
  const auto precedes = [key_type = call.types[0]->args[0]->args[0]](Slot a, Slot b) {
    const auto x = static_cast<std::int64_t>(vm::field_slot(a, 1)), y = static_cast<std::int64_t>(vm::field_slot(b, 1));
    return x != y ? x > y : vm::compare(key_type, vm::field_slot(a, 0), vm::field_slot(b, 0)) < 0;
  };
  const std::size_t count = vm::list_count(call.args[0]), wanted = std::max<Slot>(call.args[1], 1);
  const Slot likely = vm::make_list(call.heap, true, count);
  std::priority_queue<Slot, std::vector<Slot>, decltype(precedes)> best(precedes);
  for (const Slot pair : std::span(vm::items_of(call.args[0]), count)) {
    vm::note_cancellable_work(entry_work_bytes);
    if (best.size() == wanted && precedes(best.top(), pair)) continue;
    best.push(pair);
    if (best.size() > wanted) best.pop();
    vm::share(vm::items_of(likely)[vm::as<vm::List>(likely)->count++] = pair);
  }
  return done(call, likely);
}

constexpr vm::NativeEntry keys_entries[] = {{"keys.likelyBest", likely_best_pairs},
                                            {"keys.numberEach", number_each_key, 0, 1},
                                            {"keys.numberOfWords", number_of_words, 0, 1, fast_path_of_words},
                                            {"keys.findBatch", find_key_batch, 0, 1},
                                            {"keys.mapWithRoom", map_with_room},
                                            {"keys.appendEntries", append_entries, 0, 1},
                                            {"keys.toList", keys_to_list},
                                            {"keys.numberOf", number_of_key, 0b10, 1, fast_path_of_number},
                                            {"keys.numbersOf", numbers_of_keys},
                                            {"keys.adopt", adopt_keys, 0, 1},
                                            {"keys.toMap", keys_to_map}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable keys_natives;
const NativeTable keys_natives = dataflow::keys_entries;
}  // namespace m31::vm
