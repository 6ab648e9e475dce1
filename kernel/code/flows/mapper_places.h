// The third argument of `flow.begin` says where the mappers of a flow may run.
#pragma once

#include <cstdint>

namespace m31::code {

enum class MapperPlaces : std::uint8_t {
  anywhere,
  here,    // The result is a copy of the input, so agents would only send back all that they have read.
  agents,  // The result is to stay there.
};

}  // namespace m31::code
