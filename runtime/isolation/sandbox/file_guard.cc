#include "runtime/isolation/sandbox/file_guard.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <climits>
#include <deque>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <tuple>

#include "runtime/base/io/own_folders.h"
#include "runtime/isolation/sandbox/attenuation.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

constexpr int followed_links_max = 40;  // Linux has the same limit.

constexpr std::size_t unchecked_stores_max = 32;  // A longer list loses the stores whose folders no longer exist.

// Each path in this file ends with a NUL. Readers and writers lock it.
std::string list_of_stores() { return state_directory() + "/stores"; }

std::vector<std::string> paths_in(const std::string& list) {
  std::vector<std::string> paths;
  std::ifstream file(list);
  for (std::string path; std::getline(file, path, '\0') && !file.eof();) paths.push_back(path);
  return paths;
}

// If the list cannot be written, only this process hides the store.
void add_to_stores(const std::string& real) {
  const std::string list = list_of_stores();
  std::error_code ignored;
  if (state_directory().empty()) return;
  std::filesystem::create_directories(state_directory(), ignored);
  const Fd file(::open(list.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (::flock(file.get(), LOCK_EX) != 0) return;
  std::vector<std::string> paths = paths_in(list);
  if (std::ranges::count(paths, real) > 0) return;
  // The newest entries stay, because their processes may not have created the folders yet.
  if (paths.size() > unchecked_stores_max) {
    const auto newest = paths.end() - unchecked_stores_max / 2;
    const auto is_gone = [](const std::string& path) {
      return ::access(std::filesystem::path(path).parent_path().c_str(), F_OK) != 0 && errno == ENOENT;
    };
    paths.erase(std::remove_if(paths.begin(), newest, is_gone), newest);
  }
  std::string text;
  for (const std::string& path : paths) text += path + '\0';
  text += real + '\0';
  if (write_all(file.get(), text)) std::ignore = ::ftruncate(file.get(), static_cast<off_t>(text.size()));
}

// These are in the home folder.
constexpr std::array credential_names{"/.ssh",    "/.gnupg",           "/.netrc",  "/.git-credentials",
                                      "/.aws",    "/.azure",           "/.kube",   "/.config/gcloud",
                                      "/.pgpass", "/.pg_service.conf", "/.my.cnf", "/.docker/config.json"};

struct PrivatePaths {
  PrivatePaths() {
    for (const std::string& folder : {state_directory(), data_directory(), runtime_directory()})
      if (!folder.empty()) own.push_back(resolved_path(folder));
    if (const char* const home = std::getenv("HOME"); home && *home)
      for (const char* const name : credential_names) credentials.push_back(resolved_path(home + std::string(name)));
  }

  void read_stores_if_changed() {
    struct stat status {};
    if (::stat(list.c_str(), &status) != 0) return;
    const std::tuple now{status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec};
    if (now == version) return;
    version = now;
    const Fd lock(::open(list.c_str(), O_RDONLY | O_CLOEXEC));
    ::flock(lock.get(), LOCK_SH);
    stores = paths_in(list);
  }

  const std::string list = list_of_stores();
  std::mutex mutex;
  std::vector<std::string> own, credentials, stores;
  std::tuple<off_t, time_t, long> version;  // of the list, when it was read into `stores`
};

// It is never destroyed, because other threads may still use it while the process exits.
PrivatePaths& private_paths_of_process() {
  static auto* const paths = new PrivatePaths;
  return *paths;
}

bool is_same_or_below(std::string_view path, std::string_view folder) {
  if (folder.ends_with('*')) return path.starts_with(folder.substr(0, folder.size() - 1));
  return path.starts_with(folder) && (path.size() == folder.size() || path[folder.size()] == '/');
}

std::vector<std::string> private_patterns(bool with_credentials) {
  PrivatePaths& paths = private_paths_of_process();
  const std::lock_guard lock(paths.mutex);
  paths.read_stores_if_changed();
  std::vector<std::string> all = paths.own;
  for (const std::string& store : paths.stores)
    if (std::ranges::count(paths.own, store) == 0) all.push_back(store);
  if (with_credentials) all.insert(all.end(), paths.credentials.begin(), paths.credentials.end());
  return all;
}

}  // namespace

bool names_its_files(const Sandbox* sandbox) {
  return sandbox && std::ranges::any_of(sandbox->attenuations("host"), &Attenuation::has_only);
}

std::string link_to_descriptor(int fd) { return "/proc/self/fd/" + std::to_string(fd); }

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
  if (std::ranges::any_of(paths.own, [&](const auto& each) { return is_same_or_below(real, each); })) return;
  paths.own.push_back(real);
  add_to_stores(real);
}

std::vector<std::string> private_paths(bool with_credentials) {
  namespace fs = std::filesystem;
  std::vector<std::string> all;
  for (const std::string& pattern : private_patterns(with_credentials)) {
    if (!pattern.ends_with('*')) {
      all.push_back(pattern);
      continue;
    }
    std::error_code error;
    for (fs::directory_iterator at(fs::path(pattern).parent_path(), error), end; !error && at != end;
         at.increment(error))
      if (is_same_or_below(at->path().native(), pattern)) all.push_back(at->path());
  }
  return all;
}

bool is_private_path(const std::string& real) {
  if (real.starts_with("/proc/") && (real.ends_with("/environ") || real.ends_with("/mem") || real == "/proc/kcore"))
    return true;
  return std::ranges::any_of(private_patterns(true), [&](const auto& each) { return is_same_or_below(real, each); });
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

int granted_status(const Sandbox* sandbox, const std::string& path, bool follows_last, struct stat& status) {
  const PinnedPath pinned(sandbox, path, follows_last);
  if (pinned.error()) return pinned.error();
  const int flags = follows_last && !pinned.is_pinned() ? 0 : AT_SYMLINK_NOFOLLOW;
  if (::fstatat(AT_FDCWD, pinned.path().c_str(), &status, flags) != 0) return errno;
  if (pinned.is_pinned()) return follows_last && S_ISLNK(status.st_mode) ? ELOOP : 0;
  return is_guarded(sandbox) && !may_use_resolved(sandbox, resolved_path(path, follows_last)) ? EACCES : 0;
}

// A pattern may pass through a link, which may have changed since. So each name has to exist where it is granted.
bool erase_not_granted(const Sandbox* sandbox, std::vector<std::string>& paths) {
  struct stat status {};
  const auto is_hidden = [&](const std::string& path) { return granted_status(sandbox, path, false, status) != 0; };
  return is_guarded(sandbox) && std::erase_if(paths, is_hidden) > 0;
}

Fd open_folder_without_links(const std::string& path, bool creates, int from) {
  constexpr int flags = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
  Fd folder(::openat(from, path.starts_with('/') ? "/" : ".", flags));
  for (const std::filesystem::path& name : std::filesystem::path(path).relative_path()) {
    if (name.empty() || !folder.is_open()) break;
    const int refusal = creates && ::mkdirat(folder.get(), name.c_str(), 0777) != 0 ? errno : 0;
    const int inner = ::openat(folder.get(), name.c_str(), flags);
    const int error = errno == ENOENT && refusal && refusal != EEXIST ? refusal : errno;
    folder.reset(inner);
    errno = error;
  }
  return folder;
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

int make_folders_for(const Sandbox* sandbox, const std::string& file) {
  if (!names_its_files(sandbox)) return make_granted_folders(sandbox, std::filesystem::path(file).parent_path());
  const std::filesystem::path real = resolved_path(file, false);
  if (!may_use_resolved(sandbox, real)) return EACCES;
  return open_folder_without_links(real.parent_path(), true).is_open() ? 0 : errno;
}

}  // namespace m31::runtime
