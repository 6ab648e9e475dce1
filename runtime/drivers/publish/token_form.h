// A random token of a server is a prefix and hexadecimal digits. The prefix lets a notebook recognise it.
#pragma once

#include <cstddef>
#include <string_view>

namespace m31::runtime::publish {

inline constexpr std::string_view token_prefix = "m31t_";
inline constexpr std::size_t token_digits = 32;

}  // namespace m31::runtime::publish
