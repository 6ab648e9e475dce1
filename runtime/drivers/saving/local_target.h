// The SaveTarget of `host.save`.
#pragma once

#include <memory>
#include <string>

#include "runtime/drivers/saving/save_target.h"

namespace m31::runtime {

// With keys or parts, the folder of the path is created if it is missing. The sandbox may be null.
std::shared_ptr<SaveTarget> make_local_target(const std::string& path, bool has_keys, bool has_parts,
                                              std::shared_ptr<Sandbox> sandbox);

}  // namespace m31::runtime
