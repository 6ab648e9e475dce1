// Decides whether a consumer may take over a stream that other code can read afterwards, such as one in a variable of a
// notebook. That code has to find the items that the consumer did not ask for.
#pragma once

#include <cstdint>

#include "kernel/code/flows/stream_origins.h"

namespace m31::code {

enum class Loan : std::uint8_t {
  none,        // Nothing else can read the stream.
  resumable,   // If the consumer stops early, the stream goes on with the rest of its source.
  to_the_end,  // Its stages cannot begin again, so it raises an error unless the consumer has read all of it.
};

// Returns whether `consumer` may take over its first argument, which has this origin.
bool may_take_over(const core::Expr& consumer, const Origin& stream);

Loan loan_of(const Origin& stream);

}  // namespace m31::code
