// The top-level variables of a fibril. Each fibril has its own copies, and only of those that its code can read.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/vm/fibril.h"

namespace m31::vm {

// The main fibril of a cell has the current values of the variables. Cells are numbered from 1.
void mark_as_main(Fibril& fibril, std::uint32_t cell);
// Returns 0 for any other fibril.
std::uint32_t cell_of_main(Fibril& fibril);

enum class HeldAs : std::uint8_t { closure, stream };

// Calls `supply` for each variable that the fibril lacks although a value in its heap reads it. `supply` may set the
// variable, whose value is then searched too. REQUIRES: the fibril has not run yet.
void supply_held_functions(Fibril& fibril, const std::function<void(std::string_view name, HeldAs held_as)>& supply);

// Copies the variables that `function` reads into a new fibril, and those that the values in its heap read.
void give_globals(Fibril& child, Fibril& parent, const core::FnInstance& function);

std::vector<std::pair<std::string_view, const types::Type*>> global_types(const Fibril& fibril);

// Returns whether code that was compiled for a variable of the type `expected` can read a value of the type `actual`.
// They differ if a later cell has assigned a value of another type. A null `expected` accepts all types.
bool is_readable_as(const types::Type* actual, const types::Type* expected);

// Raises the error for a variable that is missing or not readable. `index` refers to the symbols of the running code.
void raise_unreadable_global(Fibril& fibril, const code::FnCode& code, std::size_t index);

}  // namespace m31::vm
