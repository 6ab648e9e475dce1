// The operations behind the names /fs/SPACE and /fs/SPACE/KEY, whose conditions are only known at run time:
//
//   fs.query   space, the query of the URI   returns (the records as Any, the `after` of the next page or None)
//   fs.named   space, the key as text        returns the record as Any, or None
#pragma once

#include "runtime/drivers/store/fs_call.h"

namespace m31::runtime {

inline bool is_named_read(std::string_view operation) { return operation == "fs.query" || operation == "fs.named"; }
Reply named_read(store::Store& store, const std::vector<store::Space>& spaces, const Call& call);

}  // namespace m31::runtime
