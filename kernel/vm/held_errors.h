// What is said of values in an Any that are not as they are used.
#pragma once

#include <string>

#include "kernel/vm/held.h"

namespace m31::vm {

// A text where a number is wanted, in an Any or a list of them: the end of a message that says why it is none, or "".
std::string about_number_text(Slot boxed);
// The same where the message has not said which text it is.
std::string about_text(Slot boxed);
// Returns " (sales.csv, line 3, column `amount`)" if the cell knows where it was read, or "".
std::string about_origin(Slot boxed);
// Sums begin with a number: texts would be joined. What is said of one.
std::string refused_in_sum(Slot text);
NativeStatus refuse_field(NativeCall& call, Held x, std::string_view name);

}  // namespace m31::vm
