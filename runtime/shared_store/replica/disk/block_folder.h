// BlockFolder: the files in which a member keeps blocks.
//
//   blocks/id                            the disk's id, which is written with the first block
//   blocks/scrubbed                      the time up to which blocks have been read for scrubbing
//   blocks/incoming/                     blocks that are not whole yet
//   blocks/LINEAGE/UPLOAD-CHUNK-SIZE     a block (runtime/shared_store/protocol/block_file.h)
//   blocks/LINEAGE/former                since when the store has had another lineage
//
// A lineage stands for one disk id in one generation of the store. Only rows of its own lineage can say that a block is
// garbage. Its functions block, and any threads may call them for different blocks.
#pragma once

#include <mutex>

#include "runtime/base/io/fd.h"
#include "store/files/block.h"

namespace m31::runtime::replication {

struct BlockFile {
  store::BlockId id;
  std::uint64_t lineage = 0, size_bytes = 0;
};

class BlockFolder {
 public:
  // A disk that has no id yet, here or among its shards, gets `new_id`. What was incoming is removed.
  BlockFolder(const std::string& directory, store::DiskId new_id);

  store::DiskId id() const { return id_; }
  std::vector<BlockFile> list() const;  // in the order of their ids

  // The piece at 0 begins the file. With the last one it becomes durable, and replaces any other of that name.
  store::Result<void> write_piece(const BlockFile& file, std::uint64_t at, std::string_view chunks);
  void discard_incoming(const BlockFile& file) const;
  Fd open(const BlockFile& file) const;
  void remove(const BlockFile& file) const;
  store::Result<void> move(const BlockFile& file, std::uint64_t lineage);

  std::uint64_t former_since_ns(std::uint64_t lineage, std::uint64_t now_ns) const;  // The first call notes the time.
  void note_current(std::uint64_t lineage) const;
  std::uint64_t scrubbed_ns() const;
  void note_scrubbed(std::uint64_t time_ns) const;

 private:
  std::string path_of(std::uint64_t lineage) const;
  std::string path_of(const BlockFile& file) const;
  std::string incoming_path_of(const BlockFile& file) const;
  store::Result<void> prepare(std::uint64_t lineage);

  const std::string path_;
  const store::DiskId id_;
  std::mutex preparing_;
};

}  // namespace m31::runtime::replication
