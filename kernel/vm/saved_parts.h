// A checkpoint has each variable once. The saved state of a cell therefore names the frozen objects that it borrows,
// by the variable and the path from there, instead of containing them.
//
//   name = variable position*        The variable is sized, and each position is a varint.
//
// Only the objects near the top of a variable have names. A deeper one, such as a row, is saved with the cell.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "kernel/vm/fibril.h"

namespace m31::vm {

struct SavedParts {
  std::unordered_map<const Object*, std::string> names;
};

// REQUIRES: each checkpoint that has the fibril also has this value of the variable.
void note_saved_variable(Fibril& borrower, std::string_view variable, Slot reference);

using FindVariable = std::function<Slot(std::string_view)>;
// Returns the frozen object with this name, or null.
Slot find_saved_part(std::string_view name, const FindVariable& find_variable);

}  // namespace m31::vm
