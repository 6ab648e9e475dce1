// Steps on files that are on the disk when they return.
#pragma once

#include <fcntl.h>

#include <filesystem>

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

}  // namespace m31::runtime::replication
