// Loads m31_json.so (kernel/data/json_plugin.h).
#pragma once

#include "kernel/data/json_plugin.h"

namespace m31::runtime {

// Returns null if the plugin or simdjson is not installed; JSON is then read more slowly. Thread: any.
data::JsonParser* make_json_parser(std::uint32_t version);

// A process that confines itself has to do this while it can still open files.
inline void load_json_plugin() {
  if (data::JsonParser* const parser = make_json_parser(data::json_plugin_version)) parser->destroy();
}

}  // namespace m31::runtime
