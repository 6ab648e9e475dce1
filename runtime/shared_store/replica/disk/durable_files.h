// Steps on files that are on the disk when they return.
#pragma once

#include <fcntl.h>

#include <filesystem>
#include <fstream>

#include "runtime/base/io/fd.h"
#include "store/store.h"

namespace m31::runtime::replication {

inline std::unexpected<store::Error> file_error(const char* doing, const std::string& path, int code = errno) {
  const bool is_full = code == ENOSPC || code == EDQUOT;
  return std::unexpected(store::Error{is_full ? store::ErrorCode::full : store::ErrorCode::io,
                                      std::string("cannot ") + doing + " " + path + ": " + system_message(code)});
}

// The path may be that of a folder, which makes the names in it durable.
inline store::Result<void> sync_path(const std::string& path) {
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.is_open() || ::fsync(file.get()) != 0) return file_error("sync", path);
  return {};
}

inline store::Result<void> rename_durably(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) != 0) return file_error("rename", from);
  return sync_path(std::filesystem::path(to).parent_path());
}

// It is 0 if the file is missing or malformed.
inline std::uint64_t number_in(const std::string& path) {
  std::uint64_t number = 0;
  return std::ifstream(path) >> number ? number : 0;
}

inline store::Result<void> write_number(const std::string& path, std::uint64_t number) {
  const Fd file(::open((path + ".new").c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!file.is_open() || !write_all(file.get(), std::to_string(number) + '\n') || ::fsync(file.get()) != 0)
    return file_error("write", path);
  return rename_durably(path + ".new", path);
}

}  // namespace m31::runtime::replication
