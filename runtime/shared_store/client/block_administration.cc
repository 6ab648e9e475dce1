#include "runtime/shared_store/client/block_administration.h"

#include <thread>

#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/base/io/progress_line.h"
#include "runtime/shared_store/client/administration.h"
#include "runtime/shared_store/client/block_reader.h"
#include "store/files/block_rows.h"
#include "store/result.h"

namespace m31::runtime::replication {
namespace {

constexpr std::chrono::milliseconds ask_for_progress_every{50};
constexpr std::size_t gathered_at_once_bytes = std::size_t{32} << 20;
constexpr std::uint64_t keep_dead_every_ns = 30 * second_ns;

store::Result<std::vector<store::FileRecord>> files_in_blocks(store::lmdb::Environment& environment) {
  auto txn = environment.read();
  if (!txn) return std::unexpected(txn.error());
  store::Tables tables(*txn);
  std::vector<store::FileRecord> files = store::files_with_bytes(tables);
  std::erase_if(
      files, [&](const store::FileRecord& file) { return store::part_with_chunks(tables, file.upload).has_value(); });
  return tables.checked<std::vector<store::FileRecord>>(std::move(files));
}

class BlockGatherer {
 public:
  BlockGatherer(Routes& routes, store::lmdb::Environment& copy, std::uint64_t total_bytes)
      : copy_(copy), connections_(routes), total_bytes_(total_bytes) {}

  const std::vector<store::FileRecord>& lost() const { return lost_; }

  store::Result<void> add(const store::FileRecord& file) {
    // The reader waits some seconds for a missing holder, and once is enough.
    if (!lost_.empty() && !reader_.has_holders(file).value_or(true)) return skip(file);
    for (std::uint32_t number = 0; number < file.chunk_count();) {
      const auto chunks = reader_.fetch(file, number, read_chunks_max);
      if (!chunks) return skip(file);
      progress_.show(done_bytes_ = std::min(done_bytes_ + chunks->size(), total_bytes_), total_bytes_);
      for (std::size_t at = 0; at < chunks->size(); at += store::stored_chunk_bytes)
        gathered_.push_back({store::chunk_key(store::file_part(file.path()), file.upload, number++),
                             chunks->substr(at, store::stored_chunk_bytes)});
      gathered_bytes_ += chunks->size();
      if (auto written = gathered_bytes_ >= gathered_at_once_bytes ? write(false) : store::Result<void>(); !written)
        return written;
    }
    return {};
  }

  store::Result<void> write(bool is_last) {
    // A short backup needs no hold, because the bytes of a removed file stay for a while anyway.
    if (!is_last && monotonic_ns() >= kept_ns_ + keep_dead_every_ns) {
      kept_ns_ = monotonic_ns();
      std::ignore = connections_.to_leader()->write(write_of({store::KeepDeadUploads{}}));
    }
    auto written = store::lmdb::write_whole(copy_, [&](store::lmdb::Transaction& txn) {
      store::Tables tables(txn);
      for (const store::Chunk& chunk : gathered_) tables.put(store::Database::chunks, chunk.key, chunk.bytes);
      if (is_last) keep_only_rows_of_lost(tables);
      return tables.code();
    });
    gathered_.clear();
    gathered_bytes_ = 0;
    return written;
  }

 private:
  // Without a quorum, every further file would fail too.
  store::Result<void> skip(const store::FileRecord& file) {
    lost_.push_back(file);
    return store::without_value(reader_.has_holders(file));
  }

  void keep_only_rows_of_lost(store::Tables& tables) const {
    std::vector<store::AddBlock> rows;
    for (const store::FileRecord& file : lost_) {
      tables.remove_all(store::Database::chunks, store::chunk_range(store::file_part(file.path()), file.upload));
      store::each_block_of(tables, file.upload, [&](const store::BlockId& id, const store::BlockRow& row) {
        rows.push_back({id, row.chunks, row.size_bytes});
        return true;
      });
    }
    store::forget_all_blocks(tables);
    for (const store::AddBlock& row : rows) store::write_block(tables, row, 0);
  }

  store::lmdb::Environment& copy_;
  ConnectionPool connections_;
  BlockReader reader_{connections_, Consistency::linearizable};
  std::vector<store::Chunk> gathered_;
  std::size_t gathered_bytes_ = 0;
  std::vector<store::FileRecord> lost_;
  ProgressLine progress_{"fetching files"};
  const std::uint64_t total_bytes_;
  std::uint64_t done_bytes_ = 0;
  std::uint64_t kept_ns_ = monotonic_ns();
};

}  // namespace

store::Result<BlockCheck> check_blocks(Routes& routes) {
  const auto seen = survey(routes);
  if (!seen) return std::unexpected(seen.error());
  if (!seen->principal())
    return std::unexpected(store::Error{store::ErrorCode::unavailable, std::string(no_store_yet)});
  const Description& principal = seen->principal()->description;
  BlockCheck check{.unchecked = principal.silent_holders};
  std::vector<Holder> reading{{principal.own.disk.id, principal.own.member, principal.own.name}};
  // A report may be older than its member's first block.
  for (const Report& report : principal.heard)
    if (report.keeps_copies || report.disk.used_bytes > 0)
      reading.push_back({report.disk.id, report.member, report.name});
  ConnectionPool connections(routes);
  const std::uint64_t id = random_word();
  const auto has_ended = [&](const Holder& holder) {
    const auto progress = decode_answer<CheckProgress>(connections.ask_holder(CheckBlocks{holder, id}));
    if (!progress) check.unchecked.push_back(holder.name);
    if (!progress || !progress->is_done) return !progress;
    check.copies += progress->checked;
    if (progress->damaged > 0) check.damaged.emplace_back(holder.name, progress->damaged);
    return true;
  };
  // A holder cannot report damage without a leader, so the check ends if the store loses its quorum.
  for (;; std::this_thread::sleep_for(ask_for_progress_every)) {
    std::erase_if(reading, has_ended);
    if (reading.empty()) break;
    if (const auto alive = connections.to_leader()->read(queries::Redundancy{}, Consistency::linearizable); !alive)
      return std::unexpected(alive.error());
  }
  return connections.to_leader()->read(queries::PlanBlocks{}, Consistency::linearizable).transform([&](BlockPlan plan) {
    check.unreadable_files = std::move(plan.unreadable_files);
    std::ranges::sort(check.unreadable_files);
    return std::move(check);
  });
}

store::Result<void> gather_blocks(Routes& routes, store::lmdb::Environment& copy, std::vector<std::string>& lost) {
  const auto files = files_in_blocks(copy);
  if (!files) return std::unexpected(files.error());
  std::uint64_t total_bytes = 0;
  for (const store::FileRecord& file : *files) total_bytes += file.size_bytes;
  BlockGatherer gatherer(routes, copy, total_bytes);
  for (const store::FileRecord& file : *files)
    if (auto added = gatherer.add(file); !added) return added;
  for (const store::FileRecord& file : gatherer.lost()) lost.emplace_back(file.path());
  std::ranges::sort(lost);
  return gatherer.write(true);
}

}  // namespace m31::runtime::replication
