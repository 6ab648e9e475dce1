#include "runtime/drivers/saving/save_log.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <unistd.h>
#include <xxhash.h>

#include <cerrno>

#include "runtime/drivers/host_files.h"

namespace m31::runtime {
namespace {

// Only the build that has written a log reads it, on the same machine.
struct LoggedHeader {
  std::uint64_t size = 0, checksum = 0;
};

std::uint64_t checksum_of_part(std::string_view part) { return XXH3_64bits(part.data(), part.size()); }

bool read_logged(const Fd& file, void* to, std::uint64_t size, std::uint64_t offset) {
  return ::pread(file.get(), to, size, static_cast<off_t>(offset)) == static_cast<ssize_t>(size);
}

}  // namespace

std::uint64_t SaveLog::bytes_for(std::string_view part) { return sizeof(LoggedHeader) + part.size(); }

void SaveLog::create() {
  const std::filesystem::path folder = path_.parent_path();
  ::mkdir(folder.c_str(), S_IRWXU);
  file_.reset(::open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (!file_.is_open()) throw file_failure("keep the rows of a save in", folder.native(), errno);
  for (const std::filesystem::path& each : {folder, folder.parent_path()})
    ::fsync(Fd(::open(each.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)).get());
}

void SaveLog::write(std::uint64_t offset, std::string_view part) {
  if (!file_.is_open()) create();
  const LoggedHeader header{part.size(), checksum_of_part(part)};
  if (::lseek(file_.get(), static_cast<off_t>(offset), SEEK_SET) < 0 ||
      !write_all(file_.get(), {reinterpret_cast<const char*>(&header), sizeof header}) ||
      !write_all(file_.get(), part) || ::fdatasync(file_.get()) != 0)
    throw file_failure("keep the rows of a save in", path_.parent_path().native(), errno);
}

void SaveLog::refuse_as_lost() const {
  throw Failure{ErrorKind::unknown, "the session was restarted during a save, whose earlier rows in " + path_.native() +
                                        " are damaged or on another machine; run the save again"};
}

std::string SaveLog::read(std::uint64_t offset, std::uint64_t end) {
  if (!file_.is_open()) file_.reset(::open(path_.c_str(), O_RDWR | O_CLOEXEC));
  LoggedHeader header;
  const std::uint64_t begin = offset + sizeof header;
  if (begin > end || !read_logged(file_, &header, sizeof header, offset) || header.size > end - begin) refuse_as_lost();
  std::string part(header.size, '\0');
  if (!read_logged(file_, part.data(), part.size(), begin) || checksum_of_part(part) != header.checksum)
    refuse_as_lost();
  return part;
}

}  // namespace m31::runtime
