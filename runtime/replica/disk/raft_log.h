// RaftLog: a replica's entries and hard state, in an LMDB environment of their own.
//
//   records  [index 8]  → checksum 8, term 8, is_change 1, data
//   meta     head       → a LogHead
//
// Its functions block. Any thread may read while one writes.
#pragma once

#include <memory>

#include "runtime/replica/raft/raft.h"
#include "store/lmdb.h"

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
  static store::Result<RaftLog> open(const std::string& directory);

  store::Result<LogHead> read_head() const;  // Its id is 0 if the log is new.
  store::Result<LogEntry> read(std::uint64_t index) const;
  std::uint64_t term_at(std::uint64_t index) const;  // 0: it cannot be read
  // Returns after which index the log has to begin to have about so many bytes. It looks at a bounded part of it.
  std::uint64_t base_for(std::uint64_t bytes_max) const;

  // Writes the head and the entries, and removes those that the head does not cover. They are on the disk afterwards.
  store::Result<void> write(const LogHead& head, const std::vector<LogEntry>& entries) const;

 private:
  explicit RaftLog(std::shared_ptr<store::lmdb::Environment> environment) : environment_(std::move(environment)) {}

  std::shared_ptr<store::lmdb::Environment> environment_;
};

}  // namespace m31::runtime::replication
