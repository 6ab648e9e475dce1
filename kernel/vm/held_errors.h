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
// Returns why a cell of an undecided column has no value, and which option decides it. It is "" for any other value.
std::string why_in_doubt(Slot boxed);
// Returns why `<`, `max` and `top` refuse this pair: one is undecided, or they are a numeral and other text. Or "".
std::string why_not_comparable(Slot a, Slot b);
// Sums begin with a number: texts would be joined. What is said of one.
std::string refused_in_sum(Slot text);
NativeStatus refuse_field(NativeCall& call, Slot boxed, std::string_view name);

}  // namespace m31::vm
