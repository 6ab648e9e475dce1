// RowsLost is thrown if the rows of a table on agents can neither be fetched nor made again. A program sees an IoError.
#pragma once

#include <stdexcept>

namespace m31::vm {

struct RowsLost : std::runtime_error {
  using runtime_error::runtime_error;
};

}  // namespace m31::vm
