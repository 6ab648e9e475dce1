#include "runtime/isolation/sandbox/file_guard.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <climits>
#include <deque>
#include <filesystem>
#include <mutex>

#include "runtime/base/io/own_folders.h"
#include "runtime/isolation/sandbox/attenuation.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

constexpr int followed_links_max = 40;  // Linux has the same limit.

struct PrivatePaths {
  PrivatePaths() {
    for (const std::string& folder : {state_directory(), data_directory(), runtime_directory()})
      if (!folder.empty()) own.push_back(resolved_path(folder));
    if (const char* const home = std::getenv("HOME"); home && *home)
      for (const char* const name : {"/.ssh", "/.aws"}) credentials.push_back(resolved_path(home + std::string(name)));
  }
  std::mutex mutex;
  std::vector<std::string> own, credentials;
};

// It is never destroyed, because other threads may still use it while the process exits.
PrivatePaths& private_paths_of_process() {
  static auto* const paths = new PrivatePaths;
  return *paths;
}

bool is_same_or_below(std::string_view path, std::string_view folder) {
  return path.starts_with(folder) && (path.size() == folder.size() || path[folder.size()] == '/');
}

bool names_its_files(const Sandbox* sandbox) {
  return sandbox && std::ranges::any_of(sandbox->attenuations("host"), &Attenuation::has_only);
}

std::string link_to_descriptor(int fd) { return "/proc/self/fd/" + std::to_string(fd); }

}  // namespace

std::string resolved_path(const std::string& path, bool follows_last) {
  namespace fs = std::filesystem;
  if (path.size() >= PATH_MAX) return path;
  std::error_code error;
  const fs::path given(path);
  fs::path real = given.is_absolute() ? fs::path("/") : fs::current_path(error);
  std::deque<fs::path> parts(given.begin(), given.end());
  for (int links = 0; !parts.empty();) {
    const fs::path part = std::move(parts.front());
    parts.pop_front();
    if (part.empty() || part == ".") continue;
    real = part.has_root_directory() ? fs::path("/") : part == ".." ? real.parent_path() : real / part;
    const bool follows = (follows_last || !parts.empty()) && links < followed_links_max;
    if (const fs::path target = follows ? fs::read_symlink(real, error) : fs::path(); !target.empty()) {
      ++links;
      real = real.parent_path();
      parts.insert(parts.begin(), target.begin(), target.end());
    }
  }
  return real;
}

void keep_private(const std::string& path) {
  PrivatePaths& paths = private_paths_of_process();
  const std::string real = resolved_path(path);
  const std::lock_guard lock(paths.mutex);
  if (std::ranges::count(paths.own, real) == 0) paths.own.push_back(real);
}

std::vector<std::string> private_paths(bool with_credentials) {
  PrivatePaths& paths = private_paths_of_process();
  const std::lock_guard lock(paths.mutex);
  std::vector<std::string> all = paths.own;
  if (with_credentials) all.insert(all.end(), paths.credentials.begin(), paths.credentials.end());
  return all;
}

bool is_private_path(const std::string& real) {
  if (real.starts_with("/proc/") && (real.ends_with("/environ") || real.ends_with("/mem") || real == "/proc/kcore"))
    return true;
  return std::ranges::any_of(private_paths(true), [&](const auto& each) { return is_same_or_below(real, each); });
}

bool has_private_path_below(const std::string& real) {
  return std::ranges::any_of(private_paths(true), [&](const auto& each) { return is_same_or_below(each, real); });
}

bool is_guarded(const Sandbox* sandbox) { return sandbox && !sandbox->only_limits(); }

bool may_use_resolved(const Sandbox* sandbox, const std::string& real) {
  const auto allows = [&](const Attenuation* each) { return each->allows_file(real); };
  return !is_guarded(sandbox) || (!is_private_path(real) && std::ranges::all_of(sandbox->attenuations("host"), allows));
}

std::string path_of_open(int fd) {
  constexpr std::string_view mark = " (deleted)";
  std::error_code error;
  std::string real = std::filesystem::read_symlink(link_to_descriptor(fd), error);
  if (struct stat status{}; real.ends_with(mark) && ::fstat(fd, &status) == 0 && status.st_nlink == 0)
    real.resize(real.size() - mark.size());
  return real;
}

bool may_use_open(const Sandbox* sandbox, int fd) {
  if (!is_guarded(sandbox)) return true;
  const std::string real = path_of_open(fd);
  return !real.empty() && may_use_resolved(sandbox, real);
}

PinnedPath::PinnedPath(const Sandbox* sandbox, const std::string& path, bool follows_last) : path_(path) {
  if (!names_its_files(sandbox) || path == "/dev/stdout" || path == "/dev/stderr") return;
  const std::filesystem::path real = resolved_path(path, follows_last);
  folder_.reset(::open(real.parent_path().c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  error_ = folder_.is_open() ? 0 : errno;
  if (error_) return;
  const std::filesystem::path folder = path_of_open(folder_.get());
  if (folder.empty() || !may_use_resolved(sandbox, folder / real.filename())) error_ = EACCES;
  path_ = link_to_descriptor(folder_.get()) / real.filename();
}

int make_granted_folders(const Sandbox* sandbox, const std::string& path) {
  std::error_code error;
  if (!names_its_files(sandbox)) return std::filesystem::create_directories(path, error), error.value();
  std::filesystem::path folder;
  for (const std::filesystem::path& part : std::filesystem::path(resolved_path(path))) {
    folder /= part;
    if (std::filesystem::is_directory(folder, error)) continue;
    const PinnedPath pinned(sandbox, folder, false);
    if (pinned.error()) return pinned.error();
    if (std::filesystem::create_directory(pinned.path(), error); error) return error.value();
  }
  return 0;
}

}  // namespace m31::runtime
