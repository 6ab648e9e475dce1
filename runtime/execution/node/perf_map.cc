#include "runtime/execution/node/perf_map.h"

#include <fcntl.h>
#include <fmt/format.h>

#include "kernel/jit/jit.h"
#include "runtime/base/io/fd.h"

namespace m31::runtime {

void write_perf_map_if_asked() {
  if (const char* set = std::getenv("M31_JIT"); !set || std::string_view(set) != "perf") return;
  static const int file = [] {
    const std::string path = fmt::format("/tmp/perf-{}.map", ::getpid());
    ::unlink(path.c_str());
    return ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0600);
  }();
  jit::tell_of_compiled([](const code::FnCode& code, const void* begin, std::size_t bytes) {
    write_all(file,
              fmt::format("{:x} {:x} m31:{}\n", reinterpret_cast<std::uintptr_t>(begin), bytes, code.instance->name));
  });
}

}  // namespace m31::runtime
