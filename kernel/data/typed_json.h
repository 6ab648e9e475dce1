// Reads JSON, or the text of a query parameter, as a value of a given type. It is the inverse of to_json (exchange.h).
// An error names the part that does not fit, as in `items[2].n: expected Int, found "two"`. It is pure.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "kernel/data/rows.h"

namespace m31::data {

using ReadValue = std::expected<Datum, std::string>;

// Returns a tree without types and boxes, in which an array is `items` and an object is `pairs`.
ReadValue read_json_tree(std::string_view text);
// `name` begins the message of an error.
ReadValue json_tree_as(const types::Type* type, const Datum& tree, std::string_view name);

// Strings, numbers, durations, days and times are written bare, and everything else as JSON.
ReadValue read_parameter(const types::Type* type, std::string_view text, std::string_view name);
std::string parameter_text(Typed value);
bool is_bare_parameter(const types::Type* type);

}  // namespace m31::data
