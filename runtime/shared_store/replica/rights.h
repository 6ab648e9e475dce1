// What a caller may ask of the shared store. It is pure.
#pragma once

#include <span>

#include "runtime/shared_store/protocol/protocol.h"
#include "store/store.h"

namespace m31::runtime::replication {

// Returns why the caller may not ask this, or nothing.
std::optional<store::Error> denial_of(const Caller& caller, const Question& question, std::span<const Grant> grants);

}  // namespace m31::runtime::replication
