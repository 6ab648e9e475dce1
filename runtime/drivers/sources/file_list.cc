#include "runtime/drivers/sources/file_list.h"

#include <fcntl.h>
#include <unistd.h>

#include "runtime/base/io/file_identity.h"
#include "runtime/drivers/tables/table_folder.h"

#include "runtime/drivers/host_files.h"

namespace m31::runtime {
namespace {

// A log in the folder of a key may be appended to while it is read.
bool may_be_appended_to(std::string_view path) { return !version_of_part(path) && !path.ends_with(".parquet"); }

// A file that has been replaced twice often has the number of its first inode again.
bool was_created_after(const FileStamp& listed, int fd) {
  struct statx status {};
  return ::statx(fd, "", AT_EMPTY_PATH, STATX_BTIME, &status) == 0 && (status.stx_mask & STATX_BTIME) != 0 &&
         static_cast<std::uint64_t>(status.stx_btime.tv_sec) * 1'000'000'000 + status.stx_btime.tv_nsec >
             listed.changed_ns;
}

}  // namespace

FileStamp FileStamp::of(const struct stat& status) {
  const auto ns = [](const timespec& time) {
    return static_cast<std::uint64_t>(time.tv_sec) * 1'000'000'000 + static_cast<std::uint64_t>(time.tv_nsec);
  };
  return {static_cast<std::uint64_t>(status.st_size), status.st_ino, ns(status.st_mtim), ns(status.st_ctim)};
}

bool is_standard_output(const struct stat& status) {
  static const struct stat output = [] {
    struct stat found {};
    fstat(STDOUT_FILENO, &found);
    return found;
  }();
  return S_ISREG(output.st_mode) && status.st_ino == output.st_ino && status.st_dev == output.st_dev;
}

std::vector<std::uint64_t> identities_of_parts(const std::vector<std::string>& paths) {
  std::vector<std::uint64_t> identities;
  for (std::size_t i = 0; i < paths.size(); ++i) {
    if (!is_part_of_table(paths[i])) continue;
    identities.resize(paths.size());
    identities[i] = file_identity(AT_FDCWD, paths[i].c_str(), may_be_appended_to(paths[i]));
  }
  return identities;
}

std::string path_from(const std::string& folder, const std::string& path) {
  // The path as it was written also works where the folders above cannot be searched.
  const bool is_same = folder.empty() || path.starts_with('/') || working_folder() == folder;
  return is_same ? path : folder + "/" + path;
}

std::shared_ptr<FileList> FileList::as_they_are_now() const {
  std::vector<FileStamp> stamps = stamps_;
  for (std::size_t i = 0; i < stamps.size(); ++i)
    if (struct stat status{}; ::stat(path_from(folder_, paths_[i]).c_str(), &status) == 0)
      stamps[i] = FileStamp::of(status);
  auto files = std::make_shared<FileList>(paths_, std::move(stamps), check_);
  files->pin(identities_);
  files->charge_to(sandbox_);
  files->set_folder(folder_);
  return files;
}

std::string_view FileList::admit(std::size_t file, int fd, const struct stat& status, std::uint64_t offset) {
  if (pinned_identity(file) != 0 && pinned_identity(file) != file_identity(fd, "", may_be_appended_to(paths_[file])))
    return table_was_replaced;
  if (stamps_.empty()) return {};
  if (check_ == Check::unchanged)
    return S_ISREG(status.st_mode) && FileStamp::of(status) == stamps_[file]
               ? ""
               : "it differs from the file that the shell sees";
  if (S_ISREG(status.st_mode) && status.st_ino == stamps_[file].inode &&
      (FileStamp::of(status) == stamps_[file] || !was_created_after(stamps_[file], fd)))
    return {};
  if (offset > 0) return "it was replaced while the flow was running; run the flow again";
  is_replaced_[file] = true;
  return {};
}

std::shared_ptr<const Fd> FileList::share(std::size_t file, int fd) {
  constexpr std::uint64_t shared_bytes_min = std::uint64_t{12} << 20;
  if (check_ != Check::same_file || !can_seek(file) || stamps_[file].size_bytes < shared_bytes_min) return nullptr;
  auto copy = std::make_shared<const Fd>(::fcntl(fd, F_DUPFD_CLOEXEC, 3));
  const std::lock_guard lock(mutex_);
  if (copy->is_open() && shared_[file].expired()) shared_[file] = copy;
  return shared_[file].lock();
}

std::shared_ptr<const Fd> FileList::shared(std::size_t file) {
  const std::lock_guard lock(mutex_);
  const auto found = shared_.find(file);
  return found == shared_.end() ? nullptr : found->second.lock();
}

}  // namespace m31::runtime
