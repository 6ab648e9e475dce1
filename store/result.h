// Reduces a Result to whether the operation has succeeded.
#pragma once

#include "store/store.h"

namespace m31::store {

template <class T>
Result<void> without_value(const Result<T>& result) {
  return result ? Result<void>() : std::unexpected(result.error());
}

}  // namespace m31::store
