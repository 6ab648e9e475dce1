// Reads the arguments of a call from a request: from the query of a GET, or the JSON of a POST. It is pure.
#pragma once

#include "kernel/data/query_text.h"
#include "kernel/data/typed_json.h"
#include "runtime/drivers/publish/route.h"

namespace m31::runtime::publish {

// These return a Map[String, Any] by the names of the parameters. It lacks those that take their default.
data::ReadValue arguments_of_query(const Route& route, const data::QueryPairs& pairs, bool is_of_form);
data::ReadValue arguments_of_body(const Route& route, std::string_view body);
// The body is the message itself, and its name in the result is "".
data::ReadValue message_of_body(const Route& route, std::string_view body);

}  // namespace m31::runtime::publish
