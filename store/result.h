// Chains operations that return a Result. The std::expected of GCC 12 has no members for that.
#pragma once

#include <type_traits>
#include <utility>

#include "store/store.h"

namespace m31::store {

// Returns the error of `result`, or else what `next` returns for its value, which must be a Result.
template <class Given, class Next>
auto and_then(Given&& result, Next next) {
  if constexpr (std::is_void_v<typename std::remove_cvref_t<Given>::value_type>) {
    return result ? next() : std::unexpected(result.error());
  } else {
    return result ? next(*std::forward<Given>(result)) : std::unexpected(result.error());
  }
}

// Does the same for a `next` that cannot fail.
template <class Given, class Next>
auto map_value(Given&& result, Next next) {
  return and_then(std::forward<Given>(result), [&](auto&&... value) {
    using Value = decltype(next(std::forward<decltype(value)>(value)...));
    if constexpr (std::is_void_v<Value>) {
      next(std::forward<decltype(value)>(value)...);
      return Result<void>();
    } else {
      return Result<Value>(next(std::forward<decltype(value)>(value)...));
    }
  });
}

template <class T>
Result<void> without_value(const Result<T>& result) {
  return result ? Result<void>() : std::unexpected(result.error());
}

}  // namespace m31::store
