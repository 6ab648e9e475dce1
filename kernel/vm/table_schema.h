// A table from Python has a schema: bytes that describe its dtypes and labels, which only Python interprets. The box of
// each row refers to the schema in its fourth word, and has the row's number in the upper half of its header. A table
// without rows has the schema in its mark (empty_table.h).
//
// A row that is changed gets a new box, so a row with a schema is exactly as Python sent it. Programs cannot see a
// schema, and it is neither stored nor serialised.
#pragma once

#include "kernel/vm/layout.h"

namespace m31::vm {

// This bit is in the header of the list that Python sent, and not in that of a list that is derived from it.
inline constexpr std::uint64_t flag_original_table = 1U << 16;

// Returns the schema of a row or a mark, which is Bytes, or 0. Unlike them, a cell with a fourth word has a string
// there.
inline Slot schema_of(Slot boxed) {
  if (!boxed || (object(boxed)->header & flag_wide) == 0 || object(boxed)->count() != 0) return 0;
  const Slot schema = kept_text_slot(as<Box>(boxed));
  return (object(schema)->header & flag_is_bytes) != 0 ? schema : 0;
}

inline std::uint32_t number_in_table(Slot boxed) { return object(boxed)->high(); }  // REQUIRES: it has a schema.

// `record` is 0 for a mark. May collect.
inline Slot make_box_with_schema(Heap& heap, std::uint64_t type_id, Slot record, const Root& schema,
                                 std::uint32_t number) {
  if (record) object(record)->header |= flag_shared;
  const Root kept(heap, record);
  auto* const box = static_cast<Box*>(allocate(heap, sizeof(Box) + sizeof(Slot)));
  *box = {{header_of(ObjectKind::box, flag_wide | flag_ref_items, 0, number)}, type_id, kept.get()};
  kept_text_slot(box) = schema.get();
  return slot_of(box);
}

// REQUIRES: `table` is a new empty list that has a mark. May collect.
inline void set_schema_of_empty(Heap& heap, const Root& table, const Root& schema) {
  const Slot mark = make_box_with_schema(heap, as<Box>(as<List>(table.get())->slots()[0])->type_id, 0, schema, 0);
  as<List>(table.get())->slots()[0] = mark;
}

}  // namespace m31::vm
