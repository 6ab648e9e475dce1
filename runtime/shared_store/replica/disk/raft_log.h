// RaftLog: a replica's entries and hard state, in files that are only appended to. So a write takes one sync, where
// LMDB takes two. The files are numbered segments, each a sequence of records followed by zeros:
//
//   record   size of the body 4 | checksum of the body 8 | body
//   body     a LogHead, and the entries that replace the log from the first one's index on (kernel/data/codec.h)
//
// One write is one record, so a crash leaves all of it or nothing. The last record's head counts. A segment is deleted
// when the log begins after its entries. A watermark (watermark.h) tells a torn last write from one that was damaged.
//
// Its functions block. Any thread may read while one writes, and copies of a RaftLog share its files.
#pragma once

#include <memory>

#include "runtime/shared_store/replica/disk/log_head.h"
#include "store/store.h"

namespace m31::runtime::replication {

inline constexpr std::uint64_t usual_segment_bytes = 16 << 20;

// Where a log keeps its watermark, and the present boot of the machine.
struct WatermarkPlace {
  std::string path, boot;
};

class RaftLog {
 public:
  // It reads all segments. An end that is torn, damaged or missing is cut off, which leaves a doubt unless it was
  // certainly never acknowledged. Any other damage is an error. `segment_bytes` must be the same each time.
  static store::Result<RaftLog> open(const std::string& directory, std::uint64_t segment_bytes = usual_segment_bytes,
                                     const WatermarkPlace& watermark = {});
  // Returns the log up to its first damage, and changes no file. It must not be written to.
  static RaftLog salvage(const std::string& directory);

  const std::string& cut() const;  // It says what `open` has cut off, if anything.
  Doubt doubt() const;
  // Replaces an unbounded doubt by what the other voters have. The replica casts no further vote up to that term,
  // because the lost end may have held one.
  store::Result<void> bound_doubt(LogPosition floor, std::uint64_t term) const;
  store::Result<void> sync_watermark() const;  // Any thread may call it.

  LogHead head() const;  // Its id is 0 if the log is new.
  store::Result<LogEntry> read(std::uint64_t index) const;
  std::uint64_t term_at(std::uint64_t index) const;  // 0: it cannot be read
  // Returns after which index the log has to begin to have about so many bytes.
  std::uint64_t base_for(std::uint64_t bytes_max) const;

  // Writes the head and the entries, and removes those that the head does not cover. They are on the disk afterwards.
  store::Result<void> write(const LogHead& head, const std::vector<LogEntry>& entries) const;

 private:
  class Files;
  explicit RaftLog(std::shared_ptr<Files> files) : files_(std::move(files)) {}

  std::shared_ptr<Files> files_;
};

}  // namespace m31::runtime::replication
