#include "runtime/drivers/saving/draft_folder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdio>
#include <set>

#include "kernel/syntax/fingerprint.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/saving/save_context.h"
#include "runtime/isolation/sandbox/file_guard.h"

namespace m31::runtime {
namespace {

Fd open_real_folder(const std::filesystem::path& path) {
  return Fd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
}

void make_all_folders(const std::filesystem::path& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) throw file_failure("make the folder", path.native(), error.value());
}

Fd make_folders_without_links(const std::filesystem::path& path, int from = AT_FDCWD) {
  Fd folder = open_folder_without_links(path, true, from);
  if (!folder.is_open()) throw file_failure("make the folder", path.native(), errno);
  return folder;
}

// Unlike publish_draft, it fails if the name exists, and so never follows a link. Returns 0 or the error number.
int add_new_file(const Fd& folder, const std::filesystem::path& name, const Fd& draft) {
  const std::string source = link_to_descriptor(draft.get());
  if (::linkat(AT_FDCWD, source.c_str(), folder.get(), name.c_str(), AT_SYMLINK_FOLLOW) == 0) return 0;
  const Fd file(::openat(folder.get(), name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666));
  ssize_t sent = file.is_open() ? 1 : -1;
  for (off_t offset = 0; sent > 0;) sent = ::sendfile(file.get(), draft.get(), &offset, std::size_t{1} << 30);
  return sent == 0 ? 0 : errno;
}

// This command waits until its standard input closes, which also happens if this process is killed. An agent may still
// add a file while the folder is being removed.
ProcessCommand removal_of(const std::filesystem::path& folder) {
  const char* const script = R"(read -r _; for _ in 1 2 3; do command -p rm -rf -- "$1" && break; done)";
  return {.path = "/bin/sh", .arguments = {"sh", "-c", script, "m31-remover", folder}, .folder = "/"};
}

}  // namespace

void each_file_below(const std::filesystem::path& folder, const std::function<void(const std::string&)>& visit) {
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator each(folder, error), end; !error && each != end;
       each.increment(error))
    if (!is_directory(each->symlink_status(error))) visit(each->path().lexically_relative(folder));
  if (error) throw file_failure("list", folder.native(), error.value());
}

// The target's own name may be too long to be a part of another one.
std::string DraftFolder::hidden_prefix() const {
  return ".m31-parts-" + syntax::hash_bytes(target_.filename().string()).hex().substr(0, 16) + "-";
}

std::filesystem::path DraftFolder::new_hidden_path() const {
  return place_.parent_path() / fmt::format("{}{:016x}", hidden_prefix(), random_word());
}

DraftFolder::DraftFolder(std::filesystem::path target, bool is_pinned)
    : target_(std::move(target)),
      parent_(is_pinned ? make_folders_without_links(target_.parent_path()) : Fd()),
      place_(is_pinned ? link_to_descriptor(parent_.get()) / target_.filename() : target_),
      path_(new_hidden_path()) {
  remover_socket_ = remover_.start({removal_of(target_.parent_path() / path_.filename()), STDIN_FILENO}).value_or(Fd());
  // Until the folder is locked, another save may remove it as a leftover.
  do {
    make_all_folders(path_);
    lock_ = open_real_folder(path_);
    ::flock(lock_.get(), LOCK_EX);
  } while (::access(path_.c_str(), F_OK) != 0 && errno == ENOENT);
  if (struct stat old{}; ::lstat(place_.c_str(), &old) == 0 && S_ISDIR(old.st_mode)) {
    std::ignore = ::fchown(lock_.get(), ::geteuid() == 0 ? old.st_uid : ::geteuid(), old.st_gid);
    ::fchmod(lock_.get(), old.st_mode & ALLPERMS);
  }
}

DraftFolder::~DraftFolder() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

void DraftFolder::add(const std::string& relative_path, const Fd& draft) {
  const std::filesystem::path file = path_ / relative_path;
  if (parent_.is_open()) {
    const Fd folder = make_folders_without_links(std::filesystem::path(relative_path).parent_path(), lock_.get());
    if (const int error = add_new_file(folder, file.filename(), draft))
      throw file_failure("write", (target_ / relative_path).native(), error);
  } else {
    make_all_folders(file.parent_path());
    or_throw(publish_draft(file, draft));
  }
  ++file_count_;
}

void DraftFolder::move_in(const std::string& relative_path, const std::filesystem::path& written) {
  const std::filesystem::path file = path_ / relative_path;
  make_all_folders(file.parent_path());
  if (::rename(written.c_str(), file.c_str()) != 0)
    throw file_failure("write", (target_ / relative_path).native(), errno);
  ++file_count_;
}

// Returns 0 or an errno. NFS cannot exchange two folders, so there the target is missing for a moment.
int DraftFolder::take_place() const {
  if (::rename(path_.c_str(), place_.c_str()) == 0) return 0;
  if (errno != ENOTEMPTY && errno != EEXIST) return errno;
  if (::renameat2(AT_FDCWD, path_.c_str(), AT_FDCWD, place_.c_str(), RENAME_EXCHANGE) == 0) return 0;
  const std::filesystem::path aside = new_hidden_path();
  if (::rename(place_.c_str(), aside.c_str()) != 0) return errno;
  if (::rename(path_.c_str(), place_.c_str()) == 0) return 0;
  const int error = errno;
  ::rename(aside.c_str(), place_.c_str());
  return error;
}

void DraftFolder::remove_leftovers() const {
  const std::string prefix = hidden_prefix();
  std::error_code error, ignored;
  for (std::filesystem::directory_iterator each(place_.parent_path(), error), end; !error && each != end;
       each.increment(error)) {
    const Fd draft = each->path().filename().string().starts_with(prefix) ? open_real_folder(*each) : Fd();
    if (draft.is_open() && (::flock(draft.get(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK))
      std::filesystem::remove_all(*each, ignored);
  }
}

// A program on another machine does not see the lock, and may have taken this draft for a leftover.
void DraftFolder::commit() {
  std::size_t found = 0;
  std::set<std::filesystem::path> folders{path_};
  each_file_below(path_, [&](const std::string& file) {
    ++found;
    for (auto folder = (path_ / file).parent_path(); folders.insert(folder).second;) folder = folder.parent_path();
  });
  if (found != file_count_)
    throw Failure{ErrorKind::io_error,
                  "cannot write " + target_.string() + ": another program has saved to it at the same time"};
  for (const std::filesystem::path& folder : folders) ::fsync(open_real_folder(folder).get());
  if (const int error = take_place()) throw file_failure("replace the folder", target_.native(), error);
  ::fsync(open_real_folder(place_.parent_path() / ".").get());
  remove_leftovers();
}

}  // namespace m31::runtime
