#include "runtime/shared_store/client/block_restore.h"

#include <future>
#include <set>

#include "runtime/base/concurrency/random.h"
#include "runtime/base/io/progress_line.h"
#include "runtime/drivers/store/store_source.h"
#include "runtime/shared_store/client/scratch_file.h"
#include "store/backup/backup.h"
#include "store/files/block_rows.h"
#include "store/lmdb/mapped_pages.h"
#include "store/lmdb_store.h"
#include "store/result.h"

namespace m31::runtime::replication {
namespace {

constexpr unsigned restoring_threads = 4;

// Works on a few blocks at a time, and stops at the first error. The bar counts the blocks that have such disks.
store::Result<void> for_blocks_with(std::vector<const KnownDisk*> RestoredBlock::*disks,
                                    std::span<RestoredBlock> blocks, const char* title,
                                    const std::function<store::Result<void>(RestoredBlock&)>& work) {
  std::uint64_t total_bytes = 0, done_bytes = 0;
  for (const RestoredBlock& block : blocks) total_bytes += (block.*disks).empty() ? 0 : block.size_bytes;
  ProgressLine progress(title);
  std::mutex mutex;
  std::size_t next = 0;
  store::Result<void> outcome;
  const auto take_blocks = [&] {
    for (std::unique_lock lock(mutex); outcome && next < blocks.size();) {
      RestoredBlock& block = blocks[next++];
      if ((block.*disks).empty()) continue;
      lock.unlock();
      const store::Result<void> done = work(block);
      lock.lock();
      if (!done) outcome = done;
      progress.show(done_bytes += block.size_bytes, total_bytes);
    }
  };
  std::array<std::future<void>, restoring_threads> threads;
  for (auto& thread : threads) thread = std::async(std::launch::async, take_blocks);
  for (auto& thread : threads) thread.get();
  return outcome;
}

}  // namespace

BlockRestore::BlockRestore(Routes& routes, store::Snapshot& backup)
    : connections_(routes),
      backup_(backup),
      tables_(backup.txn),
      rules_(tables_),
      lineage_(random_word() | 1),
      files_(store::files_with_bytes(tables_)) {
  std::ranges::sort(files_, {}, &store::FileRecord::path);
}

// A member that has fallen silent since its report is left out, as it would be a moment later.
store::Result<void> BlockRestore::list_disks(const Survey& seen) {
  disks_ = {};
  shelves_.clear();
  for (const Report& report : seen.reports()) {
    const Holder holder{report.disk.id, report.member, report.name};
    Shelf shelf;
    store::Result<ShelfPage> page = ShelfPage{.next = store::BlockId{}};
    while (page && page->next) {
      page =
          decode_answer<ShelfPage>(connections_.ask_holder(ListBlocks{holder, page->next.value_or(store::BlockId{})}));
      for (std::size_t i = 0; page && i < page->blocks.size(); ++i)
        shelf[page->blocks[i].id] = page->blocks[i].size_bytes;
    }
    if (!page && page.error().code == store::ErrorCode::denied) return std::unexpected(page.error());
    if (!page) continue;
    shelves_[holder.disk] = std::move(shelf);
    disks_.all.push_back(
        {.holder = holder, .report = report.disk, .answers = true, .is_leaving = !report.keeps_copies});
  }
  return {};
}

// A backup is often restored to other machines, and its rules can only be changed afterwards.
const Rule& BlockRestore::rule_for(const store::FileRecord& file, bool is_in_backup) {
  const Rule& rule = rules_.of(file.path());
  if (!is_in_backup || std::ranges::any_of(disks_.all, [&](const KnownDisk& disk) { return rule.allows(disk); }))
    return rule;
  misplaced_.emplace_back(file.path());
  Rule& relaxed = relaxed_rules_.try_emplace(&rule, rule).first->second;
  relaxed.on = {};
  return relaxed;
}

void BlockRestore::add_blocks_of(const store::FileRecord& file, bool is_in_backup) {
  const Rule& rule = rule_for(file, is_in_backup);
  for (std::uint32_t first = 0; first < file.chunk_count(); first += store::block_chunks) {
    const std::uint32_t chunks = std::min(store::block_chunks, file.chunk_count() - first);
    blocks_.push_back({&file,
                       &rule,
                       {file.upload, first},
                       chunks,
                       store::size_of_block(file.size_bytes, first, chunks),
                       is_in_backup});
  }
}

// A backup does not say which small files were imported among large ones. They become blocks again if a member still
// has them, or once they would take a good part of the smallest disk, on which all records have to fit.
void BlockRestore::choose_blocks() {
  std::uint64_t room_for_small = UINT64_MAX;
  for (const KnownDisk& disk : disks_.all)
    if (!disk.is_leaving) room_for_small = std::min(room_for_small, disk.report.capacity_bytes / 4);
  const bool has_large =
      std::ranges::any_of(files_, [](const auto& file) { return file.size_bytes >= store::chunk_bytes_max; });
  for (const store::FileRecord& file : files_) {
    const bool is_in_backup = store::part_with_chunks(tables_, file.upload).has_value();
    const bool is_shelved = std::ranges::any_of(shelves_, [&](const auto& each) {
      return each.second.contains({file.upload, 0});
    });
    if (!is_in_backup || is_shelved || file.size_bytes >= store::chunk_bytes_max ||
        !rules_.of(file.path()).on.empty() || (has_large && file.size_bytes > room_for_small))
      add_blocks_of(file, is_in_backup);
    else
      room_for_small -= std::min(room_for_small, file.size_bytes);
  }
}

// The holders read their copies the first time, because a restore often follows damage that nobody has noticed.
void BlockRestore::find_copies() {
  for (RestoredBlock& block : blocks_) {
    block.having.clear();
    for (const KnownDisk& disk : disks_.all)
      if (shelves_[disk.holder.disk].erase(block.id) > 0) block.having.push_back(&disk);
  }
  std::ignore = for_blocks_with(&RestoredBlock::having, blocks_, "checking", [this](RestoredBlock& block) {
    std::erase_if(block.having, [&](const KnownDisk* disk) {
      return !decode_answer<bool>(connections_.ask_holder(VerifyBlock{disk->holder, block.id, !has_prepared_}))
                  .value_or(false);
    });
    return store::Result<void>();
  });
}

store::Result<void> BlockRestore::prepare(const Survey& seen) {
  if (auto listed = list_disks(seen); !listed) return listed;
  if (!has_prepared_) choose_blocks();
  find_copies();
  // Until the store is replaced, the disks also hold its records. Those of the backup take their place.
  std::uint64_t state_bytes = backup_.environment->used_bytes();
  for (const RestoredBlock& block : blocks_)
    state_bytes -= std::min(state_bytes, block.is_in_backup ? block.size_bytes : 0);
  for (const Report& report : std::exchange(has_prepared_, true) ? std::vector<Report>() : seen.reports())
    for (KnownDisk& disk : disks_.all)
      if (std::uint64_t& capacity = disk.report.capacity_bytes; disk.holder.member == report.member)
        capacity = std::max(capacity + report.used_bytes, state_bytes) - state_bytes;
  const auto planned = tables_.checked<std::size_t>(plan_restore(blocks_, disks_));
  short_of_room_ = planned.value_or(0);
  return store::without_value(planned);
}

std::vector<std::string> BlockRestore::files_without_copy(bool in_backup) const {
  std::vector<std::string> paths;
  for (const RestoredBlock& block : blocks_)
    if (block.having.empty() && block.is_in_backup == in_backup &&
        (paths.empty() || paths.back() != block.file->path()))
      paths.emplace_back(block.file->path());
  return paths;
}

std::string BlockRestore::piece_of(const RestoredBlock& block, std::uint64_t at) {
  const std::lock_guard lock(backup_mutex_);
  const auto first = static_cast<std::uint32_t>(block.id.first_chunk + at / store::stored_chunk_bytes);
  std::string piece;
  for (std::uint32_t i = 0; i < piece_chunks && at + piece.size() < block.size_bytes; ++i) {
    const std::string key = store::chunk_key(store::file_part(block.file->path()), block.id.upload, first + i);
    const std::string_view chunk = tables_.get(store::Database::chunks, key).value_or("");
    piece += chunk;
    store::release_pages(chunk);
  }
  return piece;
}

store::Result<void> BlockRestore::send_block(RestoredBlock& block) {
  for (const KnownDisk* const disk : std::exchange(block.targets, {})) {
    const Holder& holder = disk->holder;
    const bool is_pulled =
        !block.having.empty() &&
        connections_.ask_holder(PullBlock{holder, lineage_, block.id, block.size_bytes, block.having.back()->holder});
    store::Result<std::string> sent;
    for (std::uint64_t at = 0; !is_pulled && sent && at < block.size_bytes;
         at += piece_chunks * store::stored_chunk_bytes)
      sent = connections_.ask_holder(PutBlock{holder, lineage_, block.id, block.size_bytes, at, piece_of(block, at)});
    if (!sent && sent.error().code != store::ErrorCode::full)
      return std::unexpected(store::Error{sent.error().code, std::string(block.file->path()) + " cannot be stored on " +
                                                                 holder.name + ": " + sent.error().message});
    (sent ? block.having : block.targets).push_back(disk);
  }
  return {};
}

store::Result<void> BlockRestore::send() {
  return for_blocks_with(&RestoredBlock::targets, blocks_, "sending files",
                         [this](RestoredBlock& block) { return send_block(block); });
}

bool BlockRestore::has_unsent() const {
  return std::ranges::any_of(blocks_, [](const RestoredBlock& block) { return !block.targets.empty(); });
}

store::Result<void> BlockRestore::make_room(GenerationId present) {
  for (const KnownDisk& disk : disks_.all) {
    std::uint64_t arriving_bytes = 0;
    for (const RestoredBlock& block : blocks_)
      arriving_bytes += block.size_bytes * std::ranges::count(block.targets, &disk);
    std::uint64_t used_bytes = arriving_bytes > 0 ? disk.report.used_bytes + arriving_bytes : 0;
    for (const auto& [id, size_bytes] : shelves_[disk.holder.disk]) {
      if (used_bytes <= disk.report.capacity_bytes) break;
      const auto dropped = decode_answer<bool>(connections_.ask_holder(DropFormerBlock{disk.holder, id, present}));
      if (!dropped) return std::unexpected(dropped.error());
      if (*dropped) used_bytes -= std::min(used_bytes, size_bytes);
    }
  }
  return {};
}

// A block that only a silent member may have gets a row without copies, to which that member offers it when it returns.
store::Selection BlockRestore::state_rows() const {
  std::set<store::UploadId> kept;
  for (const store::FileRecord& file : files_) kept.insert(file.upload);
  for (const RestoredBlock& block : blocks_) kept.erase(block.id.upload);
  const auto wants = [kept = std::move(kept)](store::Database database, std::string_view key, std::string_view) {
    store::UploadId upload{};
    key.copy(upload.data(), upload.size(), std::min(key.size(), sizeof(std::uint32_t)));
    return database != store::Database::chunks || kept.contains(upload);
  };
  const auto complete = [this](store::Tables& tables) {
    store::forget_all_blocks(tables);
    for (const RestoredBlock& block : blocks_) {
      store::AddBlock row{block.id, block.chunks, block.size_bytes};
      for (const KnownDisk* const disk : block.having) row.disks.push_back(disk->holder.disk);
      store::write_block(tables, row, 1);
    }
  };
  return {wants, complete};
}

}  // namespace m31::runtime::replication
