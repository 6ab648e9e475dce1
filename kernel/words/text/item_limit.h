// How long a piece of a stream's text may be that has to be held whole, a line or a word. A line without an end would
// else take all memory that there is. Words that look at the text as it passes (count) have no such limit.
#pragma once

#include <cstddef>

#include "kernel/vm/native.h"

namespace m31::words {

inline constexpr std::size_t item_bytes_max = std::size_t{1} << 30;

// A piece of which so much has come is to be held.
inline void expect_item(std::size_t bytes) {
  if (bytes > item_bytes_max) [[unlikely]]
    throw vm::LimitPassed(
        "a line or word of more than 1 GiB is too long: split the input first, as in `stdin | sh(\"fold -b\") | ..`");
}

}  // namespace m31::words
