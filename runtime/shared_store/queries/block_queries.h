// The reads of a shared store that concern blocks. They are Queries like those of queries.h.
#pragma once

#include "runtime/shared_store/placement/block_plan.h"
#include "runtime/shared_store/protocol/store_formats.h"

namespace m31::runtime::replication {

struct Sources;

struct LocatedBlock {
  std::uint32_t first_chunk = 0;
  store::BlockRow row;
  auto fields() { return std::tie(first_chunk, row); }
};

struct Layouts {
  std::vector<std::vector<LocatedBlock>> blocks;  // of each upload; none if its chunks are in the state, or gone
  std::vector<Holder> answering;                  // of the disks that those name
  std::vector<std::string> replicas;              // the names of the members that answer and have the state
  auto fields() { return std::tie(blocks, answering, replicas); }
};

struct HeldCopy {
  store::BlockId block;
  store::BlockCopy copy;
  auto fields() { return std::tie(block, copy); }
};

struct Holdings {
  std::uint64_t stamp = 0;  // of the disk. If the asker knows it already, the rest is empty.
  std::vector<HeldCopy> copies;
  std::optional<store::BlockId> next;  // where the next page begins
  auto fields() { return std::tie(stamp, copies, next); }
};

struct BlockFacts {
  std::optional<store::BlockRow> row;
  std::vector<Holder> sources;  // They answer, and their copies are held.
  bool is_open = false, is_in_state = false;
  auto fields() { return std::tie(row, sources, is_open, is_in_state); }
};

namespace queries {

struct ChooseHolders {
  std::string path;
  std::vector<store::Label> labels;  // that the file is going to get
  std::uint64_t size_bytes = 0, seed = 0;
  std::vector<store::DiskId> having;
  auto fields() { return std::tie(path, labels, size_bytes, seed, having); }
  store::Result<Choice> run(const Sources& from) const;
};
// Returns whether the file's rule has `on:`.
struct IsConfined {
  std::string path;
  std::vector<store::Label> labels;
  auto fields() { return std::tie(path, labels); }
  store::Result<bool> run(const Sources& from) const;
};
struct Locate {
  std::vector<store::UploadId> uploads;
  auto fields() { return std::tie(uploads); }
  store::Result<Layouts> run(const Sources& from) const;
};
// Returns chunks of the state with their checksums, as ReadBlock does, or fails as `stale`.
struct ReadChunks {
  store::UploadId upload{};
  std::uint32_t chunk = 0, count = 0;
  auto fields() { return std::tie(upload, chunk, count); }
  store::Result<std::string> run(const Sources& from) const;
  store::Result<std::string> read(store::lmdb::Environment& environment) const;
};
struct CopiesOn {
  static constexpr std::size_t page_copies = 1 << 15;
  store::DiskId disk = 0;
  std::optional<std::uint64_t> known_stamp;
  store::BlockId first;
  auto fields() { return std::tie(disk, known_stamp, first); }
  store::Result<Holdings> run(const Sources& from) const;
};
struct FactsOf {
  std::vector<store::BlockId> blocks;
  auto fields() { return std::tie(blocks); }
  store::Result<std::vector<BlockFacts>> run(const Sources& from) const;
};
struct PlanBlocks {
  std::uint64_t seed = 0;
  auto fields() { return std::tie(seed); }
  store::Result<BlockPlan> run(const Sources& from) const;
};

}  // namespace queries
}  // namespace m31::runtime::replication
