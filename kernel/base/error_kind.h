// ErrorKind: which type of the module `errors` the VM, a native function or a driver raises.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string_view>

namespace m31 {

inline constexpr std::string_view error_kind_names[] = {
#define ERROR_KIND(enumerator, type) #type,
#include "kernel/base/error_kinds.def"
#undef ERROR_KIND
};

enum class ErrorKind : std::uint8_t {
#define ERROR_KIND(enumerator, type) enumerator,
#include "kernel/base/error_kinds.def"
#undef ERROR_KIND
  last = std::size(error_kind_names) - 1,  // The wire codec refuses anything greater.
};

// Returns the name that programs use for the type, such as "IndexError".
constexpr std::string_view name_of(ErrorKind kind) { return error_kind_names[static_cast<std::size_t>(kind)]; }

}  // namespace m31
