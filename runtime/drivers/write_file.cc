// write_whole (host_files.h): a file that appears, or is replaced, at once. Until then it has no name, so that nothing
// is left of it when this process is killed. Where files cannot be without a name (NFS, FUSE, old overlays) it has one
// that the next writer of the same file takes over.
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <atomic>
#include <charconv>
#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "runtime/base/io/fd.h"
#include "runtime/drivers/host_files.h"
#include "runtime/isolation/sandbox/file_guard.h"

namespace m31::runtime {
namespace {

using Status = struct stat;
// Writes the contents, and may be called again for another descriptor. If it fails, it sets errno.
using Fill = std::function<bool(int fd)>;

// Some file systems tell of a full disk only when a descriptor is closed; any of the file will do.
int late_error(int fd) {
  const int copy = fcntl(fd, F_DUPFD_CLOEXEC, 3);
  return copy >= 0 && close(copy) != 0 ? errno : 0;
}

int write_whole_to(int fd, const Fill& fill) { return fill(fd) ? late_error(fd) : errno; }

// Otherwise a power failure could leave the name with neither the old contents nor the new ones.
int write_replacement(int fd, const Fill& fill, const Status* old) {
  const int error = write_whole_to(fd, fill);
  return error == 0 && old && old->st_size > 0 && fdatasync(fd) != 0 && errno != EINVAL ? errno : error;
}

Fill with_bytes(std::string_view bytes) {
  return [bytes](int fd) { return write_all(fd, bytes); };
}

bool copy_all(int from, int to) {
  std::string part(std::size_t{256} << 10, '\0');
  for (off_t offset = 0;;) {
    const ssize_t got = pread(from, part.data(), part.size(), offset);
    if (got <= 0 || !write_all(to, {part.data(), static_cast<std::size_t>(got)})) return got == 0;
    offset += got;
  }
}

int link_flag(const PinnedPath& target) { return target.is_pinned() ? O_NOFOLLOW : 0; }

int write_in_place(const std::string& path, const Fill& fill, int flags) {
  const Fd fd(open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOCTTY | flags, 0666));
  return fd.is_open() ? write_whole_to(fd.get(), fill) : errno;
}

// As the file that it replaces, as far as we may.
void take_after(int fd, const Status& old) {
  Status made{};
  const bool is_anothers = fstat(fd, &made) == 0 && (made.st_uid != old.st_uid || made.st_gid != old.st_gid);
  const bool is_given = !is_anothers || fchown(fd, old.st_uid, old.st_gid) == 0;
  // Who runs as somebody else must not do so with what we write.
  fchmod(fd, old.st_mode & (is_given ? 07777 : 01777));
}

std::string folder_of(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == path.npos ? "." : path.substr(0, slash + 1);
}

// A reader of the folder must not take a temporary file for further rows.
std::string with_hidden_name(std::string path) { return path.insert(path.rfind('/') + 1, "."); }

// Gives a file without a name this one; EEXIST when there is one.
int name_file(int fd, const std::string& path) {
  return linkat(AT_FDCWD, ("/proc/self/fd/" + std::to_string(fd)).c_str(), AT_FDCWD, path.c_str(), AT_SYMLINK_FOLLOW) ==
                 0
             ? 0
             : errno;
}

int move_over(const std::string& aside, const std::string& path) {
  if (rename(aside.c_str(), path.c_str()) == 0) return 0;
  const int error = errno;
  unlink(aside.c_str());
  return error;
}

// `old`: of the file that is replaced, or null. Nothing: this file cannot be given a name there.
std::optional<int> fill_and_name(const Fd& fd, const std::string& path, const Fill& fill, const Status* old) {
  if (old) take_after(fd.get(), *old);
  if (const int error = write_replacement(fd.get(), fill, old)) return error;
  int error = old ? EEXIST : name_file(fd.get(), path);
  // No file is replaced by one without a name: it has another for an instant.
  static std::atomic<unsigned> count{0};
  std::string aside;
  while (error == EEXIST) {
    aside = with_hidden_name(path) + "." + std::to_string(getpid()) + "-" + std::to_string(++count);
    error = name_file(fd.get(), aside);
  }
  if (error) return std::nullopt;
  return aside.empty() ? 0 : move_over(aside, path);
}

// `draft` has the contents already, or is null.
std::optional<int> write_nameless(const std::string& path, const Fill& fill, const Status* old, const Fd* draft) {
  if (const auto done = draft ? fill_and_name(*draft, path, with_bytes({}), old) : std::nullopt) return done;
  const Fd fd(open(folder_of(path).c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, old ? 0600 : 0666));
  return fd.is_open() ? fill_and_name(fd, path, fill, old) : std::nullopt;
}

// A file beside `path` that nobody else writes, be it what a killed writer has left.
Fd open_aside(const std::string& path, std::string& aside) {
  constexpr int writers_max = 100;
  for (int i = 0; i < writers_max; ++i) {
    aside = path + ".m31-unfinished" + (i ? std::to_string(i) : "");
    if (access(aside.c_str(), F_OK) != 0)
      aside = with_hidden_name(aside);  // An earlier release may have left that one.
    Fd fd(open(aside.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0666));
    if (!fd.is_open() && errno != ELOOP) return fd;
    Status opened{}, named{};
    if (fd.is_open() && flock(fd.get(), LOCK_EX | LOCK_NB) == 0 && fstat(fd.get(), &opened) == 0 &&
        lstat(aside.c_str(), &named) == 0 && opened.st_ino == named.st_ino && opened.st_nlink == 1 &&
        opened.st_uid == geteuid() && S_ISREG(opened.st_mode) && ftruncate(fd.get(), 0) == 0)
      return fd;
  }
  return Fd();
}

int write_named(const std::string& path, const Fill& fill, const Status* old, int flags) {
  std::string aside;
  Fd fd = open_aside(path, aside);
  if (!fd.is_open()) return write_in_place(path, fill, flags);  // a folder that is not ours: the file may be
  if (old) take_after(fd.get(), *old);
  // It stays locked meanwhile: another writer would take it for one that was left.
  if (const int error = write_replacement(fd.get(), fill, old)) {
    unlink(aside.c_str());
    return error;
  }
  return move_over(aside, path);
}

// A symbolic link leads to the file that is replaced, but for /dev/stdout and its like: what is printed later has to go
// to the same file.
std::string followed(const std::string& path) {
  Status link{}, target{}, stream{};
  if (lstat(path.c_str(), &link) != 0 || !S_ISLNK(link.st_mode) || stat(path.c_str(), &target) != 0) return path;
  for (const int fd : {0, 1, 2})
    if (fstat(fd, &stream) == 0 && stream.st_ino == target.st_ino && stream.st_dev == target.st_dev) return path;
  const std::unique_ptr<char, decltype(&std::free)> resolved(realpath(path.c_str(), nullptr), &std::free);
  return resolved ? resolved.get() : path;
}

// Returns the inherited descriptor that a path such as /dev/stdout names, if it was redirected to a file, or else -1.
// Opening that path again would erase what `>>` has kept, and would not share the position with other output.
int redirected_descriptor(std::string_view path) {
  int fd = path == "/dev/stdout" ? STDOUT_FILENO : path == "/dev/stderr" ? STDERR_FILENO : -1;
  for (const std::string_view folder : {"/dev/fd/", "/proc/self/fd/"})
    if (path.starts_with(folder) && std::from_chars(path.begin() + folder.size(), path.end(), fd).ptr != path.end())
      return -1;
  Status status{};
  const bool is_inherited_file =
      fd >= 0 && fcntl(fd, F_GETFD) == 0 && fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
  return is_inherited_file && (fcntl(fd, F_GETFL) & O_ACCMODE) != O_RDONLY ? fd : -1;
}

std::expected<void, Failure> replace_file(const std::string& given, const Fill& fill, const Sandbox* sandbox,
                                          const Fd* draft = nullptr) {
  const PinnedPath target(sandbox, given, true);
  if (target.error()) return std::unexpected(file_failure("write", given, target.error()));
  const std::string path = target.is_pinned() ? target.path() : followed(given);
  Status old{};
  const bool is_there = lstat(path.c_str(), &old) == 0;
  int error = 0;
  if (const int fd = redirected_descriptor(given); fd >= 0)
    error = write_whole_to(fd, fill);
  else if (is_there && !S_ISREG(old.st_mode))
    error = write_in_place(path, fill, link_flag(target));
  else if (is_there && access(path.c_str(), W_OK) != 0)
    error = errno;
  else if (const auto done = write_nameless(path, fill, is_there ? &old : nullptr, draft))
    error = *done;
  else
    error = write_named(path, fill, is_there ? &old : nullptr, link_flag(target));
  if (error) return std::unexpected(file_failure("write", given, error));
  return {};
}

// The folder is held open, because the file would stay behind if a link on its path changed in between.
Fd open_unlinked(const std::string& folder) {
  const Fd held(open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!held.is_open()) return {};
  std::string name = link_to_descriptor(held.get()) + "/.m31-draft-XXXXXX";
  Fd file(mkostemp(name.data(), O_CLOEXEC));
  return file.is_open() && unlink(name.c_str()) == 0 ? std::move(file) : Fd();
}

std::string folder_of(const PinnedPath& target) {
  return folder_of(target.is_pinned() ? target.path() : followed(target.path()));
}

std::string scratch_folder() {
  if (const char* const named = std::getenv("TMPDIR"); named && *named) return named;
  struct statfs system {};
  const bool is_memory = statfs("/tmp", &system) == 0 && system.f_type == TMPFS_MAGIC;
  return is_memory && access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
}

}  // namespace

std::expected<void, Failure> append_to(const std::string& path, std::string_view bytes, const Sandbox* sandbox) {
  if (redirected_descriptor(path) >= 0) return replace_file(path, with_bytes(bytes), sandbox);
  const PinnedPath target(sandbox, path, true);
  if (target.error()) return std::unexpected(file_failure("append to", path, target.error()));
  // O_NONBLOCK: a pipe that nobody reads is an error, not a wait.
  const Fd fd(open(target.path().c_str(),
                   O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOCTTY | O_NONBLOCK | link_flag(target), 0666));
  const int error =
      fd.is_open() && fcntl(fd.get(), F_SETFL, O_APPEND) == 0 ? write_whole_to(fd.get(), with_bytes(bytes)) : errno;
  if (error) return std::unexpected(file_failure("append to", path, error));
  return {};
}

std::expected<void, Failure> write_whole(const std::string& path, std::string_view bytes, const Sandbox* sandbox) {
  return replace_file(path, with_bytes(bytes), sandbox);
}

std::expected<void, Failure> write_whole_from(const std::string& path, const Fd& source, const Sandbox* sandbox) {
  return replace_file(
      path, [&](int fd) { return copy_all(source.get(), fd); }, sandbox);
}

// The folder of the file comes first, because it must have room for the contents anyway. If the sandbox does
// not grant it, publishing the draft reports that.
std::expected<Fd, Failure> open_draft(const std::string& path, const Sandbox* sandbox) {
  const PinnedPath target(sandbox, path, true);
  if (target.error() || redirected_descriptor(path) >= 0) return open_scratch_file();
  const char* const temporary = std::getenv("TMPDIR");
  for (const std::string& folder : {folder_of(target), std::string(temporary ? temporary : "/tmp")}) {
    if (Fd draft = open_unlinked(folder); draft.is_open()) return draft;
    if (errno == ENOENT || errno == ENOTDIR) break;
  }
  return std::unexpected(file_failure("write", path, errno));
}

std::expected<Fd, Failure> open_linkable_draft(const std::string& path, const Sandbox* sandbox) {
  const PinnedPath target(sandbox, path, true);
  if (target.error()) return open_scratch_file();
  // The folder of a device or a pipe, such as /dev, is no place for the contents.
  if (Status old{}; redirected_descriptor(path) >= 0 || (stat(path.c_str(), &old) == 0 && !S_ISREG(old.st_mode)))
    return open_scratch_file();
  if (Fd draft(open(folder_of(target).c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0666)); draft.is_open()) return draft;
  return open_draft(path, sandbox);
}

std::expected<void, Failure> publish_draft(const std::string& path, const Fd& draft, const Sandbox* sandbox) {
  return replace_file(
      path, [&](int fd) { return copy_all(draft.get(), fd); }, sandbox, &draft);
}

std::expected<Fd, Failure> open_scratch_file() {
  Fd file(open(scratch_folder().c_str(), O_TMPFILE | O_RDWR | O_EXCL | O_CLOEXEC, 0600));
  if (!file.is_open()) file = open_unlinked(scratch_folder());
  if (!file.is_open()) return std::unexpected(scratch_failure(errno));
  return file;
}

bool has_scratch_folder() { return access(scratch_folder().c_str(), W_OK | X_OK) == 0; }

Failure scratch_failure(int error) {
  return {ErrorKind::io_error,
          "cannot use a scratch file in " + scratch_folder() + ": " + system_message(error) +
              "; set TMPDIR to a folder with enough free space",
          error};
}

}  // namespace m31::runtime
