// A table as HTML. Every text in it is escaped. Pure.
#pragma once

#include "kernel/data/grid.h"

namespace m31::jupyter {

std::string html_table(const data::Grid& grid);   // REQUIRES: it has columns

}  // namespace m31::jupyter
