// SaveLog: a file with the parts that one save of a durable session has been given so far. A checkpoint records how
// many of its bytes count, and after a restart those parts are written again. That works alike for all formats and
// targets, whose own drafts vanish with the process.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "kernel/formats/saving/parts_elsewhere.h"
#include "runtime/base/io/fd.h"

namespace m31::runtime {

// Its functions wait for the disk, and throw a Failure. Thread: one at a time.
class SaveLog {
 public:
  explicit SaveLog(std::filesystem::path path) : path_(std::move(path)) {}

  const std::filesystem::path& path() const { return path_; }
  static std::uint64_t bytes_for(std::string_view part);
  void write(std::uint64_t offset, std::string_view part);  // It returns once the part is synced.
  std::string read(std::uint64_t offset, std::uint64_t end);

 private:
  void create();
  [[noreturn]] void refuse_as_lost() const;

  const std::filesystem::path path_;
  Fd file_;
};

// This is what a checkpoint saves of an unfinished save. Thread: the fibril's processor.
struct LoggedParts {
  std::shared_ptr<SaveLog> log;  // Without one, it can only be saved once it is over.
  std::uint64_t logged_bytes = 0;
  bool is_over = false;

  // The handle of a save may outlast it until the next collection, and the log should not.
  void count_part(std::uint64_t bytes, bool ends_save) {
    logged_bytes += log ? bytes : 0;
    if (ends_save) *this = {.is_over = true};
  }
};

// A restored fibril holds this in place of its unfinished save, until it writes the next part.
struct InterruptedSave final : formats::PartsElsewhere, LoggedParts {
  explicit InterruptedSave(LoggedParts parts) : LoggedParts(std::move(parts)) {}
};

}  // namespace m31::runtime
