// The SaveTarget of `host.save`.
#pragma once

#include <memory>
#include <string>

#include "runtime/drivers/saving/save_target.h"

namespace m31::runtime {

// With keys or parts, the folder of the path is created if it is missing.
std::shared_ptr<SaveTarget> make_local_target(const std::string& path, bool has_keys, bool has_parts);

}  // namespace m31::runtime
