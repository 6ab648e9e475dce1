#include "runtime/drivers/sources/rotated_files.h"

#include <fcntl.h>

#include <algorithm>
#include <filesystem>
#include <optional>

namespace m31::runtime {
namespace {

struct LogFile {
  std::string path;
  std::uint64_t inode = 0;
  std::uint64_t created_ns = 0;  // It is 0 if the file system does not record that.
  bool is_current = false, is_new_rotation = false;
};

bool is_name_of_rotation(std::string_view candidate, std::string_view name) {
  return candidate.size() > name.size() + 1 && candidate.starts_with(name) &&
         std::string_view(".-_").contains(candidate[name.size()]) &&
         candidate.find_first_not_of("0123456789.-_:T", name.size()) == std::string_view::npos;
}

std::vector<LogFile> log_files_in(const std::string& folder, const std::string& name, std::uint64_t time_ns) {
  std::vector<LogFile> files;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    struct statx status {};
    if (::statx(AT_FDCWD, at->path().c_str(), 0, STATX_TYPE | STATX_INO | STATX_BTIME, &status) != 0) continue;
    if (!S_ISREG(status.stx_mode)) continue;
    LogFile& file = files.emplace_back(at->path(), status.stx_ino);
    if (status.stx_mask & STATX_BTIME)
      file.created_ns = status.stx_btime.tv_sec * 1'000'000'000 + status.stx_btime.tv_nsec;
    const std::string own_name = at->path().filename();
    file.is_current = own_name == name;
    file.is_new_rotation = file.created_ns >= time_ns && is_name_of_rotation(own_name, name);
  }
  std::ranges::sort(files, {}, &LogFile::created_ns);
  return files;
}

std::optional<GrowingFile> open_log_file(const LogFile& log) {
  Fd file(::open(log.path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY));
  struct stat status {};
  if (::fstat(file.get(), &status) != 0 || status.st_ino != log.inode) return std::nullopt;
  return GrowingFile(std::move(file), status);
}

// Moves the first of the unclaimed files that qualifies, and that has the bytes before the position, to `found`.
template <class Qualifies>
bool claim(std::vector<LogFile>& unclaimed, const GrowingFile::Position& position, RotatedFiles& found,
           Qualifies qualifies) {
  for (auto at = unclaimed.begin(); at != unclaimed.end(); ++at) {
    auto file = qualifies(*at) ? open_log_file(*at) : std::nullopt;
    if (!file || !file->resume(position)) continue;
    found.files.push_back(std::move(*file));
    unclaimed.erase(at);
    return true;
  }
  return false;
}

}  // namespace

RotatedFiles find_rotated_files(const std::string& folder, const std::string& name,
                                std::span<const GrowingFile::Position> open, std::uint64_t time_ns) {
  RotatedFiles found;
  std::vector<LogFile> unclaimed = log_files_in(folder, name, time_ns);
  const bool had_current = std::ranges::any_of(unclaimed, &LogFile::is_current);
  for (const GrowingFile::Position& position : open) {
    const auto is_same = [&](const LogFile& file) { return file.inode == position.inode; };
    const auto may_be_copy = [&](const LogFile& file) { return file.is_new_rotation && position.offset > 0; };
    if (!claim(unclaimed, position, found, is_same) && !claim(unclaimed, position, found, may_be_copy))
      found.has_all = false;
  }
  if (had_current && std::ranges::none_of(unclaimed, &LogFile::is_current)) return found;
  for (const LogFile& each : unclaimed)
    if (auto file = each.is_new_rotation ? open_log_file(each) : std::nullopt) found.files.push_back(std::move(*file));
  return found;
}

}  // namespace m31::runtime
