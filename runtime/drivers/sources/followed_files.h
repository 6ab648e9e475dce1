// FollowedFiles: reads what is written to some paths, through rotation and truncation, as `tail -F` does.
//
// A file that has been rotated stays open for a while, because its writer may not have noticed yet. inotify only saves
// time and tracks quick rotations: the paths are also checked on each call, which works on any file system.
//
// Its functions block, so they run on the pool, one at a time.
#pragma once

#include <deque>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "runtime/base/io/event_loop.h"
#include "runtime/drivers/driver.h"
#include "runtime/drivers/sources/growing_file.h"
#include "runtime/drivers/sources/rotated_names.h"

namespace m31::runtime {

class FollowedFiles {
 public:
  struct PathPosition {
    std::string path, folder;
    std::vector<GrowingFile::Position> open;
    auto fields() { return std::tie(path, folder, open); }
  };
  struct Position {
    std::vector<PathPosition> paths;
    std::uint64_t time_ns = 0;  // Every file that was created before this time has been opened.
    auto fields() { return std::tie(paths, time_ns); }
  };

  // Each call of `read` reads at most so many bytes of a file.
  explicit FollowedFiles(std::size_t step_bytes);

  // A file that the sandbox does not grant is treated as if it did not exist.
  void restrict_to(std::shared_ptr<Sandbox> sandbox) { sandbox_ = std::move(sandbox); }
  Position position() const;
  // Takes the place of `add`. It also finds the files that have been rotated since, and warns of those that are gone.
  void resume(const Position& position, const std::function<void(std::string)>& warn);
  // With `last_lines`, it skips the earlier lines. Returns whether the file exists already.
  std::expected<bool, Failure> add(const std::string& path, std::optional<std::uint64_t> last_lines);
  int events() const { return events_.get(); }  // It is readable when something may have changed, or it is -1.
  // Opens the files that have appeared. This is needed even while no lines are wanted.
  void open_new();
  // Appends some lines, and returns whether more are at hand.
  std::expected<bool, Failure> read(std::string& lines);

 private:
  struct OpenFile {
    GrowingFile file;
    SteadyTime active_at;  // It last grew or was the newest file at this time.
  };
  struct Path {
    std::string path, folder;  // The path is as the program gave it, and the folder is absolute.
    RotatedNames unopened;
    int watch = -1;
    std::deque<OpenFile> open;  // The oldest comes first.
    std::optional<SteadyTime> missing_since;
  };

  Path& add_path(const std::string& path, std::string folder);
  void watch(Path& path) const;
  void take_events();
  bool is_granted(const Path& path, int fd) const;
  bool open_oldest(Path& path);
  std::expected<bool, Failure> read(Path& path, std::string& lines) const;

  const Fd events_;
  const std::size_t step_bytes_;
  std::uint64_t opened_until_ns_;
  std::shared_ptr<Sandbox> sandbox_;
  std::deque<Path> paths_;
  std::size_t next_path_ = 0;
};

}  // namespace m31::runtime
