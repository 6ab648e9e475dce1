#include "runtime/drivers/host_files.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "kernel/calendar/zone.h"
#include "runtime/base/addresses/path_pattern.h"
#include "runtime/base/io/fd.h"
#include "runtime/isolation/sandbox/file_guard.h"

namespace m31::runtime {
namespace {

bool is_pattern(std::string_view text) { return text.find_first_of("*?[{~") != std::string_view::npos; }

constexpr std::size_t folders_max = 1'000'000;

// What glob finds, folders with a slash at their ends.
std::expected<void, Failure> add_found(const std::string& pattern, std::vector<std::string>& paths) {
  glob_t found{};
  const int status = glob(pattern.c_str(), GLOB_NOSORT | GLOB_MARK | GLOB_BRACE | GLOB_TILDE, nullptr, &found);
  for (std::size_t i = 0; status == 0 && i < found.gl_pathc; ++i) paths.emplace_back(found.gl_pathv[i]);
  globfree(&found);
  if (status == GLOB_NOSPACE || status == GLOB_ABORTED)
    return std::unexpected(file_failure("list", pattern, status == GLOB_NOSPACE ? ENOMEM : EIO));
  return {};
}

// A path as a pattern that matches it and nothing else.
std::string quoted(const std::string& path, std::string_view special = "*?[]{},~\\") {
  std::string text;
  for (char c : path) {
    if (special.contains(c)) text += '\\';
    text += c;
  }
  return text;
}

// The pattern with each `**/` for any number of folders, those behind symbolic links and hidden ones left out.
std::expected<void, Failure> add_matches(const std::string& pattern, std::vector<std::string>& paths, std::size_t& folders) {
  std::size_t at = pattern.starts_with("**/") ? 0 : pattern.find("/**/");
  if (at == std::string::npos) {
    if (!pattern.ends_with("/**") && pattern != "**") return add_found(pattern, paths);
    return add_matches(pattern + "/*", paths, folders);
  }
  const bool at_begin = pattern.starts_with("**/");
  const std::string before = at_begin ? "" : pattern.substr(0, at + 1), after = pattern.substr(at + (at_begin ? 3 : 4));
  std::vector<std::string> waiting;
  if (before.empty() || !is_pattern(before)) waiting.push_back(before);
  else if (auto added = add_found(before, waiting); !added) return added;
  while (!waiting.empty()) {
    const std::string folder = std::move(waiting.back());
    waiting.pop_back();
    if (++folders > folders_max)
      return std::unexpected(Failure{ErrorKind::io_error, "`" + pattern + "` searches more than " + std::to_string(folders_max) + " folders", E2BIG});
    if (auto added = add_matches(quoted(folder) + after, paths, folders); !added) return added;
    std::vector<std::string> inside;
    if (auto added = add_found(quoted(folder) + "*/", inside); !added) return added;
    for (std::string& each : inside) {
      struct stat status{};
      const std::string bare = each.substr(0, each.find_last_not_of('/') + 1);
      if (lstat(bare.c_str(), &status) == 0 && S_ISDIR(status.st_mode)) waiting.push_back(bare + "/");
    }
  }
  return {};
}

}  // namespace

Failure file_failure(std::string_view what, std::string_view path, int error) {
  ErrorKind kind = error == ENOENT || error == ENOTDIR                   ? ErrorKind::not_found
                   : error == EACCES || error == EPERM || error == EROFS ? ErrorKind::denied
                                                                         : ErrorKind::io_error;
  return {kind, "cannot " + std::string(what) + " " + std::string(path) + ": " +
                    system_message(error), error};
}

std::string with_home(const std::string& path) {
  if (!path.starts_with('~')) return path;
  const std::string user = path.substr(0, path.find('/'));
  if (user.find_first_of("*?[\\") != std::string::npos) return path;
  glob_t found{};
  const bool is_known = glob(user.c_str(), GLOB_TILDE_CHECK, nullptr, &found) == 0 && found.gl_pathc == 1;
  const std::string home = is_known ? found.gl_pathv[0] : user;
  globfree(&found);
  return home + path.substr(user.size());
}

std::expected<OpenFile, Failure> open_to_read(const std::string& path, const Sandbox* sandbox) {
  // O_NONBLOCK: a named pipe without a writer must not hold up the pool.
  OpenFile file;
  file.fd = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  if (file.fd < 0) return std::unexpected(file_failure("read", path, errno));
  struct stat status{};
  int error = !may_use_open(sandbox, file.fd) ? EACCES : fstat(file.fd, &status) != 0 ? errno : S_ISDIR(status.st_mode) ? EISDIR : 0;
  if (error) {
    close(file.fd);
    return std::unexpected(file_failure("read", path, error));
  }
  file.may_wait = !S_ISREG(status.st_mode) && !S_ISBLK(status.st_mode);
  if (S_ISREG(status.st_mode)) file.size_bytes = static_cast<std::size_t>(status.st_size);
  return file;
}

std::expected<data::Text, Failure> read_whole(const OpenFile& file, const std::string& path) {
  if (file.size_bytes > file_bytes_max)
    return std::unexpected(Failure{ErrorKind::io_error, "cannot read " + path + " whole: it has more than " +
                                                  std::to_string(file_bytes_max >> 30) + " GiB; use `files(..)` to stream it", EFBIG});
  // One byte more than it should have shows its end without a second buffer. Files under /proc have no size.
  std::size_t capacity = std::max<std::size_t>(file.size_bytes + 1, 4096);
  data::Buffer* buffer = data::Buffer::make(capacity);
  std::size_t size_bytes = 0;
  for (;;) {
    ssize_t got = read(file.fd, buffer->bytes + size_bytes, capacity - size_bytes);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) {
      int error = errno;
      buffer->drop();
      return std::unexpected(file_failure("read", path, error));
    }
    size_bytes += static_cast<std::size_t>(got);
    if (got == 0) break;
    if (size_bytes < capacity) continue;
    if (size_bytes > file_bytes_max) {
      buffer->drop();
      return std::unexpected(file_failure("read", path, EFBIG));
    }
    data::Buffer* larger = data::Buffer::make(capacity *= 2);
    std::copy_n(buffer->bytes, size_bytes, larger->bytes);
    buffer->drop();
    buffer = larger;
  }
  if (size_bytes == 0) {
    buffer->drop();
    return data::Text();
  }
  return data::Text(buffer, std::string_view(buffer->bytes, size_bytes));
}

std::expected<std::vector<std::string>, Failure> list_files(const std::string& pattern, std::vector<std::string>* left_out) {
  if (!is_pattern(pattern)) {
    if (access(pattern.c_str(), F_OK) != 0) return std::unexpected(file_failure("find", pattern, errno));
    return std::vector<std::string>{pattern};
  }
  std::vector<std::string> paths;
  // A name that a listing has returned must mean that file, whatever characters it has.
  const std::string exact = with_home(pattern);
  if (struct stat status{}; lstat(exact.c_str(), &status) == 0) {
    if (stat(exact.c_str(), &status) != 0 || !S_ISDIR(status.st_mode)) return std::vector{exact};
    if (left_out) left_out->push_back(exact.ends_with('/') ? exact : exact + "/");
    return paths;
  }
  // glob expands all braces before it looks at any file.
  if (const auto read = PathPattern::read(pattern); !read)
    return std::unexpected(Failure{ErrorKind::value_error, "cannot look for " + pattern + ": " + read.error()});
  std::size_t folders = 0;
  if (auto added = add_matches(pattern, paths, folders); !added) return std::unexpected(added.error());
  const auto is_folder = [](const std::string& path) { return path.ends_with('/'); };
  if (left_out) std::ranges::copy_if(paths, std::back_inserter(*left_out), is_folder);
  std::erase_if(paths, is_folder);
  // Brackets and braces are common in names, as in "sales [2024].csv": if they match nothing, they are taken literally.
  if (paths.empty() && pattern.find_first_of("[{") != std::string::npos && !pattern.contains('\\'))
    return list_files(quoted(pattern, "[]{}"), left_out);
  std::sort(paths.begin(), paths.end());
  paths.erase(std::unique(paths.begin(), paths.end()), paths.end());
  return paths;
}

std::expected<std::string, Failure> working_folder() {
  std::string folder(PATH_MAX, '\0');
  if (!getcwd(folder.data(), folder.size())) return std::unexpected(file_failure("find", "the working folder", errno));
  folder.resize(folder.find('\0'));
  return folder;
}

std::string time_zone() {
  const char* named = std::getenv("TZ");
  std::string_view name = named ? named : "";
  if (name.starts_with(':')) name.remove_prefix(1);
  char link[PATH_MAX];
  if (name.empty()) {
    const ssize_t size = readlink("/etc/localtime", link, sizeof link);
    name = {link, static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
  }
  if (const std::size_t at = name.rfind("zoneinfo/"); at != std::string_view::npos) name.remove_prefix(at + 9);
  if (name.starts_with("Etc/UTC")) name.remove_prefix(4);
  if (calendar::Zone::find(name)) return std::string(name);
  // In TZ "UTC+2" is a rule of POSIX for sure: with brackets it is no longer ambiguous.
  const std::string quoted = name.size() > 3 ? "<" + std::string(name.substr(0, 3)) + ">" + std::string(name.substr(3)) : "";
  return calendar::Zone::find(quoted) ? quoted : "UTC";
}

}  // namespace m31::runtime
