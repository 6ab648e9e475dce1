// The operations behind sys.spans (share/m31/sys_rows.m31). The rows are read in pages of numbers, so that a million
// spans neither stop the processor for long nor exist in two large forms at once.
#pragma once

#include <string_view>

#include "kernel/vm/host.h"
#include "runtime/isolation/recording/span_table.h"

namespace m31::runtime {

struct SpanReading {
  SpanTable table;
  std::uint64_t epoch_ns = 0;  // This is the time since 1970 at which the monotonic clock was 0.
  std::size_t next_row = 0;
};

vm::HostStatus span_operation(vm::HostCall& call, std::string_view name);

}  // namespace m31::runtime
