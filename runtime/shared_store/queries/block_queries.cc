#include "runtime/shared_store/queries/block_queries.h"

#include <set>

#include "runtime/shared_store/protocol/block_file.h"
#include "runtime/shared_store/queries/queries.h"
#include "store/files/block_rows.h"

namespace m31::runtime::replication {
namespace {

template <class T, class Look>
store::Result<T> in_transaction(store::lmdb::Environment& environment, Look look) {
  auto txn = environment.read();
  if (!txn) return std::unexpected(txn.error());
  store::Tables tables(*txn);
  store::Result<T> result = look(tables);
  return tables.checked<T>(std::move(result));
}

}  // namespace

store::Result<Choice> queries::ChooseHolders::run(const Sources& from) const {
  return in_transaction<Choice>(from.environment, [&](store::Tables& tables) {
    return choose_holders(from.disks, Rules(tables).of(path, labels), path, size_bytes, having, seed);
  });
}

store::Result<bool> queries::IsConfined::run(const Sources& from) const {
  return in_transaction<bool>(from.environment,
                              [&](store::Tables& tables) { return !Rules(tables).of(path, labels).on.empty(); });
}

store::Result<Layouts> queries::Locate::run(const Sources& from) const {
  return in_transaction<Layouts>(from.environment, [&](store::Tables& tables) -> store::Result<Layouts> {
    Layouts layouts;
    std::set<store::DiskId> named;
    std::uint64_t count = 0;
    for (const store::UploadId& upload : uploads) {
      std::vector<LocatedBlock>& blocks = layouts.blocks.emplace_back();
      if (store::part_with_chunks(tables, upload)) continue;
      store::each_block_of(tables, upload, [&](const store::BlockId& block, const store::BlockRow& row) {
        for (const store::BlockCopy& copy : row.copies) named.insert(copy.disk);
        blocks.push_back({block.first_chunk, row});
        return ++count <= codec::items_max;
      });
      if (count > codec::items_max)
        return std::unexpected(
            store::Error{store::ErrorCode::too_large, "a stored file has too many blocks to be read"});
    }
    for (const KnownDisk& disk : from.disks.all) {
      if (disk.answers && named.contains(disk.holder.disk)) layouts.answering.push_back(disk.holder);
      if (disk.answers && disk.has_records) layouts.replicas.push_back(disk.holder.name);
    }
    return layouts;
  });
}

store::Result<std::string> queries::ReadChunks::run(const Sources& from) const { return read(from.environment); }

store::Result<std::string> queries::ReadChunks::read(store::lmdb::Environment& environment) const {
  return in_transaction<std::string>(environment, [&](store::Tables& tables) -> store::Result<std::string> {
    std::string chunks;
    const auto part = store::part_with_chunks(tables, upload);
    for (std::uint32_t i = 0; part && i < std::min(count, read_chunks_max); ++i)
      chunks += tables.get(store::Database::chunks, store::chunk_key(*part, upload, chunk + i)).value_or("");
    if (chunks.empty())
      return std::unexpected(store::Error{store::ErrorCode::stale, "the chunks are not in the state"});
    if (are_chunks_sound(chunks)) return chunks;
    return std::unexpected(store::Error{store::ErrorCode::damaged, "a chunk does not match its checksum"});
  });
}

store::Result<Holdings> queries::CopiesOn::run(const Sources& from) const {
  return in_transaction<Holdings>(from.environment, [&](store::Tables& tables) {
    Holdings holdings{store::stamp_of_disk(tables, disk)};
    if (holdings.stamp == known_stamp) return holdings;
    store::each_copy_on(tables, disk, first, [&](const store::BlockId& block, const store::BlockCopy& copy) {
      if (holdings.copies.size() < page_copies)
        holdings.copies.push_back({block, copy});
      else
        holdings.next = block;
      return !holdings.next;
    });
    return holdings;
  });
}

store::Result<std::vector<BlockFacts>> queries::FactsOf::run(const Sources& from) const {
  return in_transaction<std::vector<BlockFacts>>(from.environment, [&](store::Tables& tables) {
    std::vector<BlockFacts> all;
    for (const store::BlockId& block : blocks) {
      BlockFacts& facts =
          all.emplace_back(BlockFacts{.row = store::find_block(tables, block),
                                      .is_open = store::is_upload_open(tables, block.upload),
                                      .is_in_state = store::part_with_chunks(tables, block.upload).has_value()});
      if (!facts.row) continue;
      for (const store::BlockCopy& copy : facts.row->copies)
        if (const KnownDisk* const disk = from.disks.find(copy.disk);
            disk && disk->answers && copy.state == store::CopyState::held)
          facts.sources.push_back(disk->holder);
    }
    return all;
  });
}

store::Result<BlockPlan> queries::PlanBlocks::run(const Sources& from) const {
  return in_transaction<BlockPlan>(from.environment,
                                   [&](store::Tables& tables) { return plan_blocks(tables, from.disks, seed); });
}

}  // namespace m31::runtime::replication
