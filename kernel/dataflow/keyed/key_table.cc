#include "kernel/dataflow/keyed/key_table.h"

#include <algorithm>
#include <bit>

#include "kernel/dataflow/keyed/key_batch.h"
#include "kernel/dataflow/keyed/word_lists.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {
namespace {

constexpr std::size_t entry_head_words = 2, key_slots_min = 16;
constexpr std::size_t recalled_ints_min = 4096, recalled_ints_per_key = 8;
// A small table has room to spare, because a new key is then found missing at the first try.
constexpr std::size_t sparse_keys_max = 16'384;
constexpr Slot lower_half = 0xffff'ffff;
// A list has fewer than 2^32 items, and the list of entries doubles when it grows.
constexpr std::size_t entry_words_max = std::size_t{1} << 30;
// Finding a key in a large table takes as long as looking at so many bytes.
constexpr std::size_t found_key_bytes = 256;

std::span<const Slot> key_words_of(const Slot* entry) { return {entry + entry_head_words, entry[1] & lower_half}; }
std::size_t first_slot_of(std::uint64_t hash, std::size_t slot_count) {
  return hash >> std::countl_zero(slot_count - 1);
}

std::size_t slots_wanted_for(std::size_t key_count) {
  return key_count + (key_count < sparse_keys_max ? 2 * key_count : key_count / 2) + 1;
}

void enter_slot(std::span<Slot> slots, Slot slot) {
  std::size_t at = first_slot_of(slot, slots.size());
  while (slots[at] != 0) at = (at + 1) & (slots.size() - 1);
  slots[at] = slot;
}

// Keys have a few words, so a loop is quicker than a call of memcmp.
bool have_same_words(std::span<const Slot> a, std::span<const Slot> b) {
  if (a.size() != b.size() || a.empty()) return false;
  Slot difference = 0;
  for (std::size_t i = 0; i < a.size(); ++i) difference |= a[i] ^ b[i];
  return difference == 0;
}

// The number 3.10 equals both the number 3.1 and the label 3.10, but those two differ.
bool has_label_for_number(const types::Type* type, Slot a, Slot b) {
  const auto is_label = [](Slot x) {
    return vm::cell_format(x) == data::label_cell || vm::held(x).type->kind == types::TypeKind::string;
  };
  if (vm::is_boxed(type)) return is_label(a) != is_label(b) && !(vm::is_null(a) && vm::is_null(b));
  if (type->kind != types::TypeKind::tuple && type->kind != types::TypeKind::record) return false;
  for (std::uint32_t i = 0; i < type->args.size(); ++i)
    if (has_label_for_number(type->args[i], vm::field_slot(a, i), vm::field_slot(b, i))) return true;
  return false;
}

bool is_hashed_as_text(Slot box, std::string_view text) {
  return !box || ((vm::object(box)->header & vm::flag_wide) == 0 && vm::has_own_hash(text));
}

// The entries may move whenever something is allocated, so a key is copied before that.
class CopiedWords {
 public:
  explicit CopiedWords(std::span<const Slot> words) : size_(words.size()) { std::ranges::copy(words, words_.begin()); }
  std::span<const Slot> words() const { return {words_.data(), size_}; }

 private:
  std::array<Slot, packed_words_max> words_;
  std::size_t size_;
};

}  // namespace

std::size_t KeyTable::entry_after(std::size_t entry) const {
  return entry + entry_head_words + std::max<std::size_t>(key_words_of(entry_at(entry)).size(), 1);
}

std::span<const Slot> KeyTable::words_at(std::size_t entry) const { return key_words_of(entry_at(entry)); }

Slot KeyTable::key_at(std::size_t entry) {
  const CopiedWords key(key_words_of(entry_at(entry)));
  if (!key.words().empty()) return ValueUnpacker(heap_, key.words().data()).next(key_type_);
  const Slot unpacked = vm::list_at(fields().unpacked, entry_at(entry)[entry_head_words]);
  if (key_type_->is_ref) vm::share(unpacked);
  return unpacked;
}

Slot KeyTable::second_at(std::size_t entry) {
  const CopiedWords pair(key_words_of(entry_at(entry)));
  if (pair.words().empty()) return vm::field_slot(key_at(entry), 1);
  ValueUnpacker unpacker(heap_, pair.words().data());
  unpacker.skip_cell();
  return unpacker.next(key_type_->args[1]);
}

template <class MakeKey>
[[gnu::always_inline]] inline std::optional<std::size_t> KeyTable::find(std::uint64_t hash, std::span<const Slot> words,
                                                                        MakeKey make_key) {
  const std::size_t slot_count = vm::list_count(fields().slots);
  if (slot_count == 0) return std::nullopt;
  for (std::size_t at = first_slot_of(hash, slot_count);; at = (at + 1) & (slot_count - 1)) {
    const Slot slot = vm::list_at(fields().slots, at);
    if (slot == 0) return std::nullopt;
    if ((slot ^ hash) > lower_half) continue;
    const std::size_t offset = (slot & lower_half) - 1;
    const Slot* const entry = entry_at(offset);
    if (entry[0] != hash) continue;
    const std::size_t number = entry[1] >> 32;
    if (have_same_words(key_words_of(entry), words)) [[likely]]
      return number;
    const Slot known = key_at(offset);
    const vm::Root kept(heap_, key_type_->is_ref ? known : 0);
    const Slot key = make_key();
    if (!vm::is_same_key(key_type_, key_type_->is_ref ? kept.get() : known, key)) continue;
    is_match_loose_ = fields().is_partial && has_label_for_number(key_type_, kept.get(), key);
    return number;
  }
}

template <class MakeKey>
std::optional<std::size_t> KeyTable::find_in_other_form(MakeKey make_key) {
  const Slot key = make_key();
  if (!key) return std::nullopt;
  for (const std::uint64_t hash : vm::hashes_in_other_form(key))
    if (const auto number = hash ? find(hash, {}, make_key) : std::nullopt) return number;
  return std::nullopt;
}

void KeyTable::make_room(std::size_t key_count) {
  const std::size_t before = vm::list_count(fields().slots);
  const std::size_t wanted = slots_wanted_for(key_count);
  if (wanted <= before) return;
  const std::size_t slot_count =
      std::bit_ceil(std::max({key_slots_min, wanted, before < sparse_keys_max ? 4 * before : 0}));
  vm::note_work(slot_count * sizeof(Slot));
  const Slot grown = vm::make_list(heap_, false, slot_count);
  vm::as<vm::List>(grown)->count = slot_count;
  // Starting at a free slot keeps keys with the same hash in their order, which decides which of them is found.
  const Slot* const old = vm::items_of(fields().slots);
  const auto start = static_cast<std::size_t>(std::find(old, old + before, 0) - old);
  for (std::size_t i = 0; i < before; ++i)
    if (const Slot slot = old[(start + i) & (before - 1)]) enter_slot({vm::items_of(grown), slot_count}, slot);
  fields().slots = grown;
}

template <class MakeKey>
void KeyTable::add(std::uint64_t hash, std::span<const Slot> words, MakeKey make_key) {
  own_with_fields(heap_, table_, 1, 4);
  if (!is_listing()) make_room(count() + 1);
  const std::size_t offset = vm::list_count(fields().entries), index = vm::list_count(fields().unpacked);
  if (offset > entry_words_max) throw vm::LimitPassed("the distinct keys take more than 8 GiB");
  if (words.empty()) {
    const Slot key = make_key();
    if (key_type_->is_ref) vm::share(key);
    vm::Root unpacked(heap_, fields().unpacked);
    vm::list_append(heap_, unpacked, key);
  }
  lengthen(heap_, fields().entries, offset + entry_head_words + std::max<std::size_t>(words.size(), 1));
  Slot* const entry = vm::items_of(fields().entries) + offset;
  entry[0] = hash;
  entry[1] = fields().count++ << 32 | words.size();
  entry[entry_head_words] = index;
  std::ranges::copy(words, entry + entry_head_words);
  if (is_listing()) return;
  enter_slot({vm::items_of(fields().slots), vm::list_count(fields().slots)}, (hash & ~lower_half) | (offset + 1));
}

void KeyTable::note_form(const Slot& key) {
  const types::Type* const type = vm::held(key).type;
  const bool is_string = type->kind == types::TypeKind::string;
  if (is_string ? fields().has_strings || vm::is_missing_cell(key)
                : fields().has_text_forms || !vm::has_text_form(type))
    return;
  note_facts(is_string, !is_string, false);
}

void KeyTable::note_facts(bool has_strings, bool has_text_forms, bool needs_order) {
  own_with_fields(heap_, table_, 1, 5);
  fields().has_strings |= has_strings ? 1 : 0;
  fields().has_text_forms |= has_text_forms ? 1 : 0;
  fields().needs_order |= needs_order ? 1 : fields().has_strings & fields().has_text_forms;
  if (is_listing()) vm::as<vm::List>(fields().slots)->count = vm::as<vm::List>(fields().by_int)->count = 0;
}

inline std::size_t KeyTable::look_up(const Slot& key) {
  PackedKey packed;
  packed.pack(key_type_, key);
  const auto make_key = [&] { return key; };
  if (const auto number = find(packed.hash(), packed.words(), make_key); number && !is_match_loose_) [[likely]]
    return *number;
  if (std::exchange(is_match_loose_, false)) note_facts(false, false, true);
  if (key_type_->kind == types::TypeKind::any) note_form(key);
  const bool mixes_forms = fields().has_strings && fields().has_text_forms;
  if (const auto number = mixes_forms ? find_in_other_form(make_key) : std::nullopt) return *number;
  add(packed.hash(), packed.words(), make_key);
  return count() - 1;
}

bool KeyTable::would_recall(Slot table, Slot whole) {
  return whole < recalled_ints_min + recalled_ints_per_key * vm::as<Fields>(table)->count;
}

std::size_t KeyTable::number_of(const Slot& key) {
  const bool is_boxed = vm::is_boxed(key_type_);
  const vm::Held x = is_boxed ? vm::held(key) : vm::Held{key_type_, key};
  if (!is_plain_int(x, is_boxed ? key : 0) || !would_recall(table_, x.value) || is_listing()) return look_up(key);
  if (const Slot known = recall(table_, x, 0)) return known - 1;
  const std::size_t number = look_up(key);
  if (is_listing()) return number;
  own_with_fields(heap_, table_, 4, 5);
  if (x.value >= vm::list_count(fields().by_int)) lengthen(heap_, fields().by_int, x.value + 1);
  vm::items_of(fields().by_int)[x.value] = number + 1;
  return number;
}

[[gnu::always_inline]] inline Slot KeyTable::find_text(const Fields& fields, vm::ShortText text, Slot box) {
  const std::size_t slot_count = vm::list_count(fields.slots);
  if (slot_count == 0) return 0;
  const std::uint64_t hash = text.hash();
  for (std::size_t at = first_slot_of(hash, slot_count);; at = (at + 1) & (slot_count - 1)) {
    const Slot slot = vm::list_at(fields.slots, at);
    if (slot == 0) return 0;
    if ((slot ^ hash) > lower_half) continue;
    const Slot* const entry = vm::items_of(fields.entries) + (slot & lower_half) - 1;
    return is_packed_string(key_words_of(entry), text, vm::cell_format(box)) ? (entry[1] >> 32) + 1 : 0;
  }
}

Slot KeyTable::find_string(Slot table, Slot string, Slot box) {
  if (!vm::ShortText::is_one(string) || !is_hashed_as_text(box, vm::text_of(string))) return 0;
  return find_text(*vm::as<Fields>(table), vm::ShortText::of(string), box);
}

[[gnu::always_inline]] inline const Slot* KeyTable::first_entry_with(const Fields& fields, std::uint64_t hash) {
  const std::size_t slot_count = vm::list_count(fields.slots);
  if (slot_count == 0) return nullptr;
  for (std::size_t at = first_slot_of(hash, slot_count);; at = (at + 1) & (slot_count - 1)) {
    const Slot slot = vm::list_at(fields.slots, at);
    if (slot == 0) return nullptr;
    const Slot* const entry = vm::items_of(fields.entries) + (slot & lower_half) - 1;
    if ((slot ^ hash) <= lower_half && entry[0] == hash) return entry;
  }
}

Slot KeyTable::find_words(Slot table, const PackedKey& key) {
  const Slot* const entry = first_entry_with(*vm::as<Fields>(table), key.hash());
  return entry && have_same_words(key_words_of(entry), key.words()) ? (entry[1] >> 32) + 1 : 0;
}

// The first string and the first Bool leave notes in the table. So does the first date, but dates are not packed.
inline bool KeyTable::needs_notes(const Fields& fields, bool is_any, const PackedKey& key) {
  const PackedTag tag = tag_in_first_word(key.words().front());
  return fields.needs_order || (is_any && ((tag == PackedTag::string && !fields.has_strings) ||
                                           (tag == PackedTag::boolean && !fields.has_text_forms)));
}

Slot KeyTable::find_or_add_words(Slot table, const PackedKey& key, bool is_any) {
  Fields& fields = *vm::as<Fields>(table);
  if (const Slot* const entry = first_entry_with(fields, key.hash()))
    return have_same_words(key_words_of(entry), key.words()) ? (entry[1] >> 32) + 1 : 0;
  auto* const entries = vm::as<vm::List>(fields.entries);
  const std::size_t offset = entries->count, size = entry_head_words + key.words().size();
  if (fields.shared() || entries->shared() || vm::object(fields.slots)->shared() || entries->room() < size ||
      offset > entry_words_max || slots_wanted_for(fields.count + 1) > vm::list_count(fields.slots) ||
      needs_notes(fields, is_any, key))
    return 0;
  Slot* to = entries->slots() + offset;
  *to++ = key.hash();
  *to++ = fields.count << 32 | key.words().size();
  for (const Slot word : key.words()) *to++ = word;
  entries->count += size;
  enter_slot({vm::items_of(fields.slots), vm::list_count(fields.slots)}, (key.hash() & ~lower_half) | (offset + 1));
  return ++fields.count;
}

std::optional<std::size_t> KeyTable::number_of_words(const PackedKey& key) {
  if (const Slot* const entry = first_entry_with(fields(), key.hash()))
    return have_same_words(key_words_of(entry), key.words()) ? std::optional(entry[1] >> 32) : std::nullopt;
  if (needs_notes(fields(), key_type_->kind == types::TypeKind::any, key)) return std::nullopt;
  add(key.hash(), key.words(), [] { return Slot{0}; });
  return count() - 1;
}

// It must be inlined, because GCC removes calls of a function that does nothing but prefetch.
[[gnu::always_inline]] inline void KeyTable::prefetch(std::uint64_t hash, bool also_entry) const {
  const std::size_t slot_count = vm::list_count(fields().slots);
  if (slot_count == 0) return;
  const Slot* const slot = vm::items_of(fields().slots) + first_slot_of(hash, slot_count);
  __builtin_prefetch(also_entry && (*slot ^ hash) <= lower_half ? entry_at(*slot & lower_half) : slot);
}

[[gnu::flatten]] void KeyTable::find_batch(KeyBatch& batch) const {
  PackedKey key;
  const auto find_key = [&](const Slot* parts) {
    return key.pack_words(batch.shape, parts, false) ? find_words(table_, key) - 1 : SIZE_MAX;
  };
  const std::span recalled(vm::items_of(fields().by_int), vm::list_count(fields().by_int));
  if (!recalled.empty() && batch.has_one_int() && 2 * recalled.size() >= count())
    return batch.find_all([&](const Slot* parts) {
      return *parts < recalled.size()       ? recalled[*parts] - 1
             : would_recall(table_, *parts) ? SIZE_MAX
                                            : find_key(parts);
    });
  if (count() <= KeyBatch::repeated_keys_max && batch.has_text()) return batch.find_repeated(find_key);
  if (count() < sparse_keys_max) return batch.find_all(find_key);
  const auto prepare = [&](const Slot* parts, std::uint64_t& hash) {
    const bool is_packed = key.pack_words(batch.shape, parts, false);
    prefetch(hash = key.hash(), false);
    return is_packed;
  };
  batch.find_all_ahead(
      prepare, SIZE_MAX, [this](std::uint64_t hash) __attribute__((always_inline)) { prefetch(hash, true); }, find_key);
}

void KeyTable::expect(const Slot& keys, std::size_t first) {
  if (count() < 2 * sparse_keys_max) return;
  std::array<std::uint64_t, keys_ahead> hashes{};
  for (std::size_t i = 0; i < keys_ahead && first + i < vm::list_count(keys); ++i) {
    PackedKey packed;
    if (!packed.pack(key_type_, vm::list_at(keys, first + i))) return;
    hashes[i] = packed.hash();
  }
  expect(hashes);
}

void KeyTable::expect(std::span<const std::uint64_t> hashes) const {
  for (const std::uint64_t hash : hashes) prefetch(hash, false);
  for (const std::uint64_t hash : hashes) prefetch(hash, true);
  asm volatile("");  // See `prefetch`.
}

std::vector<Slot> KeyTable::numbers_of(KeyTable& part) {
  constexpr std::size_t distance = 8;
  // Each offset is replaced by the number of its key.
  std::vector<Slot> numbers(part.count());
  for (std::size_t i = 1; i < numbers.size(); ++i) numbers[i] = part.entry_after(numbers[i - 1]);
  std::size_t next_new = count();
  const bool mixes_forms =
      (fields().has_strings || part.fields().has_strings) && (fields().has_text_forms || part.fields().has_text_forms);
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    vm::note_cancellable_work(found_key_bytes);
    if (i + 2 * distance < numbers.size()) {
      prefetch(part.entry_at(numbers[i + 2 * distance])[0], false);
      prefetch(part.entry_at(numbers[i + distance])[0], true);
    }
    const std::size_t entry = numbers[i];
    const CopiedWords key(key_words_of(part.entry_at(entry)));
    const auto make_key = [&] { return part.key_at(entry); };
    std::optional<std::size_t> number = find(part.entry_at(entry)[0], key.words(), make_key);
    if (!number && mixes_forms) number = find_in_other_form(make_key);
    numbers[i] = number ? *number : next_new++;
  }
  return numbers;
}

void KeyTable::adopt(KeyTable& part, const Slot& numbers) {
  for (std::size_t i = 0, entry = 0, ahead = 0; i < part.count(); ++i, entry = part.entry_after(entry)) {
    for (std::size_t next = i; i % keys_ahead == 0 && next < std::min(i + keys_ahead, part.count()); ++next) {
      if (vm::list_at(numbers, next) >= count()) prefetch(part.hash_at(ahead), false);
      ahead = part.entry_after(ahead);
    }
    if (vm::list_at(numbers, i) != count()) continue;
    vm::note_cancellable_work(found_key_bytes);
    const CopiedWords key(key_words_of(part.entry_at(entry)));
    add(part.entry_at(entry)[0], key.words(), [&] { return part.key_at(entry); });
  }
  note_facts(part.fields().has_strings != 0, part.fields().has_text_forms != 0, part.fields().needs_order != 0);
}

}  // namespace m31::dataflow
