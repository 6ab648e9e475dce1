// Files of this machine, as the host driver serves them. These functions block: they run on the pool.
// Those that take a sandbox refuse a file that it does not grant (file_guard.h).
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/data/text.h"
#include "runtime/drivers/driver.h"
#include "runtime/base/io/fd.h"

namespace m31::runtime {

inline constexpr std::size_t file_bytes_max = std::size_t{8} << 30;

// Returns the path with the home folder in place of a leading `~` or `~USER`, if there is such a user.
std::string with_home(const std::string& path);

// An open descriptor to read from, and what is known of it.
struct OpenFile {
  int fd = -1;
  std::size_t size_bytes = 0;    // expected; 0 unknown
  bool may_wait = false;         // pipe, terminal, socket: ready when epoll says so
};
std::expected<OpenFile, Failure> open_to_read(const std::string& path, const Sandbox* sandbox = nullptr);

// The whole of a regular file.
std::expected<data::Text, Failure> read_whole(const OpenFile& file, const std::string& path);

// Writes the file, a symbolic link's target if it is one: readers see the old bytes (or no file) or the new ones, and so does whoever comes after a
// full disk or the end of this process. Other hard links keep the old bytes. A device or a pipe is written in place. In write_file.cc.
std::expected<void, Failure> write_whole(const std::string& path, std::string_view bytes, const Sandbox* sandbox = nullptr);
// The same with the contents of the regular file `source`.
std::expected<void, Failure> write_whole_from(const std::string& path, const Fd& source, const Sandbox* sandbox = nullptr);
// Returns a file without a name, in which the contents of `path` can be collected. In write_file.cc.
std::expected<Fd, Failure> open_draft(const std::string& path, const Sandbox* sandbox);
// The same, but where the file system allows it, publish_draft can give this one a name in place of copying it.
std::expected<Fd, Failure> open_linkable_draft(const std::string& path, const Sandbox* sandbox = nullptr);
// Does what write_whole_from does. REQUIRES: `draft` comes from open_linkable_draft.
std::expected<void, Failure> publish_draft(const std::string& path, const Fd& draft, const Sandbox* sandbox = nullptr);
// Returns a file without a name in $TMPDIR, or else in /tmp, or in /var/tmp if /tmp is memory. In write_file.cc.
std::expected<Fd, Failure> open_scratch_file();
bool has_scratch_folder();            // Returns whether that folder exists and is writable.
Failure scratch_failure(int error);   // It names that folder.

// In one write where that is possible, so that lines of several writers do not mix. In write_file.cc.
std::expected<void, Failure> append_to(const std::string& path, std::string_view bytes, const Sandbox* sandbox = nullptr);

// Paths that match the pattern (* ? [..] {a,b} ~, and ** for any number of folders), but for folders, in the order of their bytes. One without such a
// character is a path, which must exist. An existing path matches only itself.
// The folders that match are added to `left_out`, each with a slash at its end.
std::expected<std::vector<std::string>, Failure> list_files(const std::string& pattern, std::vector<std::string>* left_out = nullptr);

// Where relative paths begin, and the name of the time zone that the machine says it is in ("UTC" when it does not say).
std::expected<std::string, Failure> working_folder();
std::string time_zone();

// "cannot read PATH: No such file or directory", as NotFound, Denied or IoError.
Failure file_failure(std::string_view what, std::string_view path, int error);

}  // namespace m31::runtime
