// Folder: the directory in which a member keeps its replica.
//
//   replica/         data.mdb is the state, which a replica lacks until its first snapshot; log/ is the RaftLog, and
//                    `watermark` says how far that was synced
//   blocks/          a BlockFolder
//   ballast          a Ballast
//   next/            the replica of a generation that is being prepared
//   compacted/       a copy of the state without its free pages, which is about to replace it
//   incoming.mdb     a snapshot that is arriving
//   upload.mdb       a backup that is arriving
//   replaced-N/      a replica that was moved aside; `m31sh --store` reads it, and nothing ever deletes it.
//                    Its file `reason` says why.
//
// Its functions block. Those that change replica/ require that nothing in it is open.
#pragma once

#include "runtime/base/io/fd.h"
#include "runtime/shared_store/replica/disk/state.h"

namespace m31::runtime::replication {

// What an open replica consists of. `head` and `summary` are as they were when it was opened.
struct Disk {
  RaftLog log;
  LogHead head;
  std::shared_ptr<store::lmdb::Environment> environment;  // It is null while there is no state.
  StateSummary summary;
};

// A file that has no name any more, and so is gone with this process at the latest.
struct Copy {
  Fd file;
  std::uint64_t size_bytes = 0;
  store::Result<std::string> read(std::uint64_t at, std::size_t bytes_max) const;
};

class Folder {
 public:
  // `boot` is that of the machine (watermark.h).
  Folder(std::string path, std::uint32_t level, std::string boot = {})
      : path_(std::move(path)), level_(level), boot_(std::move(boot)) {}

  // A replica that is new gets `new_id`. The log is made to fit the state, as a crash may have left it behind.
  store::Result<Disk> open(ReplicaId new_id) const;
  // Returns what can be read of the state alone.
  store::Result<StateSummary> read_state() const;
  static bool has_state(const std::string& path);
  void remove_leftovers() const;
  void remove_upload() const;

  // Returns where to, or nothing if there was no state to keep.
  store::Result<std::string> move_aside(const std::string& reason) const;
  std::vector<FormerState> former_states() const;
  store::Result<void> discard() const;

  store::Result<Copy> copy(store::lmdb::Environment& environment) const;
  // Copies a state whose files have been deleted into a file beside the folder, and returns its path.
  store::Result<std::string> rescue(store::lmdb::Environment& environment) const;
  enum class Arriving : std::uint8_t { snapshot, backup };
  // A piece at 0 begins the file. Each other piece must follow the one before it, or repeat it.
  store::Result<void> write_piece(Arriving file, std::uint64_t at, std::string_view bytes) const;
  std::uint64_t arrived_bytes(Arriving file) const;
  store::Result<Applied> finish_snapshot() const;
  store::Result<void> install_snapshot() const;

  // Copies the state without its free pages, while the replica keeps running.
  store::Result<void> write_compacted(store::lmdb::Environment& environment) const;
  // Applies the log to that copy until it equals the state, and replaces the state with it. It removes the copy.
  store::Result<void> install_compacted(const RaftLog& log) const;
  void remove_compacted() const;

  // Replaces the replica by the first one of a new generation, and returns where the old one was moved.
  store::Result<std::string> begin_generation(const BeginGeneration& order, const Seat& founder,
                                              std::uint64_t clock_ns) const;

 private:
  std::string path_of(Arriving file) const;
  store::Result<void> apply_whole_log(const std::shared_ptr<store::lmdb::Environment>& environment) const;

  const std::string path_;
  const std::uint32_t level_;
  const std::string boot_;
};

}  // namespace m31::runtime::replication
