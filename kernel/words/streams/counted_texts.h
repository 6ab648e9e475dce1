// The partial result of `freq` on strings is a list that holds a native table. Between processes it travels as bytes.
// The functions are in kernel/words/natives_freq.cc.
#pragma once

#include <string>
#include <string_view>

#include "kernel/types/type.h"
#include "kernel/vm/heap.h"

namespace m31::words {

inline bool is_count_table(const types::Type* type) {
  return type->kind == types::TypeKind::list && type->args[0]->name == "_TextCounts";
}
std::string encode_counts(vm::Slot table);                       // The table is not used afterwards.
vm::Slot decode_counts(vm::Heap& heap, std::string_view bytes);  // Returns 0 if the bytes are malformed.
// If its words have come many times, the table is replaced by its bytes, so that the mapper can go on counting in it.
vm::Slot compact_counts(vm::Heap& heap, vm::Slot table);

}  // namespace m31::words
