// Blocks: a shared store keeps the bytes of a large file outside its state, in runs of chunks on some of its members.
// These are the values that say which blocks there are, where their copies lie, and where they should lie.
#pragma once

#include <compare>
#include <cstring>
#include <tuple>

#include "store/files/file_record.h"
#include "store/store.h"

namespace m31::store {

// A writer keeps a block in memory until all its copies are durable, and a file of 100 MB should occupy several
// members.
inline constexpr std::uint32_t block_chunks = 64;
inline constexpr std::size_t stored_chunk_bytes = chunk_head_bytes + chunk_bytes_max;
// A block also has the first chunk of the next one, so that a record that crosses the border can be read in one place.
inline constexpr std::size_t block_bytes_max = (block_chunks + 1) * stored_chunk_bytes;
inline constexpr std::uint32_t block_failures_max = 15;

using DiskId = std::uint64_t;  // It names a member's folder of blocks, and is never 0.

struct BlockId {
  UploadId upload{};
  std::uint32_t first_chunk = 0;
  bool operator==(const BlockId&) const = default;
  // This is the order of the rows, whose bytes are compared as unsigned.
  std::strong_ordering operator<=>(const BlockId& other) const {
    const int order = std::memcmp(upload.data(), other.upload.data(), upload.size());
    return order != 0 ? order <=> 0 : first_chunk <=> other.first_chunk;
  }
  auto fields() { return std::tie(upload, first_chunk); }
};

// A copy that is `arriving` has been ordered. One that is `damaged` is corrupt, missing, or has not been checked.
enum class CopyState : std::uint8_t { none, arriving, held, damaged, last = damaged };

struct BlockCopy {
  DiskId disk = 0;
  CopyState state = CopyState::none;
  std::uint64_t stamp = 0;  // of its last change
  auto fields() { return std::tie(disk, state, stamp); }
};

struct BlockRow {
  std::uint32_t chunks = 0;      // without the one of the next block
  std::uint64_t size_bytes = 0;  // of its file
  std::vector<BlockCopy> copies;
  auto fields() { return std::tie(chunks, size_bytes, copies); }
};

// It only takes effect if the copy still has this stamp, which is 0 for one that does not exist. So a change that was
// delayed cannot undo a later one.
struct CopyChange {
  BlockId block;
  DiskId disk = 0;
  std::uint64_t stamp = 0;
  CopyState to = CopyState::none;
  auto fields() { return std::tie(block, disk, stamp, to); }
};

// A rule of `fs.place`. It applies to the files whose paths match its pattern, or whose labels meet its conditions.
struct Placement {
  std::string pattern;
  std::vector<Condition> conditions;
  std::uint32_t failures = 1;
  std::string on;  // a label or the name of a member; any member if it is empty
};

// Returns how many bytes the file of the block has that begins at this chunk and has `chunks` chunks of its own.
inline std::uint64_t size_of_block(std::uint64_t file_bytes, std::uint64_t first_chunk, std::uint64_t chunks) {
  const std::uint64_t bytes = std::min(file_bytes - first_chunk * chunk_bytes_max, (chunks + 1) * chunk_bytes_max);
  return bytes + (bytes + chunk_bytes_max - 1) / chunk_bytes_max * chunk_head_bytes;
}

}  // namespace m31::store
