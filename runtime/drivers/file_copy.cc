#include "runtime/drivers/file_copy.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <filesystem>

#include "runtime/base/io/fd.h"
#include "runtime/drivers/host_files.h"

namespace m31::runtime {
namespace {

namespace fs = std::filesystem;
using Done = std::expected<void, Failure>;
using Kind = CopyStep::Kind;

constexpr std::int64_t copy_batch_bytes = std::int64_t{4} << 20, step_bytes = 4096;
constexpr std::size_t steps_max = 1'000'000;
// Set-user-ID bits are left out, because the copy belongs to somebody else.
constexpr unsigned kept_mode = 01777;
constexpr std::string_view part_prefix = ".m31-part-";

std::string path_of(const std::string& root, const std::string& below) {
  return below.empty() ? root : root + "/" + below;
}

class Planner {
 public:
  explicit Planner(const std::string& source) : source_(source) {}

  Done add(const std::string& below) {
    const std::string path = path_of(source_, below);
    struct stat status {};
    if ((below.empty() ? ::stat : ::lstat)(path.c_str(), &status) != 0)
      return std::unexpected(file_failure("copy", path, errno));
    if (steps_ + static_cast<std::size_t>(status.st_size / copy_batch_bytes) > steps_max)
      return std::unexpected(
          Failure{ErrorKind::limit_exceeded,
                  "cannot copy " + source_ + ": it has over a million files, or over 4 TB; copy it in parts"});
    CopyStep step{.path = below, .mode = status.st_mode & kept_mode};
    if (S_ISDIR(status.st_mode)) return add_folder(path, step);
    if (below.empty()) plan.name = fs::path(path).filename();
    ++plan.files;
    if (S_ISREG(status.st_mode)) return add_file(step, status.st_size);
    std::error_code error;
    step.kind = Kind::make_link;
    step.link = fs::read_symlink(path, error);
    if (error)
      return std::unexpected(
          Failure{ErrorKind::io_error, "cannot copy " + path + ": it is not a file, a folder or a link", EINVAL});
    append(step);
    return {};
  }

  CopyPlan plan;

 private:
  Done add_folder(const std::string& path, CopyStep step) {
    append(step);
    std::error_code error;
    std::vector<std::string> names;
    for (fs::directory_iterator entry(path, error); !error && entry != fs::directory_iterator(); entry.increment(error))
      names.push_back(entry->path().filename());
    if (error) return std::unexpected(file_failure("copy", path, error.value()));
    std::ranges::sort(names);
    for (const std::string& name : names)
      if (Done added = add(step.path.empty() ? name : step.path + "/" + name); !added) return added;
    step.kind = Kind::finish_folder;
    append(step);
    return {};
  }

  Done add_file(CopyStep step, std::int64_t size) {
    plan.bytes += size;
    for (step.kind = Kind::write_part; !step.ends_file; step.offset += step.size_bytes) {
      step.size_bytes = std::min(copy_batch_bytes, size - step.offset);
      step.ends_file = step.offset + step.size_bytes == size;
      append(step);
    }
    return {};
  }

  void append(const CopyStep& step) {
    if (plan.batches.empty() || filled_bytes_ + step.size_bytes > copy_batch_bytes) {
      plan.batches.emplace_back();
      filled_bytes_ = 0;
    }
    plan.batches.back().push_back(step);
    filled_bytes_ += step.size_bytes + step_bytes;
    ++steps_;
  }

  const std::string& source_;
  std::int64_t filled_bytes_ = 0;
  std::size_t steps_ = 0;
};

fs::path parent_folder(const std::string& path) { return path.contains('/') ? fs::path(path).parent_path() : "."; }

std::string part_of(const std::string& path, const std::string& token) {
  return parent_folder(path) / (std::string(part_prefix) + token);
}

// A copy that was killed in the middle of a large file has left its part behind.
void remove_old_parts(const std::string& path) {
  const auto long_ago = fs::file_time_type::clock::now() - std::chrono::hours(1);
  std::error_code error, ignored;
  for (fs::directory_iterator entry(parent_folder(path), error); !error && entry != fs::directory_iterator();
       entry.increment(error))
    if (entry->path().filename().native().starts_with(part_prefix) && entry->last_write_time(ignored) < long_ago)
      ::unlink(entry->path().c_str());
}

// These return 0 or errno.
int replace_by(const std::string& path, const std::string& part) {
  struct stat old {};
  if (::lstat(path.c_str(), &old) == 0 && !S_ISREG(old.st_mode) && !S_ISLNK(old.st_mode))
    return S_ISDIR(old.st_mode) ? EISDIR : ENOTSUP;
  return ::rename(part.c_str(), path.c_str()) == 0 ? 0 : errno;
}

int write_part(const std::string& path, const std::string& part, const CopyStep& step, std::string_view data) {
  if (step.offset == 0 && !step.ends_file) remove_old_parts(path);
  const int flags = O_WRONLY | O_CLOEXEC | O_NOFOLLOW | (step.offset == 0 ? O_CREAT | O_EXCL : O_APPEND);
  const int file = ::open(part.c_str(), flags, 0600);
  if (file < 0) return errno;
  int error = write_all(file, data) && (!step.ends_file || ::fchmod(file, step.mode & kept_mode) == 0) ? 0 : errno;
  // A network file system may only report a full disk here.
  if (::close(file) != 0 && error == 0) error = errno;
  return error == 0 && step.ends_file ? replace_by(path, part) : error;
}

int make_folder(const std::string& path) {
  if (::mkdir(path.c_str(), 0700) == 0) return 0;
  struct stat old {};
  if (errno != EEXIST || ::stat(path.c_str(), &old) != 0) return errno;
  if (!S_ISDIR(old.st_mode)) return ENOTDIR;
  return (old.st_mode & 0700) == 0700 || ::chmod(path.c_str(), old.st_mode | 0700) == 0 ? 0 : errno;
}

int do_step(const std::string& path, const CopyStep& step, std::string_view data, const std::string& token) {
  const std::string part = part_of(path, token);
  switch (step.kind) {
    case Kind::make_folder:
      return make_folder(path);
    case Kind::write_part:
      return write_part(path, part, step, data);
    case Kind::make_link:
      return ::symlink(step.link.c_str(), part.c_str()) == 0 ? replace_by(path, part) : errno;
    case Kind::finish_folder:
      return ::chmod(path.c_str(), step.mode & kept_mode) == 0 || errno == EPERM ? 0 : errno;
  }
  return EINVAL;
}

}  // namespace

std::expected<CopyPlan, Failure> plan_copy(const std::string& source) {
  Planner planner(source);
  if (const Done planned = planner.add({}); !planned) return std::unexpected(planned.error());
  return std::move(planner.plan);
}

std::expected<std::string, Failure> read_step(const std::string& source, const CopyStep& step) {
  if (step.kind != Kind::write_part) return {};
  const std::string path = path_of(source, step.path);
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  std::string data(static_cast<std::size_t>(std::clamp<std::int64_t>(step.size_bytes, 0, copy_batch_bytes)), '\0');
  std::size_t size = 0;
  for (ssize_t count = 1; count > 0 && size < data.size(); size += static_cast<std::size_t>(count)) {
    const off_t offset = step.offset + static_cast<off_t>(size);
    count = file.is_open() ? ::pread(file.get(), data.data() + size, data.size() - size, offset) : -1;
    if (count < 0) return std::unexpected(file_failure("read", path, errno));
  }
  if (size < data.size())
    return std::unexpected(Failure{
        ErrorKind::io_error, "cannot copy " + path + ": it became shorter during the copy; copy it again", EAGAIN});
  return data;
}

std::expected<std::string, Failure> place_copy(const std::string& target, const std::string& name) {
  std::error_code error;
  if (target.ends_with('/')) fs::create_directories(target, error);
  if (error || target.empty())
    return std::unexpected(file_failure("make the folder", target, error ? error.value() : ENOENT));
  const bool is_inside = !name.empty() && fs::is_directory(target, error);
  const fs::path place = is_inside ? fs::path(target) / fs::path(name).filename() : fs::path(target);
  const fs::path followed = fs::is_symlink(place, error) ? fs::canonical(place, error) : fs::path();
  return followed.empty() ? place : followed;
}

Done write_step(const std::string& place, const CopyStep& step, std::string_view data, const std::string& token) {
  const std::string path = path_of(place, step.path);
  const int error = ("/" + step.path + "/").contains("/../") ? EINVAL : do_step(path, step, data, token);
  if (error == 0) return {};
  abandon_step(place, step, token);
  return std::unexpected(file_failure("write", path, error));
}

void abandon_step(const std::string& place, const CopyStep& step, const std::string& token) {
  ::unlink(part_of(path_of(place, step.path), token).c_str());
}

}  // namespace m31::runtime
