// The SaveTarget of `fs.save`.
#pragma once

#include <memory>
#include <string>

#include "runtime/drivers/saving/save_target.h"

namespace m31::runtime {

class StoredDriver;

// `call` says who the author is.
std::shared_ptr<SaveTarget> make_stored_target(const std::string& path, bool has_parts, StoredDriver& driver,
                                               Call call);

}  // namespace m31::runtime
