// The shared libraries that the portable archive brings along (packaging/archive.py). They lie beside the helpers, and
// have `-m31` in their names, so that no library of the system takes one for its own dependency. Other installations
// have none.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace m31::runtime {

std::vector<std::string> paths_of_bundled_libraries();

// Opens the bundled copy of a library such as `libzmq.so.5`, or else that of the system. Returns null if that fails.
void* open_library(std::string_view name);

// Opens a plug-in that uses libraries of the system. Returns null if that fails, and `dlerror` then has the reason.
void* open_plugin_of_system(const std::string& path);

}  // namespace m31::runtime
