// Messages in transit as one word: the bits of a scalar, or a detached vm::Message (0: the null reference, None).
// Whoever holds a packed reference unpacks or discards it, once.
#pragma once

#include <cstdint>

#include "kernel/vm/fibril.h"
#include "kernel/vm/hand_over.h"
#include "kernel/vm/message.h"

namespace m31::runtime {

inline constexpr std::size_t large_heap_bytes = std::size_t{1} << 20;   // what is done with all of it lasts, so others run meanwhile

inline std::uint64_t pack(vm::Heap& from, vm::Slot value, bool is_ref) {
  return is_ref && value ? reinterpret_cast<std::uint64_t>(vm::detach_to_send(from, value)) : value;
}

// Returns 0 if the value has nothing to hand over (kernel/vm/hand_over.h). Its fibril must not read that register again.
inline std::uint64_t pack_by_hand_over(vm::Heap& from, const vm::Slot& value) { return reinterpret_cast<std::uint64_t>(vm::hand_over(from, value)); }

// May collect in `to`.
inline vm::Slot unpack(vm::Heap& to, std::uint64_t packed, bool is_ref) {
  return is_ref && packed ? vm::attach(to, reinterpret_cast<vm::Message*>(packed)) : packed;
}

inline void discard_packed(std::uint64_t packed, bool is_ref) {
  if (is_ref && packed) vm::discard(reinterpret_cast<vm::Message*>(packed));
}

inline bool is_large(vm::Heap& from, vm::Slot value, bool is_ref) { return is_ref && value && vm::is_large(from, value); }
inline bool is_large_packed(std::uint64_t packed, bool is_ref) { return is_ref && packed && vm::is_large(reinterpret_cast<vm::Message*>(packed)); }

// Straight from heap to heap, on one thread.
inline vm::Slot copy_across(vm::Heap& to, vm::Slot value, bool is_ref) {
  return is_ref && value ? vm::copy_to(to, value, true) : value;
}

// The same for a message, whose functions bring their variables.
inline vm::Slot send_across(vm::Heap& to, vm::Heap& from, vm::Slot value, bool is_ref) {
  return is_ref && value ? vm::send_to(to, from, value) : value;
}

}  // namespace m31::runtime
