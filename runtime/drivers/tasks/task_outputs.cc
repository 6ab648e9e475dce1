#include "runtime/drivers/tasks/task_outputs.h"

#include <sys/stat.h>

#include <algorithm>
#include <ranges>

#include "runtime/drivers/host_files.h"
#include "runtime/drivers/tasks/tree_copies.h"
#include "runtime/isolation/sandbox/file_guard.h"

namespace m31::runtime {
namespace {

namespace fs = std::filesystem;

bool is_folder_itself(const fs::path& path) {
  std::error_code missing;
  return fs::is_directory(fs::symlink_status(path, missing));
}

// A new output grants the group and others no more than the old one does. Who may read a file may also execute it.
// The mode of a file with hard links stays, because it may be an input.
int keep_restrictions(const fs::path& made, const fs::path& old) {
  struct stat now {};
  struct stat before {};
  if (::lstat(made.c_str(), &now) != 0 || ::lstat(old.c_str(), &before) != 0) return 0;
  if ((now.st_mode & S_IFMT) != (before.st_mode & S_IFMT) || (S_ISREG(now.st_mode) && now.st_nlink > 1)) return 0;
  const mode_t refused = now.st_mode & 0077 & ~(before.st_mode | (before.st_mode & 0044) >> 2);
  return refused == 0 || ::chmod(made.c_str(), now.st_mode & 07777 & ~refused) == 0 ? 0 : errno;
}

// Its functions return 0 or errno.
class OutputMover {
 public:
  // `target` is the path of `name` in the project, and may be pinned.
  OutputMover(fs::path project, fs::path name, fs::path target, Replacement& replacement)
      : project_(std::move(project)), name_(std::move(name)), target_(std::move(target)), replacement_(replacement) {}
  const fs::path& target() const { return target_; }

  // Only a folder replaces a folder.
  int move(const PrivateFolder& folder, const fs::path& from) {
    if (const int error = keep_restrictions(from, target_)) return error;
    if (::rename(from.c_str(), target_.c_str()) == 0) return 0;
    if (errno != ENOTEMPTY && errno != EEXIST) return errno;
    const auto old = entries_below(target_);
    if (!old) return EACCES;
    const auto is_own = [&](const FileTree::Entry& entry) {
      return replacement_.own.contains(name_ / entry.path.lexically_relative(target_));
    };
    const auto inner = std::span(*old).subspan(1);
    if (std::ranges::all_of(inner, is_own)) return exchange(folder, from);
    if (names_its_files(replacement_.sandbox)) return ENOTEMPTY;
    for (const FileTree::Entry& entry : inner | std::views::reverse)
      if (is_own(entry) && std::remove(entry.path.c_str()) != 0 && errno != ENOTEMPTY) return errno;
    return merge(from);
  }

 private:
  // The old folder ends up in `folder`, and is removed with that.
  int exchange(const PrivateFolder& folder, const fs::path& from) const {
    std::string old = folder.path() / "old-XXXXXX";
    if (!::mkdtemp(old.data()) || ::rename(target_.c_str(), old.c_str()) != 0) return errno;
    if (::rename(from.c_str(), target_.c_str()) == 0) return 0;
    const int error = errno;
    return ::rename(old.c_str(), target_.c_str()) == 0 ? error : errno;
  }

  // Other files never pass through a private folder, which would be removed after a kill.
  int merge(const fs::path& from) {
    const auto made = entries_below(from);
    if (!made) return EACCES;
    for (const FileTree::Entry& entry : std::span(*made).subspan(1)) {
      const fs::path inner = entry.path.lexically_relative(from), to = target_ / inner;
      const bool has_moved_with_parent = !is_folder_itself(entry.path.parent_path());
      if (has_moved_with_parent || (is_folder_itself(entry.path) && is_folder_itself(to))) continue;
      if (std::error_code missing; fs::exists(fs::symlink_status(to, missing)))
        if (const int error = set_aside(inner)) return error;
      if (::rename(entry.path.c_str(), to.c_str()) != 0) return errno;
    }
    return 0;
  }

  int set_aside(const fs::path& inner) {
    if (aside_.empty()) {
      aside_ = target_.parent_path() / ".m31-replaced-XXXXXX";
      if (!::mkdtemp(aside_.data())) return errno;
    }
    const fs::path place = aside_ / target_.filename() / inner;
    std::error_code error;
    fs::create_directories(place.parent_path(), error);
    if (!error) fs::rename(target_ / inner, place, error);
    if (!error) replacement_.set_aside.push_back(place.lexically_relative(project_));
    return error.value();
  }

  const fs::path project_, name_, target_;
  Replacement& replacement_;
  std::string aside_;
};

std::expected<std::string, Failure> copy_to_other_disk(const fs::path& from, OutputMover& mover) {
  const auto near = PrivateFolder::make_in(mover.target().parent_path());
  if (!near) return std::unexpected(near.error());
  const fs::path copy = (*near)->path() / "copy";
  if (const auto copied = copy_tree(from, copy); !copied) return std::unexpected(copied.error());
  if (const auto tree = FileTree::at(copy))
    if (auto synced = tree->sync_if_large(); !synced) return std::unexpected(synced.error());
  if (const int code = mover.move(**near, copy))
    return std::unexpected(file_failure("write", mover.target().native(), code));
  return mover.target();
}

}  // namespace

std::expected<std::string, Failure> publish_output(const PrivateFolder& folder, const std::string& name,
                                                   Replacement& replacement) {
  fs::path project = folder.path().parent_path(), place = project / name;
  fs::path from = work_folder_of(folder) / name;
  make_folders_for(replacement.sandbox, place);
  const PinnedPath target(replacement.sandbox, place, false);
  if (target.error()) return std::unexpected(file_failure("write", name, target.error()));
  const Fd source = target.is_pinned() ? open_folder_without_links(from.parent_path(), false) : Fd();
  if (target.is_pinned()) from = link_to_descriptor(source.get()) / from.filename();
  OutputMover mover(project, name, target.path(), replacement);
  const int error = mover.move(folder, from);
  // Only a rename is safe from a link that another process plants meanwhile.
  if (target.is_pinned() && (error == EXDEV || error == ENOTEMPTY))
    return std::unexpected(Failure{
        ErrorKind::denied, "cannot write " + name + ": with `host.only`, an output must be replaced as a whole, but " +
                               (error == EXDEV ? "it is on another file system" : "its folder also has other files")});
  if (error == EXDEV) return copy_to_other_disk(from, mover);
  if (error != 0) return std::unexpected(file_failure("write", name, error));
  return place;
}

}  // namespace m31::runtime
