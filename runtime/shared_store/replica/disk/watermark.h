// The watermark says how far a log was synced. The log cannot say that itself, because a last record that was damaged
// looks like one that a crash has torn, and one that reads as zeros looks like none.
//
// It is a small file beside the log, which is overwritten after each sync and before anything is acknowledged. It is
// only synced now and then, so that a write still takes one sync. Therefore it is exact until the machine restarts, and
// may be a little behind after a power failure. It is never ahead.
#pragma once

#include "runtime/base/io/fd.h"
#include "runtime/shared_store/replica/disk/log_head.h"

namespace m31::runtime::replication {

struct Watermark {
  std::string boot;  // during which it was written
  std::uint64_t segment = 0, end = 0;
  LogHead head;
  Doubt doubt;
  auto fields() { return std::tie(boot, segment, end, head, doubt); }
};

// Returns a string that changes when this machine restarts, or nothing if the system has none.
std::string current_boot();

// Its functions block. One that has no path keeps nothing.
class WatermarkFile {
 public:
  explicit WatermarkFile(std::string path) : path_(std::move(path)) {}

  struct Found {
    std::optional<Watermark> mark;
    bool is_damaged = false;
  };
  store::Result<Found> open();
  store::Result<void> write(const Watermark& mark) const;
  store::Result<void> sync() const;

 private:
  const std::string path_;
  Fd file_;
};

}  // namespace m31::runtime::replication
