// Sizes and progress as a person reads them. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "kernel/data/size_text.h"

namespace m31::runtime {

using data::size_text;

// "1.2 of 2.8 GB, 310.0 MB/s, 5 s left"; without a total "1.2 GB, 310.0 MB/s". REQUIRES: done <= total or total is 0.
std::string progress_text(std::uint64_t done, std::uint64_t total, bool is_records, std::uint64_t elapsed_ns);

// "[████▌     ]  45 % ", of twenty columns; nothing when the whole is not known.
std::string progress_bar(std::uint64_t done, std::uint64_t total);

}  // namespace m31::runtime
