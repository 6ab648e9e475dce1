#include "runtime/node/free_memory.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <charconv>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

namespace m31::runtime {

namespace {

constexpr std::uint64_t unknown = std::numeric_limits<std::uint64_t>::max();

std::atomic<std::size_t> process_bytes_max{0};  // 0: what the machine has

// A small file of /proc or /sys, in a buffer of the caller's: there may be no other memory.
class SmallFile {
 public:
  explicit SmallFile(const char* path) {
    const int fd = ::open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return;
    const ssize_t size = ::read(fd, bytes_, sizeof bytes_);
    ::close(fd);
    text_ = {bytes_, size > 0 ? static_cast<std::size_t>(size) : 0};
  }
  SmallFile(const SmallFile&) = delete;
  std::string_view text() const { return text_; }

  // The number behind `name`, or at the beginning.
  std::uint64_t number(std::string_view name = {}) const {
    std::size_t at = name.empty() ? 0 : text_.find(name);
    if (at == std::string_view::npos) return unknown;
    at = text_.find_first_not_of(": \t", at + name.size());
    if (at == std::string_view::npos) return unknown;
    std::uint64_t value = unknown;
    std::from_chars(text_.data() + at, text_.data() + text_.size(), value);
    return value;
  }

 private:
  char bytes_[4096];
  std::string_view text_;
};

std::uint64_t minus(std::uint64_t from, std::uint64_t what) {
  return from == unknown ? unknown : from - std::min(from, what);
}

// Of one control group: what is left below its limit, counting pages of files as free.
std::uint64_t left_in(const std::string& folder, bool is_second) {
  const SmallFile limit((folder + (is_second ? "/memory.max" : "/memory.limit_in_bytes")).c_str());
  const std::uint64_t bytes_max = limit.number();
  if (bytes_max == unknown || bytes_max >= unknown / 4) return unknown;
  const SmallFile used((folder + (is_second ? "/memory.current" : "/memory.usage_in_bytes")).c_str()),
      parts((folder + "/memory.stat").c_str());
  const std::uint64_t files = parts.number(is_second ? "\ninactive_file" : "\ntotal_inactive_file");
  return minus(bytes_max, minus(used.number(), files == unknown ? 0 : files));
}

// Where the control groups of this process lie; in a container, what is seen of them begins at its own.
struct Groups {
  std::string folder, path;
  bool is_second = false;

  Groups() {
    const SmallFile own("/proc/self/cgroup");
    std::string_view text = own.text();
    const std::size_t first = text.find(":memory:"), second = text.find("0::");
    is_second = first == std::string_view::npos;
    const std::size_t at = is_second ? second : first;
    if (at == std::string_view::npos) return;
    text.remove_prefix(at + (is_second ? 3 : 8));
    folder = is_second ? "/sys/fs/cgroup" : "/sys/fs/cgroup/memory";
    path = text.substr(0, text.find('\n'));
  }

  std::uint64_t left() const {
    std::uint64_t least = unknown;
    for (std::string at = path; !folder.empty(); at.resize(at.rfind('/'))) {
      least = std::min(least, left_in(folder + at, is_second));
      if (at.empty() || at.rfind('/') == std::string::npos) break;
    }
    return least;
  }
};

std::atomic<bool> limit_heeds_machine{false};

}  // namespace

void limit_memory(std::size_t bytes_max, bool heeds_machine) {
  limit_heeds_machine.store(heeds_machine);
  process_bytes_max.store(bytes_max);
}

bool has_free_memory(std::size_t bytes) {
  if (const std::size_t bytes_max = process_bytes_max.load()) {
    const SmallFile pages("/proc/self/statm");
    const std::uint64_t resident = pages.number(" ");  // the second
    const bool fits = resident == unknown ||
                      bytes <= minus(bytes_max, resident * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)));
    if (!fits || !limit_heeds_machine.load()) return fits;
  }
  static const Groups groups;
  const SmallFile machine("/proc/meminfo");
  const std::uint64_t available_kib = machine.number("MemAvailable"), swap_kib = machine.number("SwapFree");
  std::uint64_t left = groups.left();
  if (available_kib != unknown) left = std::min(left, 1024 * (available_kib + (swap_kib == unknown ? 0 : swap_kib)));
  return bytes <= left - left / 16;  // for what is taken unasked, here and elsewhere
}

}  // namespace m31::runtime
