// Turns an error of the store into a thrown Failure, as or_throw does.
#pragma once

#include "runtime/drivers/store/fs_call.h"

namespace m31::runtime {

template <class Value>
Value stored_or_throw(store::Result<Value> result) {
  if (!result) throw failure_of(result.error());
  if constexpr (!std::is_void_v<Value>) return std::move(*result);
}

}  // namespace m31::runtime
