// The operations of `fs` on tags and branches. share/m31/fs.m31 declares their arguments and results.
#pragma once

#include "runtime/drivers/driver.h"

namespace m31::runtime {

bool is_mark_operation(std::string_view operation);
Reply mark_operation(store::Store& store, const Call& call);

}  // namespace m31::runtime
