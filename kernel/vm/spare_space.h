// The semispace that a thread's last collection has emptied, kept for its next: malloc would give it back to the
// system, which clears each page again. It is the thread's, so that fibrils that wait hold none.
#pragma once

#include <cstddef>

namespace m31::vm {

inline constexpr std::size_t spare_space_bytes_min = std::size_t{32} << 10;

// Null, unless it has `bytes_min` and not far more; `capacity` is then its size.
char* take_spare_space(std::size_t bytes_min, std::size_t& capacity);
// Takes memory of malloc, or null, and frees what was kept before.
void keep_spare_space(char* space);
// Takes an earlier result of this function, or null, and returns what was kept before.
char* exchange_spare_space(char* space);

}  // namespace m31::vm
