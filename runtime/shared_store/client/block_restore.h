// BlockRestore: puts the large files of a backup straight onto the members' disks, so that the state which replaces the
// store has only their rows. Its functions block.
//
// Blocks keep their ids, so those that the members still have are not sent again. The others are written under a
// lineage that no generation has. A holder keeps such a block, and offers it to its row as soon as there is one
// (block_keeper.h).
#pragma once

#include "runtime/shared_store/client/administration.h"
#include "runtime/shared_store/client/connection_pool.h"
#include "runtime/shared_store/placement/restore_plan.h"
#include "store/backup/backup.h"

namespace m31::runtime::replication {

class BlockRestore {
 public:
  BlockRestore(Routes& routes, store::Snapshot& backup);

  // Finds out what the members have, and plans the rest. It changes nothing, and may be repeated.
  store::Result<void> prepare(const Survey& seen);
  bool has_blocks() const { return !blocks_.empty(); }
  std::size_t count_short_of_room() const { return short_of_room_; }
  // Returns the files whose rule names no member that answers. Any member may get those.
  const std::vector<std::string>& misplaced_files() const { return misplaced_; }
  // Returns the files that have a block on no disk, among those whose bytes the backup has, or among the others.
  std::vector<std::string> files_without_copy(bool in_backup) const;

  // Sends the planned copies for which there is room now.
  store::Result<void> send();
  bool has_unsent() const;
  // Deletes as many blocks of former stores as the planned copies need. REQUIRES: the store has been replaced.
  store::Result<void> make_room(GenerationId present);
  store::Selection state_rows() const;  // It leaves out the chunks that lie in blocks, and adds the rows of those.

 private:
  using Shelf = std::map<store::BlockId, std::uint64_t>;  // It has the size of each block.
  store::Result<void> list_disks(const Survey& seen);
  void choose_blocks();
  const Rule& rule_for(const store::FileRecord& file, bool is_in_backup);
  void add_blocks_of(const store::FileRecord& file, bool is_in_backup);
  void find_copies();
  std::string piece_of(const RestoredBlock& block, std::uint64_t at);
  store::Result<void> send_block(RestoredBlock& block);

  ConnectionPool connections_;
  store::Snapshot& backup_;
  std::mutex backup_mutex_;
  store::Tables tables_;
  const Rules rules_;
  const GenerationId lineage_;
  std::vector<store::FileRecord> files_;
  std::vector<RestoredBlock> blocks_;
  std::map<const Rule*, Rule> relaxed_rules_;
  std::vector<std::string> misplaced_;
  Disks disks_;
  std::map<store::DiskId, Shelf> shelves_;  // After `prepare`, they have the blocks that the backup lacks.
  std::size_t short_of_room_ = 0;
  bool has_prepared_ = false;
};

}  // namespace m31::runtime::replication
