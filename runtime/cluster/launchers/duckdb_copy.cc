#include "runtime/cluster/launchers/duckdb_copy.h"

#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
#include <cstdlib>

#include "runtime/base/io/fd.h"
#include "runtime/base/processes/beside.h"

namespace m31::runtime {
namespace {

constexpr const char* duckdb_file_name = "libduckdb.so";

bool is_other_duckdb_named() {
  const char* const named = std::getenv("M31_DUCKDB");
  return named && *named;
}

// It stays open, so an upgrade of this machine does not change what is copied.
int own_duckdb() {
  static const int file =
      is_other_duckdb_named() ? -1 : ::open(beside_executable(duckdb_file_name).c_str(), O_RDONLY | O_CLOEXEC);
  return file;
}

std::uint64_t seek_to_end(int file) { return std::max<off_t>(::lseek(file, 0, SEEK_END), 0); }

}  // namespace

std::uint64_t own_duckdb_bytes() { return seek_to_end(own_duckdb()); }

std::string piece_of_own_duckdb(std::uint64_t offset) {
  std::string piece(duckdb_piece_bytes, '\0');
  piece.resize(std::max<ssize_t>(::pread(own_duckdb(), piece.data(), piece.size(), static_cast<off_t>(offset)), 0));
  return piece;
}

// The lock only saves traffic. Without it, several processes would write the same bytes to the same offsets.
std::string complete_copy_with_duckdb(std::uint64_t size_bytes,
                                      const std::function<std::string(std::uint64_t)>& fetch_piece) {
  const std::string path = beside_executable(duckdb_file_name), draft = path + "." + std::to_string(size_bytes);
  const Fd mark(::open(beside_executable("complete").c_str(), O_RDWR | O_CLOEXEC));
  if (size_bytes == 0 || !mark.is_open() || is_other_duckdb_named()) return {};
  ::flock(mark.get(), LOCK_EX);
  if (seek_to_end(Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC)).get()) == size_bytes) return {};
  const auto give_up = [&] {
    std::string why = "DuckDB cannot be copied to " + path + ": " + system_message(errno);
    ::unlink(draft.c_str());
    return why;
  };
  const Fd file(::open(draft.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!file.is_open()) return give_up();
  for (std::uint64_t offset = seek_to_end(file.get()); offset < size_bytes;) {
    const std::string piece = fetch_piece(offset);
    if (piece.empty()) return "the shell cannot read its own DuckDB";
    if (!write_all(file.get(), piece) || ::fdatasync(file.get()) != 0) return give_up();
    offset += piece.size();
  }
  return ::rename(draft.c_str(), path.c_str()) == 0 || errno == ENOENT ? "" : give_up();
}

}  // namespace m31::runtime
