#include "runtime/sessions/session/module_files.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <vector>

#include "kernel/base/strings.h"

namespace m31::runtime {

namespace {

constexpr off_t module_bytes_max = off_t{16} << 20;

std::optional<types::ModuleText> read_file(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return std::nullopt;
  std::optional<types::ModuleText> module;
  struct stat about {};
  if (::fstat(fd, &about) == 0 && S_ISREG(about.st_mode)) module = {path, "", about.st_size > module_bytes_max};
  if (module && !module->is_too_large) {
    std::string* const text = &module->text;
    text->resize(static_cast<std::size_t>(about.st_size));
    std::size_t done = 0;
    while (done < text->size()) {
      const ssize_t n = ::read(fd, text->data() + done, text->size() - done);
      if (n < 0 && errno == EINTR) continue;
      if (n <= 0) break;
      done += static_cast<std::size_t>(n);
    }
    text->resize(done);
  }
  ::close(fd);
  return module;
}

bool is_plain(std::string_view name) {
  for (char c : name)
    if (c == '/' || c == '\0') return false;
  return !name.empty() && !name.starts_with('.');
}

}  // namespace

void ModuleFiles::prefer(std::vector<types::FoundModule> sent) {
  const std::lock_guard lock(mutex_);
  sent_ = std::move(sent);
}

std::optional<types::ModuleText> ModuleFiles::find_sent(std::string_view name, std::string_view from) {
  const std::lock_guard lock(mutex_);
  const auto sent = std::ranges::find_if(sent_, [&](const auto& each) { return each.name == name && each.from == from; });
  return sent == sent_.end() ? std::nullopt : std::optional(sent->module);
}

std::optional<types::ModuleText> ModuleFiles::load(std::string_view name, std::string_view from) {
  if (std::optional<types::ModuleText> sent = find_sent(name, from)) return sent;
  const bool is_file_only = name.starts_with(file_prefix);
  if (is_file_only) name.remove_prefix(file_prefix.size());
  if (!is_plain(name)) return std::nullopt;
  std::string file(name);
  std::ranges::replace(file, '.', '/');
  std::vector<std::string> folders;
  if (from.ends_with(".m31"))
    if (const std::size_t slash = from.rfind('/'); slash != std::string_view::npos) folders.emplace_back(from.substr(0, slash + 1));
  folders.emplace_back();
  if (const char* path = std::getenv("M31_PATH"))
    for (std::string_view rest = path; !rest.empty();)
      if (const std::string_view folder = take_part(rest, ':'); !folder.empty())
        folders.push_back(std::string(folder) + "/");
  for (const std::string& folder : folders) {
    const std::string path = folder + file + ".m31";
    if (std::optional<types::ModuleText> module = read_file(path)) return module;
  }
  if (!read_stored_ || is_file_only) return std::nullopt;
  const std::string stored = "/m31/" + file + ".m31";
  if (std::optional<std::string> text = read_stored_(stored, module_bytes_max)) return types::ModuleText{"/fs" + stored, std::move(*text)};
  return std::nullopt;
}

}  // namespace m31::runtime
