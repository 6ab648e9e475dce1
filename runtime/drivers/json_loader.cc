#include "runtime/drivers/json_loader.h"

#include <dlfcn.h>

#include "runtime/base/processes/beside.h"

namespace m31::runtime {

data::JsonParser* make_json_parser(std::uint32_t version) {
  static const auto make = [] {
    void* const library = dlopen(beside_executable("m31_json.so").c_str(), RTLD_NOW | RTLD_LOCAL);
    return reinterpret_cast<data::MakeJsonParser>(library ? dlsym(library, "m31_make_json_parser") : nullptr);
  }();
  return make ? make(version) : nullptr;
}

}  // namespace m31::runtime
