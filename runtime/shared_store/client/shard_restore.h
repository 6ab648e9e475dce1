// ShardRestore: puts the spread spaces of a backup onto the members' disks, as shards of a generation that has not
// begun yet. The present store goes on meanwhile, so the disks need room for both. Its functions block.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "runtime/shared_store/client/administration.h"
#include "runtime/shared_store/client/connection_pool.h"
#include "store/backup/backup.h"

namespace m31::runtime::replication {

// The names of spaces. Any other is spread if it was when the backup was made.
struct SpreadChoice {
  std::vector<std::string> spread, whole;
};

class ShardRestore {
 public:
  ShardRestore(Routes& routes, store::Snapshot& backup) : connections_(routes), backup_(backup) {}

  store::Result<void> choose_spaces(const SpreadChoice& choice);
  bool has_spaces() const { return !spaces_.empty(); }
  // Chooses the holders, and changes nothing.
  store::Result<void> prepare(const Survey& seen);
  store::Result<void> send(GenerationId generation);
  store::Selection state_rows() const;

 private:
  ConnectionPool connections_;
  store::Snapshot& backup_;
  std::vector<const store::KnownSpace*> spaces_;
  std::map<ShardId, std::vector<ShardCopy>> copies_;
  std::uint64_t total_bytes_ = 0;
};

}  // namespace m31::runtime::replication
