// UnnamedScratchFile: a file in $TMPDIR that is created by the first write. It has no name, so it vanishes with its
// process. Thread: any.
#pragma once

#include <atomic>
#include <map>
#include <mutex>
#include <vector>

#include "kernel/vm/scratch.h"
#include "runtime/drivers/host_files.h"

namespace m31::runtime {

class UnnamedScratchFile : public virtual vm::ScratchFile {
 public:
  std::uint64_t written_bytes() const override { return end_; }
  std::expected<std::uint64_t, std::string> write(std::string_view bytes) override;
  std::expected<void, std::string> read(std::uint64_t offset, std::span<char> to) override;
  void discard(std::uint64_t offset, std::uint64_t size) override;
  std::uint64_t free_disk_bytes();  // It is 0 if the file cannot be created.

 private:
  bool open();
  std::uint64_t room_for(std::uint64_t size);

  std::once_flag is_opened_;
  std::expected<Fd, Failure> file_;
  std::atomic<std::uint64_t> end_{0};
  std::mutex free_mutex_;
  std::map<std::uint64_t, std::vector<std::uint64_t>> free_offsets_;  // The key is their size.
};

}  // namespace m31::runtime
