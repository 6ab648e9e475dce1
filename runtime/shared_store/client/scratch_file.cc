#include "runtime/shared_store/client/scratch_file.h"

#include <fcntl.h>
#include <sys/mman.h>

#include <filesystem>

#include "runtime/base/concurrency/progress_text.h"

namespace m31::runtime::replication {
namespace {

// A copy must not take the room that a replica on the same disk needs for its next writes.
constexpr std::uint64_t spared_disk_bytes = 32 << 20;
constexpr std::uint64_t share_of_memory = 4;

Fd open_if_there_is_room(const std::string& directory, std::uint64_t size_bytes) {
  std::error_code error;
  const std::uint64_t free_bytes = std::filesystem::space(directory, error).available;
  if (error || free_bytes < spared_disk_bytes || free_bytes - spared_disk_bytes < size_bytes) return {};
  std::string path = directory + "/copy-XXXXXX";
  Fd file(::mkostemp(path.data(), O_CLOEXEC));
  if (file.is_open()) ::unlink(path.c_str());
  return file;
}

}  // namespace

store::Result<Fd> open_scratch_file(const std::string& directory, std::uint64_t size_bytes) {
  const char* const given = std::getenv("TMPDIR");
  const std::string temporary = given && *given ? given : "/var/tmp";
  for (const std::string& place : {directory, temporary})
    if (Fd file = open_if_there_is_room(place, size_bytes); file.is_open()) return file;
  const auto memory_bytes = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
  if (size_bytes <= memory_bytes / share_of_memory)
    if (Fd file(::memfd_create("copy", MFD_CLOEXEC)); file.is_open()) return file;
  return std::unexpected(
      store::Error{store::ErrorCode::full, "there is no room for a temporary copy of the store (" +
                                               size_text(size_bytes) + ") in " + directory + ", in " + temporary +
                                               " or in memory; set TMPDIR to a directory with room"});
}

std::unexpected<store::Error> scratch_file_error() {
  return std::unexpected(
      store::Error{store::ErrorCode::io, "cannot write a temporary copy of the store: " + system_message(errno)});
}

}  // namespace m31::runtime::replication
