// FileList: the files of a flow, as they were when they were listed. A flow may open a file many times, on several
// machines, and has to be sure that it is the same file each time.
//
// Thread: any.
#pragma once

#include <sys/stat.h>

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "runtime/base/io/fd.h"

namespace m31::runtime {

class Sandbox;

// No program can set the time of the last change of status, so a copy of a file has another stamp.
struct FileStamp {
  std::uint64_t size_bytes = 0, inode = 0, modified_ns = 0, changed_ns = 0;

  static FileStamp of(const struct stat& status);
  bool operator==(const FileStamp&) const = default;
  auto fields() { return std::tie(size_bytes, inode, modified_ns, changed_ns); }
};

// Returns whether it is a regular file to which the standard output of this process goes.
bool is_standard_output(const struct stat& status);

// Returns the identity (file_identity.h) of each file that is a part of a table, and 0 for any other. The result is
// empty if there is no such file.
std::vector<std::uint64_t> identities_of_parts(const std::vector<std::string>& paths);

// Returns a path that names the same file now as `path` did in `folder`. An empty folder is the working directory.
std::string path_from(const std::string& folder, const std::string& path);

class FileList {
 public:
  // The shell reads what has been appended to a file since. An agent reads a file only if nothing at all has changed.
  enum class Check : std::uint8_t { same_file, unchanged };

  // There are no stamps unless all are regular files.
  explicit FileList(std::vector<std::string> paths, std::vector<FileStamp> stamps = {}, Check check = Check::same_file)
      : paths_(std::move(paths)), stamps_(std::move(stamps)), check_(check), is_replaced_(stamps_.size()) {}

  // A reader would mix two versions of a table if it read a part that has been replaced. REQUIRES: nothing reads yet.
  void pin(std::vector<std::uint64_t> identities) { identities_ = std::move(identities); }
  std::uint64_t pinned_identity(std::size_t file) const { return identities_.empty() ? 0 : identities_[file]; }

  // The sandbox that has opened the files pays for the processor time of reading them. REQUIRES: nothing reads yet.
  void charge_to(std::shared_ptr<Sandbox> sandbox) { sandbox_ = std::move(sandbox); }
  const std::shared_ptr<Sandbox>& sandbox() const { return sandbox_; }

  // Relative paths begin here, whatever the working directory is later. REQUIRES: nothing reads yet.
  void set_folder(std::string folder) { folder_ = std::move(folder); }
  const std::string& folder() const { return folder_; }
  // Returns the same list with new stamps, for a reader that starts again.
  std::shared_ptr<FileList> as_they_are_now() const;

  const std::vector<std::string>& paths() const { return paths_; }
  const std::vector<FileStamp>& stamps() const { return stamps_; }
  // Returns why the file that was just opened must not be read from this offset on, or an empty string. A file that
  // has been replaced may still be read, but only as a whole, and not if it is pinned.
  std::string_view admit(std::size_t file, int fd, const struct stat& status, std::uint64_t offset);
  bool can_seek(std::size_t file) const { return file < stamps_.size() && !is_replaced_[file]; }
  // The result is another descriptor of a large file that was just opened, or null. `shared` finds it while it lives.
  std::shared_ptr<const Fd> share(std::size_t file, int fd);
  std::shared_ptr<const Fd> shared(std::size_t file);

 private:
  const std::vector<std::string> paths_;
  const std::vector<FileStamp> stamps_;
  const Check check_;
  std::string folder_;
  std::vector<std::uint64_t> identities_;
  std::shared_ptr<Sandbox> sandbox_;  // It may be null.
  std::vector<std::atomic<bool>> is_replaced_;
  std::mutex mutex_;
  std::map<std::size_t, std::weak_ptr<const Fd>> shared_;
};

}  // namespace m31::runtime
