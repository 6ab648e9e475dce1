// BlockReader: reads the bytes of stored files from any node, out of the state or from a holder. When a holder fails or
// its copy is damaged, it tries the next one. Its functions block, and may be called on several threads at once.
#pragma once

#include <list>

#include "runtime/shared_store/client/connection_pool.h"

namespace m31::runtime::replication {

class BlockReader {
 public:
  BlockReader(ConnectionPool& connections, Consistency consistency)
      : connections_(connections), consistency_(consistency) {}

  // See store::FileStore for these two.
  store::Result<std::vector<std::vector<store::Extent>>> extents(std::span<const store::FileRecord> files);
  store::Result<std::size_t> read(const store::FileRecord& file, std::uint64_t at, std::span<char> to);
  // Returns whether each block has a copy on a member that answers, and which is not known to be damaged.
  store::Result<bool> has_holders(const store::FileRecord& file);
  // Returns between one and `count` chunks, each with its checksum.
  store::Result<std::string> fetch(const store::FileRecord& file, std::uint32_t chunk, std::uint32_t count);

 private:
  struct Piece {
    store::UploadId upload{};
    std::uint32_t chunk = 0, count = 0;
    std::string chunks;
  };

  store::Result<std::shared_ptr<const Piece>> piece_with(const store::FileRecord& file, std::uint32_t chunk,
                                                         std::uint32_t count);
  store::Result<std::shared_ptr<const Layouts>> layout_of(const store::UploadId& upload, bool is_fresh);
  store::Result<std::string> fetch_by(const Layouts& layout, const store::UploadId& upload, std::uint32_t chunk,
                                      std::uint32_t count);

  ConnectionPool& connections_;
  const Consistency consistency_;
  std::mutex mutex_;  // guards:
  std::map<store::UploadId, std::shared_ptr<const Layouts>> layouts_;
  std::list<std::shared_ptr<const Piece>> pieces_;  // The latest comes first.
};

}  // namespace m31::runtime::replication
