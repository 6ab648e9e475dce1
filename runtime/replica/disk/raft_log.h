// RaftLog: a replica's entries and hard state, in files that are only appended to. So a write takes one sync, where
// LMDB takes two. The files are numbered segments, each a sequence of records followed by zeros:
//
//   record   size of the body 4 | checksum of the body 8 | body
//   body     a LogHead, and the entries that replace the log from the first one's index on (kernel/data/codec.h)
//
// One write is one record, so a crash leaves all of it or nothing. The last record's head counts. A segment is deleted
// when the log begins after its entries.
//
// Its functions block. Any thread may read while one writes, and copies of a RaftLog share its files.
#pragma once

#include <memory>

#include "runtime/replica/raft/raft.h"
#include "store/store.h"

namespace m31::runtime::replication {

struct LogHead {
  ReplicaId id = 0;
  GenerationId generation = 0;  // It is 0 until a leader has spoken to this replica.
  HardState hard;
  std::uint64_t base_index = 0, base_term = 0;  // of the entry before the first one
  std::uint64_t last_index = 0, last_term = 0;
  auto fields() { return std::tie(id, generation, hard, base_index, base_term, last_index, last_term); }
};

class RaftLog {
 public:
  // It reads all segments. What a crash has left of a write is cut off, but any other damage is an error.
  static store::Result<RaftLog> open(const std::string& directory, std::uint64_t segment_bytes = 16 << 20);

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
