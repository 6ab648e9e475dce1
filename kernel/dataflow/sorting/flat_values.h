// Values as bytes without pointers, which mean the same in every process. Unlike the store's compact form, they are
// written and read straight from a heap, and a cell keeps its spelling and its origin.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "kernel/dataflow/sorting/record_bytes.h"
#include "kernel/vm/held.h"

namespace m31::dataflow {

// The types of the values in Anys. The bytes name such a type by a hash of its structure.
class FlatTypes {
 public:
  std::uint64_t add(const types::Type* type);   // Returns its name.
  const types::Type* find(std::uint64_t name);  // Returns null if it was not added.
  const std::vector<const types::Type*>& all() const { return all_; }

 private:
  std::vector<const types::Type*> all_;
  std::unordered_map<const types::Type*, std::uint64_t> names_;
  std::unordered_map<std::uint64_t, const types::Type*> by_name_;
  // Most tables have a type of row, and perhaps dates and times. Those are found here without hashing.
  std::array<std::pair<const types::Type*, std::uint64_t>, 4> first_{};
};

inline constexpr std::size_t usual_flat_bytes_max = std::size_t{1} << 20;

// Appends the value. Returns false, and leaves a part of it there, if it has to stay in the heap. That is so if it
// holds a function or a handle, is very deep, or has collections of more than `bytes_max`, which it probably shares
// with other values.
bool write_flat(vm::Held value, FlatTypes& types, RecordBytes& to, std::size_t bytes_max = usual_flat_bytes_max);
// The same for a value that is no reference.
[[gnu::always_inline]] inline void write_flat_scalar(vm::Held x, RecordBytes& to) {
  x.type->kind == types::TypeKind::float_ ? to.add(x.value)
                                          : to.add_varint(data::zigzag(static_cast<std::int64_t>(x.value)));
}
// Takes a value off the front of `bytes`, which must not lie in the heap. May collect. Throws vm::LimitPassed if they
// are malformed.
vm::Slot read_flat(vm::Heap& heap, const types::Type* type, FlatTypes& types, std::string_view& bytes);
// Does that for each of them, and returns a list.
vm::Slot read_flat_of_each(vm::Heap& heap, const types::Type* type, FlatTypes& types, std::span<std::string_view> all);

}  // namespace m31::dataflow
