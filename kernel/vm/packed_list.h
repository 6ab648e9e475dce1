// A packed list has its items in a ColumnTable. kernel/dataflow/kept/README.md describes the design.
//
// It is a List with flag_wide, which is always shared and never empty. Its array holds no items, but a StrExt for the
// table and one for each large part of that. Their bytes must not be read. They keep the table alive, and make its
// memory count for the heap.
//
// A distant list is a packed list whose rows are on agents. Its own table only has the first of them, and the second
// slot of its array has the handle of its DistantRows.
//
// Only variables, parameters, captures and results hold a packed list. The code generator unpacks it before any other
// use (kernel/code/packed_uses.h).
#pragma once

#include <initializer_list>

#include "kernel/vm/column_table.h"

namespace m31::vm {

class Fibril;

inline bool is_packed(Slot list) { return (object(list)->header & flag_wide) != 0; }
inline bool is_packed_list(Slot any_object) {
  return any_object && object(any_object)->kind() == ObjectKind::list && is_packed(any_object);
}
// These do not move, and live as long as the list. The first REQUIRES that it is not distant.
const ColumnTable& table_of(Slot packed);
const ColumnTable& first_rows_of(Slot packed);

// Thread: any.
class DistantRows {
 public:
  // Only the columns of these fields may be used, or all if there are none. It blocks, and may throw RowsLost.
  virtual ColumnTable fetch(std::size_t first, std::size_t count, std::span<const std::uint32_t> fields) = 0;

 protected:
  ~DistantRows() = default;
};
DistantRows* distant_rows_of(Slot any_object);  // It may return null.
// `handle` is a root. May collect.
Slot make_distant_list(Heap& heap, ColumnTable first_rows, std::size_t count, const Root& handle);
// These fetch the rows if they are distant.
ColumnTable rows_of(Slot packed, std::size_t first, std::size_t count, std::span<const std::uint32_t> fields = {});
inline ColumnTable rows_of(Slot packed) { return rows_of(packed, 0, list_count(packed)); }

// A table with fewer rows is an ordinary list. M31_PACKED_ROWS sets this for tests.
std::size_t packed_rows_min();

// `sources` are roots. The parts that the table shares with the packed lists among them are only counted once.
// These may collect. The first REQUIRES rows, and the second returns an ordinary list for a small table.
Slot make_packed_list(Heap& heap, ColumnTable table, std::initializer_list<const Slot*> sources = {});
Slot list_of_table(Heap& heap, ColumnTable table, std::initializer_list<const Slot*> sources = {});
// This is for a list that does not outlive the table whose columns it may share. Only its new bytes are counted.
Slot make_packed_part(Heap& heap, ColumnTable table, std::size_t new_bytes);

// Returns an ordinary list with the same items. The fibril remembers it for as long as it is used. May collect.
Slot unpacked(Fibril& fibril, Slot list);

// A loop gets a packed list in parts. Returns that list for such a part, and otherwise 0.
Slot packed_list_around(Slot part);

// Reads the items of any list for code that must not allocate in its heap.
class ListItems {
 public:
  explicit ListItems(Slot list) : list_(list) {}
  Slot at(std::size_t index);  // The result is valid until the next call.
  Slot all();                  // Returns an ordinary list, which is valid for as long.

 private:
  Heap& own_heap();

  Slot list_, part_ = 0;
  std::size_t first_ = 0;  // The part begins at this index.
  std::shared_ptr<Fibril> holder_;
};

}  // namespace m31::vm
