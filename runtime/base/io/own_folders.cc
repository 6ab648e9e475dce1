#include "runtime/base/io/own_folders.h"

#include <unistd.h>

#include <cstdlib>

namespace m31::runtime {

std::string state_directory() {
  const char *const state = std::getenv("XDG_STATE_HOME"), *const home = std::getenv("HOME");
  if (state && *state == '/') return std::string(state) + "/m31";
  return home && *home ? std::string(home) + "/.local/state/m31" : "";
}

std::string data_directory() {
  const char *const data = std::getenv("XDG_DATA_HOME"), *const home = std::getenv("HOME");
  if (data && *data == '/') return std::string(data) + "/m31";
  return home && *home == '/' ? std::string(home) + "/.local/share/m31" : "";
}

std::string runtime_directory() {
  const char* const runtime = std::getenv("XDG_RUNTIME_DIR");
  return runtime && *runtime == '/' ? std::string(runtime) + "/m31" : "/tmp/m31-" + std::to_string(::geteuid());
}

}  // namespace m31::runtime
