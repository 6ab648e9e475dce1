#include "runtime/cluster/launchers/bootstrap.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/utsname.h>

#include <algorithm>
#include <array>
#include <sstream>

#include "runtime/base/processes/beside.h"
#include "runtime/base/processes/child_process.h"
#include "runtime/cluster/launchers/build_id.h"
#include "runtime/drivers/bundled_libraries.h"

namespace m31::runtime {
namespace {

constexpr std::array copied_programs = {"m31d",   "m31-jail",  "m31-parse",   "m31-duck",
                                        "m31-db", "m31-serve", "m31_http.so", "m31_json.so"};
constexpr std::array parts_of_c_library = {"libc.so", "libm.so", "libdl.so", "libpthread.so", "librt.so"};

// Returns what the dynamic linker lists for m31-parse and the JSON plug-in, which both look beside themselves first.
// The libraries of libcurl are left out, because they have to fit the certificates and settings of the other machine.
std::string list_libraries() {
  const std::string program = beside_executable("m31-parse"), plugin = beside_executable("m31_json.so");
  ChildProcess linker;
  const auto output =
      linker.start({{program, {program}, {}, {"LD_TRACE_LOADED_OBJECTS=1", "LD_PRELOAD=" + plugin}}, STDOUT_FILENO});
  if (!output) return {};
  std::string listing;
  std::array<char, 4096> some{};
  for (ssize_t count = 0; (count = ::read(output->get(), some.data(), some.size())) > 0;)
    listing.append(some.data(), static_cast<std::size_t>(count));
  return listing;
}

bool is_copied_library(const std::string& name) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) || std::string_view("._+-").contains(c); };
  return name.starts_with("lib") && std::ranges::all_of(name, is_plain) &&
         std::ranges::none_of(parts_of_c_library, [&](const char* part) { return name.starts_with(part); });
}

std::expected<std::vector<AgentFile>, std::string> open_agent_files() {
  std::vector<AgentFile> files;
  const auto add = [&](const std::string& name, const std::string& path) {
    Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    const off_t size = file.is_open() ? ::lseek(file.get(), 0, SEEK_END) : 0;
    if (size > 0) files.push_back({name, std::move(file), size});
  };
  for (const char* name : copied_programs) {
    const std::string path = beside_executable(name);
    add(name, path);
    // Turns need none of the helpers.
    if (files.empty()) return std::unexpected("cannot read " + path + " to copy it there: " + system_message(errno));
  }
  // The helpers of the portable archive work with no other libraries than its own.
  const std::vector<std::string> bundled = paths_of_bundled_libraries();
  for (const std::string& path : bundled)
    if (const std::string name = path.substr(path.rfind('/') + 1); is_copied_library(name)) add(name, path);
  std::istringstream listing(bundled.empty() ? list_libraries() : "");
  for (std::string name, rest; listing >> name && std::getline(listing, rest);)
    if (constexpr std::string_view arrow = " => "; rest.starts_with(arrow) && is_copied_library(name))
      add(name, rest.substr(arrow.size(), rest.rfind(" (") - arrow.size()));
  std::ranges::sort(files, {}, &AgentFile::name);
  return files;
}

constexpr std::string_view define_use =
    R"sh(use() {{ v=$("$1" -V 2>/dev/null) || return 0; [ "$v" != "m31d {build}" ] || {{ echo {starting}; exec "$1" --stdio; }}; other=$v; }}; other=; )sh";

constexpr std::string_view use_installed = "use m31d; ";

// A copy would not run on another architecture. `./m31 install` puts m31d into ~/.local/bin, which is not on the PATH
// of a command that sshd runs. This comes before the cache, because machines of both kinds may share a home directory.
constexpr std::string_view use_installed_if_foreign =
    R"sh(m=$(uname -sm); [ "$m" = "{machine}" ] || {{ use m31d; use "${{HOME:-}}/.local/bin/m31d"; )sh"
    R"sh(echo "it is $m, and this m31d is for {machine}, so install m31d {build} there${{other:+ in place of $other}}" >&2; exit 1; }}; )sh";

// A folder in /tmp is only used again if it belongs to this user.
constexpr std::string_view choose_cache =
    R"sh(d=${{XDG_CACHE_HOME:-${{HOME:-/dev/null}}/.cache}}/m31; [ -d "$d" ] || mkdir -p -m 700 "$d" 2>/dev/null && [ -w "$d" ] || {{ )sh"
    R"sh(d=${{TMPDIR:-/tmp}}/m31-cache-$(id -u); mkdir -p -m 700 "$d" && [ -O "$d" ] && {{ [ -L "$d" ] && d=; :; }} || d=; )sh"
    R"sh([ -n "$d" ] || d=$(mktemp -d); }}; f=$d/m31d-{build}-{total}; )sh";

// A copy is whole if each file has its size, and was not written after the copy was complete.
constexpr std::string_view define_whole =
    R"sh(whole() ( cd "$f" && [ -f complete ] && [ "$(echo $(LC_ALL=C wc -c {names} complete))" = "{sizes} 0 complete {total} total" ] || exit 1; )sh"
    R"sh(for p in {names}; do [ -x $p ] || exit 1; [ $p -nt complete ] && exit 1; done; :; ) 2>/dev/null; )sh";

// Each file is asked for by itself, because `head` may read beyond what it passes on.
constexpr std::string_view copy_files =
    R"sh(whole || {{ find "$d" -maxdepth 1 -name "m31d-*" -mtime +30 -exec rm -r {{}} + 2>/dev/null || :; )sh"
    R"sh(t=$(mktemp -d "$f.XXXXXX"); set -- {sizes}; while [ $# -gt 0 ]; do echo {upload}; )sh"
    R"sh(head -c $1 >"$t/$2" && [ $(wc -c <"$t/$2") = $1 ] || {{ rm -r "$t"; exit 1; }}; shift 2; done; )sh"
    R"sh(chmod +x "$t"/*; sync "$t"/* 2>/dev/null || :; : >"$t/complete"; )sh"
    R"sh([ -e "$f" ] && {{ whole || rm -rf "$f"; }}; mv -T "$t" "$f" 2>/dev/null || rm -r "$t"; }}; )sh";

constexpr std::string_view start_agent = R"sh(touch "$f" || :; echo {starting}; exec "$f/m31d" --stdio)sh";

}  // namespace

const std::expected<std::vector<AgentFile>, std::string>& agent_files() {
  static const auto* const files = new auto(open_agent_files());
  return *files;
}

std::string bootstrap_script(const std::vector<AgentFile>& files, bool may_use_installed) {
  utsname system{};
  ::uname(&system);
  std::string names, sizes;
  off_t total_bytes = 0;
  for (const AgentFile& file : files) {
    names += (names.empty() ? "" : " ") + file.name;
    sizes += fmt::format("{}{} {}", sizes.empty() ? "" : " ", file.size_bytes, file.name);
    total_bytes += file.size_bytes;
  }
  const std::string script = fmt::format("set -e; {}{}{}{}{}{}{}", define_use, may_use_installed ? use_installed : "",
                                         use_installed_if_foreign, choose_cache, define_whole, copy_files, start_agent);
  return fmt::format(fmt::runtime(script), fmt::arg("build", build_id()), fmt::arg("total", total_bytes),
                     fmt::arg("machine", fmt::format("{} {}", system.sysname, system.machine)),
                     fmt::arg("names", names), fmt::arg("sizes", sizes), fmt::arg("upload", upload_request),
                     fmt::arg("starting", agent_is_starting));
}

}  // namespace m31::runtime
