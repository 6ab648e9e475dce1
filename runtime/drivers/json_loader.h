// Loads m31_json.so (kernel/data/json_plugin.h).
#pragma once

#include "kernel/data/json_plugin.h"

namespace m31::runtime {

// Returns null if the plugin or simdjson is not installed; JSON is then read more slowly. Thread: any.
data::JsonParser* make_json_parser(std::uint32_t version);

}  // namespace m31::runtime
