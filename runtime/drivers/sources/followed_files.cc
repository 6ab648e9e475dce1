#include "runtime/drivers/sources/followed_files.h"

#include <fcntl.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "kernel/words/text/text_decoder.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/sources/file_list.h"
#include "runtime/drivers/sources/rotated_files.h"
#include "runtime/isolation/sandbox/file_guard.h"

namespace m31::runtime {
namespace {

constexpr std::size_t open_rotations_max = 128, idle_rotations_max = 8;
constexpr std::chrono::milliseconds rotated_file_lasts{10'000}, move_takes_max{200};

Failure cannot_follow(const std::string& path, std::string_view why) {
  return {ErrorKind::io_error, "cannot follow " + path + ": " + std::string(why)};
}

}  // namespace

// The times of files come from the coarse clock.
FollowedFiles::FollowedFiles(std::size_t step_bytes)
    : events_(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC)),
      step_bytes_(step_bytes),
      opened_until_ns_(time_of(CLOCK_REALTIME_COARSE)) {}

auto FollowedFiles::add_path(const std::string& path, std::string folder) -> Path& {
  Path& added = paths_.emplace_back(path, std::move(folder), RotatedNames(path.substr(path.rfind('/') + 1)));
  watch(added);
  return added;
}

auto FollowedFiles::position() const -> Position {
  Position position{.time_ns = opened_until_ns_};
  for (const Path& path : paths_) {
    PathPosition& saved = position.paths.emplace_back(path.path, path.folder);
    for (const OpenFile& each : path.open) saved.open.push_back(each.file.position());
  }
  return position;
}

void FollowedFiles::resume(const Position& position, const std::function<void(std::string)>& warn) {
  for (const PathPosition& saved : position.paths) {
    Path& path = add_path(saved.path, saved.folder);
    RotatedFiles found = find_rotated_files(saved.folder, path.unopened.oldest(), saved.open, position.time_ns);
    std::erase_if(found.files, [&](const GrowingFile& file) { return !is_granted(path, file.descriptor()); });
    for (GrowingFile& file : found.files) path.open.push_back({std::move(file), std::chrono::steady_clock::now()});
    if (!found.has_all)
      warn(saved.path + " was truncated, compressed or removed while the session was down, so lines may be missing");
  }
}

std::expected<bool, Failure> FollowedFiles::add(const std::string& path, std::optional<std::uint64_t> last_lines) {
  struct stat status {};
  if (::access(path.c_str(), R_OK) != 0 && errno != ENOENT) return std::unexpected(file_failure("follow", path, errno));
  if (::stat(path.c_str(), &status) == 0 && !S_ISREG(status.st_mode))
    return std::unexpected(
        cannot_follow(path, "it is not a regular file; a pipe is read as it is written without `follow:`"));
  if (is_standard_output(status)) return std::unexpected(cannot_follow(path, "it is also the output of this program"));
  const std::string absolute = path.starts_with('/') ? path : working_folder().value_or(".") + "/" + path;
  Path& added = add_path(path, absolute.substr(0, absolute.rfind('/') + 1));
  open_oldest(added);
  if (added.open.empty()) return false;
  if (words::is_encoded(added.open[0].file.head()))
    return std::unexpected(cannot_follow(path, "it is compressed or in UTF-16; read it without `follow:`"));
  if (last_lines) added.open[0].file.skip_all_but(*last_lines);
  return true;
}

void FollowedFiles::watch(Path& path) const {
  if (path.watch < 0)
    path.watch =
        ::inotify_add_watch(events_.get(), (path.folder + ".").c_str(), IN_CREATE | IN_DELETE | IN_MOVE | IN_MODIFY);
}

void FollowedFiles::take_events() {
  constexpr int reads_max = 256;  // A busy folder must not keep it here for ever.
  std::array<char, 16384> bytes;
  for (int reads = 0; reads < reads_max; ++reads) {
    const ssize_t size = ::read(events_.get(), bytes.data(), bytes.size());
    if (size <= 0) return;
    inotify_event event{};
    for (const char* at = bytes.data(); at < bytes.data() + size; at += sizeof event + event.len) {
      std::memcpy(&event, at, sizeof event);
      for (Path& path : paths_) {
        if (path.watch != event.wd) continue;
        if (event.mask & IN_IGNORED) path.watch = -1;
        if (event.len > 0) path.unopened.on_event(event.mask, event.cookie, at + sizeof event);
      }
    }
  }
}

// The grant of a log includes its rotations, which lie beside it and whose names begin with its own.
bool FollowedFiles::is_granted(const Path& path, int fd) const {
  if (may_use_open(sandbox_.get(), fd)) return true;
  const std::string real = path_of_open(fd), name = path.path.substr(path.path.rfind('/') + 1);
  const std::string log = real.substr(0, real.rfind('/') + 1) + name;
  return !real.empty() && real.starts_with(log) && !is_private_path(real) && may_use_resolved(sandbox_.get(), log);
}

// Returns whether there may be another file to open.
bool FollowedFiles::open_oldest(Path& path) {
  const std::uint64_t version = path.unopened.version();
  const std::string name = path.folder + path.unopened.oldest();
  struct stat status {};
  const auto is_new = [&] {
    return S_ISREG(status.st_mode) &&
           std::ranges::none_of(path.open, [&](const OpenFile& each) { return each.file.is(status); });
  };
  const bool exists = !path.unopened.oldest().empty() && ::stat(name.c_str(), &status) == 0;
  if (path.unopened.empty() && !is_new()) return false;
  Fd file(is_new() ? ::open(name.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY) : -1);
  if (file.is_open() && !is_granted(path, file.get())) file.reset();
  take_events();
  if (path.unopened.version() != version) return true;
  const SteadyTime now = std::chrono::steady_clock::now();
  // The event of a move comes a moment after the move. If none comes, the file has left the folder.
  if (!path.unopened.empty() && (!exists || (is_new() && !file.is_open()))) {
    path.missing_since = path.missing_since.value_or(now);
    if (now - *path.missing_since < move_takes_max) return false;
  }
  path.missing_since.reset();
  if (::fstat(file.get(), &status) == 0 && is_new()) path.open.push_back({GrowingFile(std::move(file), status), now});
  const bool was_tracked = !path.unopened.empty();
  path.unopened.drop_oldest();
  return was_tracked;
}

void FollowedFiles::open_new() {
  const std::uint64_t now_ns = time_of(CLOCK_REALTIME_COARSE);
  take_events();
  for (Path& path : paths_) {
    watch(path);
    for (std::size_t tries = path.open.size(); tries < open_rotations_max && open_oldest(path);) ++tries;
  }
  if (std::ranges::all_of(paths_, [](const Path& path) { return path.unopened.empty(); })) opened_until_ns_ = now_ns;
}

std::expected<bool, Failure> FollowedFiles::read(Path& path, std::string& lines) const {
  const SteadyTime now = std::chrono::steady_clock::now();
  // The newest file is measured first. Whatever was written to an older one before that is then read before it.
  std::size_t current = 0;
  for (std::size_t i = path.open.size(); i-- > 0;)
    if (path.open[i].file.measure() > 0) current = std::max(current, i);
  for (std::size_t i = 0; i < path.open.size(); ++i) {
    auto& [file, active_at] = path.open[i];
    if (!file.is_at_end() || i >= current) active_at = now;
    if (const int error = file.read(lines, step_bytes_); error != 0 && error != ESTALE)
      return std::unexpected(file_failure("read", path.path, error));
    if (!file.is_at_end()) return true;
    if (i < current || i + idle_rotations_max < path.open.size()) file.end_line(lines);
  }
  while (path.open.size() > idle_rotations_max ||
         (!path.open.empty() && now - path.open[0].active_at > rotated_file_lasts))
    path.open.pop_front();
  return false;
}

// The paths take turns, so that a busy one does not delay the others.
std::expected<bool, Failure> FollowedFiles::read(std::string& lines) {
  for (std::size_t tried = 0; tried < paths_.size(); ++tried) {
    const auto has_more = read(paths_[next_path_++ % paths_.size()], lines);
    if (!has_more) return std::unexpected(has_more.error());
    if (*has_more || !lines.empty()) return true;
  }
  return false;
}

}  // namespace m31::runtime
