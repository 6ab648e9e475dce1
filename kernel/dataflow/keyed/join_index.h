// JoinIndex: the C++ view of a rows._JoinTable, which is the second table of a join, by its keys. Rows and slots are
// packed into Bytes, so the mappers of one process share them without a copy, and agents receive them as they are.
#pragma once

#include <cstdint>
#include <optional>

#include "kernel/dataflow/keyed/join_batches.h"

namespace m31::dataflow {

// These are the fields of a rows._Join. All but the facts are replaced in place, since the segments of a flow continue
// the same join.
struct Join : vm::Object {
  Slot table, facts, state, shards;
};

class JoinIndex {
 public:
  // A cursor stands at one row of a key. It is negative after the last one.
  using Cursor = std::int64_t;
  static constexpr Cursor no_row = -1;

  // `table` must be a root.
  JoinIndex(vm::Heap& heap, const Slot& table) : heap_(heap), table_(table) {}

  // Sets the rows, slots and links of the table. Rows with a missing key get no slot; NA and its like are missing if
  // `are_words_missing`. `batches` must be a root. May collect.
  void build(const Slot& batches, bool are_words_missing);

  // If the key shows that the first table reads its cells differently, the rows are indexed again, and earlier cursors
  // become invalid. `examples` is a list with a key of each kind that the rows have. Both must be roots. May collect.
  std::optional<Cursor> find(const Slot& boxed_key, const Slot& examples);  // Returns nothing after raising an error.
  // This neither allocates nor throws. It returns nothing unless the words of the key decide.
  static std::optional<Cursor> find_quickly(Slot table, Slot boxed_key);
  static std::optional<Cursor> find_words(Slot table, const PackedKey& key);
  static bool may_have(Slot table, std::uint64_t hash);
  // These load what a lookup reads into the cache: first its slot, and then the row or the link in that slot.
  static void prefetch_slot(Slot table, std::uint64_t hash);
  static void prefetch_row(Slot table, std::uint64_t hash);
  static bool has_string_keys(Slot table);
  static Cursor after(Slot table, Cursor cursor);
  // Puts the cells of the row into a record. `places` has the field for each column, or -1. May collect.
  void fill(Cursor cursor, const vm::Root& record, const vm::Root& places);
  Slot cell_at(Cursor cursor, std::size_t column);  // May collect.
  // This is the same, but returns nothing if it would have to collect.
  static std::optional<Slot> cell_at_once(vm::Heap& heap, Slot table, Cursor cursor, std::size_t column);
  static Cursor row_at(Slot table, Cursor cursor);  // Returns a cursor of the same row that leads to no other.
  // Returns the least and the greatest key, if there are any and all are plain Ints.
  std::optional<std::array<std::int64_t, 2>> bounds_of_keys() const;
  // These return lists, and may collect.
  Slot cells_at(Cursor cursor);  // It has an Any for each column.
  Slot all_keys();
  Slot all_rows();

  // For an as-of join, this sorts the rows of each key by column 0. A cursor from `find` is then only good for
  // `latest`.
  void order_by_time();
  static Cursor latest(Slot table, Cursor key, Slot boxed_time);

 private:
  // These are the fields of the record in share/m31/rows.m31.
  struct Fields : vm::Object {
    Slot rows, slots, links;
    Slot unpacked, columns;  // For each batch, these have what was not packed, and the numbers of its stored columns.
    Slot sample;
    std::uint64_t width;
    Slot timeline;  // It is empty unless the rows are ordered by time.
    Slot filter;    // This Bloom filter has a byte for each slot. It answers most misses from a cache, with one branch.
    KeyKinds kinds;
    std::uint64_t are_words_missing, has_text_forms;
    std::uint64_t mixes_spellings;  // The rows of one key have numbers such as 3.1 and 3.10.
  };
  class RowReader;
  class SlotFiller;
  Fields& fields() const { return *vm::as<Fields>(table_); }
  void gather_rows(const Slot& batches);
  void index_again(KeyKinds kinds);
  std::uint64_t hash_of(Slot boxed_key, PackedKey& packed) const;
  // has_key(row) is called where the words differ. It may collect.
  template <class HasKey>
  static Cursor find_hashed(const Slot& table, std::uint64_t hash, std::span<const Slot> words, HasKey has_key);

  vm::Heap& heap_;
  const Slot& table_;
};

}  // namespace m31::dataflow
