// FollowedFiles: reads what is written to some paths, through rotation and truncation, as `tail -F` does.
//
// A file that has been rotated stays open for a while, because its writer may not have noticed yet. inotify only saves
// time and tracks quick rotations: the paths are also checked on each call, which works on any file system.
//
// Its functions block, so they run on the pool, one at a time.
#pragma once

#include <deque>
#include <expected>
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
  FollowedFiles();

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
    std::string path, folder;
    RotatedNames unopened;
    int watch = -1;
    std::deque<OpenFile> open;  // The oldest comes first.
    std::optional<SteadyTime> missing_since;
  };

  void watch(Path& path) const;
  void take_events();
  bool open_oldest(Path& path);
  static std::expected<bool, Failure> read(Path& path, std::string& lines);

  const Fd events_;
  std::deque<Path> paths_;
  std::size_t next_path_ = 0;
};

}  // namespace m31::runtime
