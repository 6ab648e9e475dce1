#include "runtime/drivers/sh/private_folder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <mutex>
#include <set>

#include "runtime/drivers/host_files.h"

namespace m31::runtime {
namespace {

namespace fs = std::filesystem;

// On a network file system, another machine may not see the lock of a folder. So each machine only removes its own.
std::string private_folder_prefix() {
  char host[65] = {};
  ::gethostname(host, sizeof host - 1);
  std::ranges::replace(host, '/', '-');
  return fmt::format(".m31-task-{}@", static_cast<const char*>(host));
}

Fd open_folder_itself(const fs::path& path) {
  return Fd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
}

void remove_abandoned_folders(const fs::path& parent) {
  static std::mutex mutex;
  static std::set<fs::path> swept;
  if (const std::lock_guard lock(mutex); !swept.insert(parent).second) return;
  const std::string prefix = private_folder_prefix();
  std::error_code error;
  for (fs::directory_iterator entry(parent, error); !error && entry != fs::directory_iterator();
       entry.increment(error)) {
    if (!entry->path().filename().native().starts_with(prefix)) continue;
    const Fd folder = open_folder_itself(entry->path());
    struct stat status {};
    if (::fstat(folder.get(), &status) == 0 && status.st_uid == ::geteuid() &&
        ::flock(folder.get(), LOCK_EX | LOCK_NB) == 0)
      remove_whole(entry->path());
  }
}

}  // namespace

std::expected<std::unique_ptr<PrivateFolder>, Failure> PrivateFolder::make_in(const fs::path& parent) {
  std::error_code error;
  const fs::path real = fs::canonical(parent, error);
  if (error) return std::unexpected(file_failure("make a folder in", parent.native(), error.value()));
  remove_abandoned_folders(real);
  // Another process may take the folder for an abandoned one before it is locked.
  for (;;) {
    std::string path = real / (private_folder_prefix() + "XXXXXX");
    if (!::mkdtemp(path.data())) return std::unexpected(file_failure("make a folder in", real.native(), errno));
    Fd lock = open_folder_itself(path);
    if (!lock.is_open() && errno != ENOENT) return std::unexpected(file_failure("open", path, errno));
    const bool is_taken = ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    if (!is_taken && ::access(path.c_str(), F_OK) == 0)
      return std::unique_ptr<PrivateFolder>(new PrivateFolder(path, std::move(lock)));
  }
}

PrivateFolder::~PrivateFolder() { remove_whole(path_); }

std::expected<fs::path, Failure> folder_for_sent_files() {
  const char *const cache = std::getenv("XDG_CACHE_HOME"), *const home = std::getenv("HOME");
  std::error_code ignored;
  const fs::path usual = cache && *cache ? fs::path(cache) : fs::path(home && *home ? home : "/dev/null") / ".cache";
  fs::create_directories(usual, ignored);
  for (const fs::path& folder :
       {usual / "m31-tasks", fs::temp_directory_path(ignored) / fmt::format("m31-tasks-{}", ::geteuid())}) {
    ::mkdir(folder.c_str(), 0700);
    struct stat status {};
    const bool is_own = ::lstat(folder.c_str(), &status) == 0 && status.st_uid == ::geteuid();
    if (is_own && ::access(folder.c_str(), W_OK) == 0) return fs::absolute(folder, ignored);
  }
  return std::unexpected(Failure{ErrorKind::io_error,
                                 "cannot make a folder for the files of programs in " + usual.native() +
                                     " or in $TMPDIR: set XDG_CACHE_HOME for the agent",
                                 EACCES});
}

void remove_whole(const fs::path& path) {
  std::error_code error;
  fs::remove_all(path, error);
  if (!error || !fs::is_directory(fs::symlink_status(path, error))) return;
  ::chmod(path.c_str(), 0700);
  for (fs::recursive_directory_iterator entry(path, error), end; !error && entry != end; entry.increment(error))
    if (fs::is_directory(entry->symlink_status(error))) ::chmod(entry->path().c_str(), 0700);
  fs::remove_all(path, error);
}

bool stays_inside(const fs::path& path) {
  return !path.empty() && path.is_relative() && !path.native().contains('\0') && path.lexically_normal() != "." &&
         std::count(path.begin(), path.end(), "..") == 0;
}

}  // namespace m31::runtime
