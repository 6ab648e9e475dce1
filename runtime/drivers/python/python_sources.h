// The files of the package `m31` that a worker needs. They are embedded, so that a node only needs an interpreter.
#pragma once

#include "kernel/base/library.h"

namespace m31::runtime {

std::span<const LibrarySource> python_sources();

}  // namespace m31::runtime
