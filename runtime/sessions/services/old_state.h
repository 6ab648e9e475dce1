// Reads the state of a service that release 0.5.0 has saved. That release only kept it in a register of the service's
// fibril. This build cannot restore that fibril, because it lacks its bytecode, but it can read plain values from it.
// The layouts here are those of that release, and do not follow the present ones.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "kernel/data/datum.h"

namespace m31::runtime::services {

// Returns that of the cell in which the fibril began, or nothing if this is not such a row.
std::optional<std::uint32_t> generation_of_old_fibril(std::string_view row);
// The row does not record the type, so only the shape of the value can be checked (see service_starts.h).
std::optional<data::Datum> state_in_old_fibril(std::string_view row, const types::Type* type);

}  // namespace m31::runtime::services
