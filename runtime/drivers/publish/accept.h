// Reads the Accept header of a request (RFC 9110, section 12.5.1). It is pure.
#pragma once

#include <optional>
#include <string_view>

#include "kernel/data/row_query.h"

namespace m31::runtime::publish {

// Returns the format that the client prefers, or nothing if the route's default is as good as any.
std::optional<data::TextFormat> accepted_format(std::string_view accept);
// Returns whether it names server-sent events, and gives no format a higher weight.
bool accepts_events(std::string_view accept);

}  // namespace m31::runtime::publish
