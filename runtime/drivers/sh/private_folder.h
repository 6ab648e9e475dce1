// PrivateFolder: a folder on disk in which one program works. It is removed with this object. If the process is killed
// first, the next process that makes such a folder in the same place removes it.
//
// These functions block.
#pragma once

#include <filesystem>
#include <memory>

#include "runtime/base/io/fd.h"
#include "runtime/drivers/driver.h"

namespace m31::runtime {

class PrivateFolder {
 public:
  static std::expected<std::unique_ptr<PrivateFolder>, Failure> make_in(const std::filesystem::path& parent);
  ~PrivateFolder();
  PrivateFolder(const PrivateFolder&) = delete;

  const std::filesystem::path& path() const { return path_; }  // It is absolute, and has no symbolic link.

 private:
  PrivateFolder(std::filesystem::path path, Fd lock) : path_(std::move(path)), lock_(std::move(lock)) {}

  const std::filesystem::path path_;
  const Fd lock_;
};

// Returns the folder in which an agent keeps the files that shells have sent for their programs, and makes it.
std::expected<std::filesystem::path, Failure> folder_for_sent_files();
// This also removes folders that a program has made read-only. It follows no symbolic link.
void remove_whole(const std::filesystem::path& path);
// Returns whether the path is relative, and names something inside the folder where it begins.
bool stays_inside(const std::filesystem::path& path);

}  // namespace m31::runtime
