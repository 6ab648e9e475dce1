#include "runtime/drivers/scratch_file.h"

#include <fcntl.h>
#include <sys/statvfs.h>

#include <cerrno>

namespace m31::runtime {
namespace {

std::uint64_t in_whole_pages(std::uint64_t bytes) {
  constexpr std::uint64_t page_bytes = 4096;
  return (bytes + page_bytes - 1) / page_bytes * page_bytes;
}

}  // namespace

bool UnnamedScratchFile::open() {
  std::call_once(is_opened_, [this] { file_ = open_scratch_file(); });
  return file_.has_value();
}

// Each write begins at a page, so that `discard` can free all of its pages.
std::expected<std::uint64_t, std::string> UnnamedScratchFile::write(std::string_view bytes) {
  if (!open()) return std::unexpected(file_.error().message);
  const std::uint64_t offset = room_for(in_whole_pages(bytes.size()));
  for (std::size_t done = 0; done < bytes.size();) {
    const ssize_t put =
        ::pwrite(file_->get(), bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
    if (put < 0) return std::unexpected(scratch_failure(errno).message);
    done += static_cast<std::size_t>(put);
  }
  return offset;
}

std::expected<void, std::string> UnnamedScratchFile::read(std::uint64_t offset, std::span<char> to) {
  for (std::size_t done = 0; done < to.size();) {
    const ssize_t got = ::pread(file_->get(), to.data() + done, to.size() - done, static_cast<off_t>(offset + done));
    if (got <= 0) return std::unexpected(scratch_failure(got == 0 ? EIO : errno).message);
    done += static_cast<std::size_t>(got);
  }
  return {};
}

// Giving space back to the file system takes much longer than writing it, so that is only done if it is scarce.
void UnnamedScratchFile::discard(std::uint64_t offset, std::uint64_t size) {
  if (free_disk_bytes() < 2 * end_)
    (void)::fallocate(file_->get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, static_cast<off_t>(offset),
                      static_cast<off_t>(in_whole_pages(size)));
  const std::lock_guard lock(free_mutex_);
  free_offsets_[in_whole_pages(size)].push_back(offset);
}

std::uint64_t UnnamedScratchFile::free_disk_bytes() {
  struct statvfs disk {};
  return open() && ::fstatvfs(file_->get(), &disk) == 0 ? disk.f_bavail * disk.f_frsize : 0;
}

std::uint64_t UnnamedScratchFile::room_for(std::uint64_t size) {
  const std::lock_guard lock(free_mutex_);
  const auto found = free_offsets_.find(size);
  if (found == free_offsets_.end() || found->second.empty()) return end_.fetch_add(size);
  const std::uint64_t offset = found->second.back();
  found->second.pop_back();
  return offset;
}

}  // namespace m31::runtime
