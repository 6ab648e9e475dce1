#include "runtime/drivers/bundled_libraries.h"

#include <dlfcn.h>
#include <unistd.h>

#include <filesystem>

#include "runtime/base/processes/beside.h"

namespace m31::runtime {
namespace {

constexpr std::string_view bundled_ending = "-m31.so";

// m31-kernel is linked with ZeroMQ, and so with OpenSSL and Kerberos, whose symbols then precede those of any plug-in.
bool has_bundled_symbols_in_global_scope() {
  Dl_info where{};
  const void* const symbol = ::dlsym(RTLD_DEFAULT, "zmq_ctx_new");
  return symbol && ::dladdr(symbol, &where) != 0 && std::string_view(where.dli_fname).contains(bundled_ending);
}

}  // namespace

std::vector<std::string> paths_of_bundled_libraries() {
  namespace fs = std::filesystem;
  std::vector<std::string> paths;
  std::error_code failure;
  for (fs::directory_iterator file(fs::path(beside_executable("m31-parse")).parent_path(), failure);
       !failure && file != fs::directory_iterator(); file.increment(failure))
    if (const std::string name = file->path().filename(); name.starts_with("lib") && name.contains(bundled_ending))
      paths.push_back(file->path());
  return paths;
}

void* open_library(std::string_view name) {
  constexpr std::string_view ending = ".so";
  const std::string bundled =
      beside_executable(std::string(name).replace(name.find(ending), ending.size(), bundled_ending));
  return ::dlopen((::access(bundled.c_str(), F_OK) == 0 ? bundled : std::string(name)).c_str(), RTLD_NOW | RTLD_LOCAL);
}

// A newer libssl must not call an older libcrypto. Deep binding is not the rule, because it defeats LD_PRELOAD.
void* open_plugin_of_system(const std::string& path) {
  return ::dlopen(path.c_str(), RTLD_NOW | RTLD_LOCAL | (has_bundled_symbols_in_global_scope() ? RTLD_DEEPBIND : 0));
}

}  // namespace m31::runtime
