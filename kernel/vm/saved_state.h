// The form in which a checkpoint keeps fibrils and values. It is the serial form (serial_form.h), but a fibril may hold
// streams, which whoever saves it has to describe. Nothing verifies such a state, so it must come from a trusted
// writer.
#pragma once

#include <span>

#include "kernel/vm/fibril.h"
#include "kernel/vm/saved_parts.h"

namespace m31::vm {

// Fails as `holds_stream` if a native function has left data in the heap that only it can read.
std::expected<std::string, Immobile> save_state(Fibril& fibril, std::vector<HostObject*>& handles,
                                                std::size_t bytes_max);
// Saves references of any heaps and messages as an ended fibril, whose result is a list of them.
std::expected<std::string, Immobile> save_values(std::span<const Slot> references, std::vector<HostObject*>& handles,
                                                 std::size_t bytes_max);
// This is the same for another process, so the values may hold no stream. `restore` reads the result.
std::expected<std::string, Immobile> serialise_values_to_migrate(std::span<const Slot> references,
                                                                 std::vector<HostObject*>& handles,
                                                                 std::size_t bytes_max);
// Returns whether a restored fibril has the form that these two write. Its list is then `result(holder)`.
bool holds_list_of_references(Fibril& holder);
std::expected<Fibril*, std::string> restore_saved(std::string_view bytes, FindCode find_code, void* context,
                                                  const std::vector<HostObject*>& handles,
                                                  const FindVariable& find_variable = nullptr);

// Returns a fibril without code, whose heap and globals can hold values.
Fibril* make_holder();
// The result may only be read. REQUIRES: nothing was handed over into the message (hand_over.h).
Slot value_in(Message& message);
bool has_handed_over_arrays(const Message& message);
// Returns whether a reference leads to no function and no handle, and is neither too deep nor too large for a Datum.
// A part that is shared counts each time that it is met.
bool is_plain_tree(Slot reference, std::size_t bytes_max);

}  // namespace m31::vm
