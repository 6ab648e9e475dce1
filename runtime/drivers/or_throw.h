// Converts between the two ways to report a Failure. Code with many steps throws it, and its edge returns it.
#pragma once

#include <expected>
#include <type_traits>
#include <utility>

#include "runtime/drivers/driver.h"

namespace m31::runtime {

// Returns the value, or throws the failure.
template <class Value>
Value or_throw(std::expected<Value, Failure> result) {
  if (!result) throw std::move(result.error());
  if constexpr (!std::is_void_v<Value>) return std::move(*result);
}

template <class Work>
std::expected<std::invoke_result_t<Work>, Failure> or_failure(const Work& work) {
  try {
    if constexpr (std::is_void_v<std::invoke_result_t<Work>>) {
      work();
      return {};
    } else {
      return work();
    }
  } catch (const Failure& failure) {
    return std::unexpected(failure);
  }
}

}  // namespace m31::runtime
