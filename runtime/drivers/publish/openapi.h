// Describes the routes of a server in OpenAPI 3.1. It is pure.
#pragma once

#include <span>
#include <string>

#include "runtime/drivers/publish/route.h"

namespace m31::runtime::publish {

std::string openapi_document(std::span<const Route> routes, bool is_public);

}  // namespace m31::runtime::publish
