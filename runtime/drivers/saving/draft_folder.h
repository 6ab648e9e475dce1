// DraftFolder: a hidden folder that is filled with files, and then takes the place of the folder beside it. Its
// functions wait for the disk, and throw a Failure.
#pragma once

#include <filesystem>
#include <functional>
#include <string>

#include "runtime/base/io/fd.h"
#include "runtime/base/processes/child_process.h"

namespace m31::runtime {

// `visit` gets the relative path of everything but folders. Links are not followed.
void each_file_below(const std::filesystem::path& folder, const std::function<void(const std::string&)>& visit);

class DraftFolder {
 public:
  // REQUIRES: the target is absolute, and has no symbolic link. If `is_pinned`, no link that appears later is followed,
  // and other processes cannot use `path`.
  explicit DraftFolder(std::filesystem::path target, bool is_pinned = false);
  ~DraftFolder();
  DraftFolder(const DraftFolder&) = delete;

  void add(const std::string& relative_path, const Fd& draft);
  void move_in(const std::string& relative_path, const std::filesystem::path& written);
  const std::filesystem::path& path() const { return path_; }
  // It also removes the old folder, and the drafts for this target that killed programs have left.
  void commit();

 private:
  std::string hidden_prefix() const;
  std::filesystem::path new_hidden_path() const;
  int take_place() const;
  void remove_leftovers() const;

  const std::filesystem::path target_;
  const Fd parent_;                           // It is open if the folder is pinned.
  const std::filesystem::path place_, path_;  // the target and the draft, through `parent_` if that is open
  ChildProcess remover_;
  Fd remover_socket_;
  Fd lock_;  // It shows other programs that this draft is in use.
  std::size_t file_count_ = 0;
};

}  // namespace m31::runtime
