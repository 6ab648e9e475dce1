// KeyTable: the C++ view of a rows._Keys[K], which numbers distinct keys in the order of their arrival. It finds the
// same keys equal as a Map does. The keys are packed, so a lookup reads two places in memory and allocates nothing.
#pragma once

#include <optional>
#include <vector>

#include "kernel/dataflow/keyed/packed_values.h"
#include "kernel/vm/cell_box.h"

namespace m31::dataflow {

class KeyBatch;

class KeyTable {
 public:
  // `table` must be a root, such as an argument of a native function.
  KeyTable(vm::Heap& heap, Slot& table, const types::Type* table_type)
      : heap_(heap), table_(table), key_type_(table_type->args[0]) {}

  std::size_t count() const { return fields().count; }
  bool is_partial() const { return fields().is_partial != 0; }
  // Returns the number of the key, which is added if it is new. `key` must be a root. May collect.
  std::size_t number_of(const Slot& key);
  // Returns the number plus one of a small Int that was looked up before, and otherwise 0. Such keys are common, and
  // this reads much less memory than a lookup by hash.
  static Slot recall(Slot table, vm::Held key, Slot box) {
    const Slot by_int = vm::as<Fields>(table)->by_int;
    return is_plain_int(key, box) && key.value < vm::list_count(by_int) ? vm::list_at(by_int, key.value) : 0;
  }
  static bool would_recall(Slot table, Slot whole);  // Returns whether number_of prepares that for this Int.
  // Returns the number plus one of a short string if the table has it with the same spelling, and otherwise 0.
  static Slot find_string(Slot table, Slot string, Slot box);
  // These two are for a key that has not been made. The first returns its number plus one if the table has the same
  // words, and otherwise 0. The second adds it, unless only number_of can decide about it. It may collect.
  static Slot find_words(Slot table, const PackedKey& key);
  std::optional<std::size_t> number_of_words(const PackedKey& key);
  // This is find_words, but it also adds a new key if that needs neither memory nor notes in the table.
  static Slot find_or_add_words(Slot table, const PackedKey& key, bool is_any);
  // Does what find_words does for each key of the batch, whose result is the number, or -1.
  void find_batch(KeyBatch& batch) const;
  // Loads the places of the next `keys_ahead` keys of a list into the cache, all at once, if the table is large.
  static constexpr std::size_t keys_ahead = 32;
  void expect(const Slot& keys, std::size_t first);
  void expect(std::span<const std::uint64_t> hashes) const;
  // Returns the numbers that the keys of `part` have here, or would get if they were added in order. May collect.
  std::vector<Slot> numbers_of(KeyTable& part);
  // Adds the keys of `part` that are new according to `numbers`, a root that holds the result of numbers_of.
  void adopt(KeyTable& part, const Slot& numbers);

  // An entry is known by its offset. The first one is at 0.
  std::size_t entry_after(std::size_t entry) const;
  std::size_t next_entry() const { return vm::list_count(fields().entries); }  // The next new key gets this one.
  std::span<const Slot> words_at(std::size_t entry) const;                     // It is empty if the key is not packed.
  std::uint64_t hash_at(std::size_t entry) const { return entry_at(entry)[0]; }
  // These may collect. The second REQUIRES that the keys are pairs of an Int and a value, and returns that value.
  Slot key_at(std::size_t entry);
  Slot second_at(std::size_t entry);

 private:
  // These are the fields of the record in share/m31/rows.m31.
  struct Fields : vm::Object {
    std::uint64_t count;
    Slot slots;     // Each has the upper half of a hash, and the offset of an entry plus one. It is 0 if it is free.
    Slot entries;   // Each has a hash, its number and size, and the key.
    Slot unpacked;  // These are the keys that could not be packed. Their entries have an index into this list.
    Slot by_int;    // This has the number plus one of small Ints that were looked up, or 0.
    Slot sample;    // Nothing reads this, but the tables in stored checkpoints have it.
    std::uint64_t has_strings, has_text_forms;  // These are about Anys. A date or a Bool may equal a string.
    std::uint64_t needs_order;                  // Merging groups from several tables could change the result.
    std::uint64_t is_partial;                   // Earlier keys have been moved to partitions.
  };
  // Then each key counts as new, so that the partitions get the rows one by one.
  bool is_listing() const { return fields().needs_order && fields().is_partial; }
  void note_form(const Slot& key);
  void note_facts(bool has_strings, bool has_text_forms, bool needs_order);
  Fields& fields() const { return *vm::as<Fields>(table_); }
  const Slot* entry_at(std::size_t entry) const { return vm::items_of(fields().entries) + entry; }

  // `words` is empty for a key that is not packed. make_key() is only called if the words do not decide.
  template <class MakeKey>
  std::optional<std::size_t> find(std::uint64_t hash, std::span<const Slot> words, MakeKey make_key);
  template <class MakeKey>
  std::optional<std::size_t> find_in_other_form(MakeKey make_key);
  template <class MakeKey>
  void add(std::uint64_t hash, std::span<const Slot> words, MakeKey make_key);
  static bool is_plain_int(vm::Held key, Slot box) {
    return key.type->kind == types::TypeKind::int_ && vm::cell_format(box) <= data::plain_cell;
  }
  static const Slot* first_entry_with(const Fields& fields, std::uint64_t hash);
  static bool needs_notes(const Fields& fields, bool is_any, const PackedKey& key);
  static Slot find_text(const Fields& fields, vm::ShortText text, Slot box);
  std::size_t look_up(const Slot& key);
  void make_room(std::size_t key_count);
  void prefetch(std::uint64_t hash, bool also_entry) const;

  vm::Heap& heap_;
  Slot& table_;
  const types::Type* key_type_;
  bool is_match_loose_ = false;  // An earlier table might have had another key for the one that was found last.
};

}  // namespace m31::dataflow
