// HeldFiles: how a mapper's process on an agent reads the stored bytes that its own member has. It asks m31-store for a
// read-only descriptor of each block, so it opens no file itself. It blocks, and starts no thread.
#pragma once

#include "runtime/base/io/fd.h"
#include "store/files/block.h"

namespace m31::runtime::replication {

// The mapper sends this in a packet. Unless it reports damage, it gets a LentChunks, with a descriptor if there are
// any.
struct WantedChunk {
  store::UploadId upload{};
  std::uint32_t chunk = 0;
  bool is_damaged = false;
  auto fields() { return std::tie(upload, chunk, is_damaged); }
};
struct LentChunks {
  std::uint32_t first_chunk = 0;
  std::uint64_t size_bytes = 0;
  auto fields() { return std::tie(first_chunk, size_bytes); }
};

class HeldFiles {
 public:
  explicit HeldFiles(Fd socket) : socket_(std::move(socket)) {}

  // Copies at least one byte from `at` on. It fails if this member does not have that byte, or its chunk is damaged.
  store::Result<std::size_t> read(const store::UploadId& upload, std::uint64_t at, std::span<char> to);
  bool has_lost_store() const { return has_lost_store_; }  // m31-store has ended, so nothing more can be borrowed.

 private:
  bool is_lent(const WantedChunk& wanted) const;
  bool send(const WantedChunk& wanted);
  void borrow(const WantedChunk& wanted);
  bool load(const WantedChunk& wanted);

  const Fd socket_;
  store::UploadId upload_{};
  LentChunks lent_;
  Fd file_;
  std::optional<std::uint32_t> loaded_;  // the number of the chunk in `chunk_`
  std::string chunk_;
  bool has_lost_store_ = false;
};

}  // namespace m31::runtime::replication
