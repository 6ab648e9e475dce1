// Buffers an fs.put, fs.invoke or fs.delete whose record has no static type, such as a row of CSV or JSON.
//
// The record is checked against the spaces that the driver saw last, and then joins the fibril's typed writes. A record
// that does not fit is left to the driver, so its error is raised by its own call and affects no other row.
#pragma once

#include <string_view>

#include "kernel/vm/host.h"

namespace m31::runtime {

bool can_buffer_untyped_write(const vm::HostCall& call, std::string_view operation);
// Returns false, and changes nothing, if the call is not such a write or cannot be buffered now.
bool buffer_untyped_write(const vm::HostCall& call, std::string_view operation);

}  // namespace m31::runtime
