// Prepares the content of a request for xeus. xeus sends no reply if a field is null or has the wrong type, and some of
// its defaults differ from the protocol's.
#pragma once

#include <expected>
#include <nlohmann/json.hpp>
#include <string>

namespace m31::jupyter {

// Returns the content with a value of the right type for each field that the kernel reads. The error names a field of
// the wrong type.
std::expected<nlohmann::json, std::string> with_all_fields(const std::string& request_type, nlohmann::json content);

}  // namespace m31::jupyter
