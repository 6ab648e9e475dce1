#include "runtime/shared_store/client/block_reader.h"

#include <algorithm>
#include <thread>

#include "runtime/base/concurrency/event_count.h"
#include "runtime/shared_store/protocol/block_file.h"

namespace m31::runtime::replication {
namespace {

using store::ErrorCode;

constexpr std::size_t layouts_kept_max = 64, pieces_kept_max = 8;
constexpr std::uint64_t located_files_max = 4096, located_chunks_max = std::uint64_t{store::block_chunks} << 16;
// A member that restarts is back within this time.
constexpr std::uint64_t holder_patience_ns = 4 * second_ns;
constexpr std::chrono::milliseconds pause_between_reads{250};

std::vector<Holder> holders_with(store::CopyState state, const store::BlockRow& row, const Layouts& layouts) {
  std::vector<Holder> holders;
  for (const store::BlockCopy& copy : row.copies)
    if (const auto found = std::ranges::lower_bound(layouts.answering, copy.disk, {}, &Holder::disk);
        copy.state == state && found != layouts.answering.end() && found->disk == copy.disk)
      holders.push_back(*found);
  return holders;
}

std::vector<store::Extent> extents_in(const store::FileRecord& file, const std::vector<LocatedBlock>& blocks,
                                      const Layouts& layouts) {
  std::vector<store::Extent> extents;
  for (const auto& [first_chunk, row] : blocks) {
    const std::uint64_t begin = std::uint64_t{first_chunk} * store::chunk_bytes_max;
    if (begin != (extents.empty() ? 0 : extents.back().end) || begin >= file.size_bytes) break;
    extents.push_back({begin, std::min(file.size_bytes, begin + row.chunks * store::chunk_bytes_max)});
    for (Holder& holder : holders_with(store::CopyState::held, row, layouts))
      extents.back().holders.push_back(std::move(holder.name));
  }
  if (const std::uint64_t end = extents.empty() ? 0 : extents.back().end; end < file.size_bytes)
    extents.push_back({end, file.size_bytes, blocks.empty() ? layouts.replicas : std::vector<std::string>()});
  return extents;
}

store::Error unreadable_at(const store::FileRecord& file, std::uint32_t chunk, const store::Error& why) {
  const std::string path(file.path());
  if (why.code == ErrorCode::stale)
    return {why.code, path + " was replaced or removed while it was read; read it again"};
  return {why.code == ErrorCode::not_found ? ErrorCode::unavailable : why.code,
          "cannot read " + path + " from byte " + std::to_string(chunk * store::chunk_bytes_max) +
              " on: " + why.message + "; see `m31d store status`"};
}

}  // namespace

store::Result<std::vector<std::vector<store::Extent>>> BlockReader::extents(std::span<const store::FileRecord> files) {
  std::vector<std::vector<store::Extent>> all;
  while (all.size() < files.size()) {
    queries::Locate query;
    for (std::uint64_t i = all.size(), chunks = 0; i < files.size() && query.uploads.size() < located_files_max; ++i) {
      chunks += files[i].chunk_count();
      if (chunks > located_chunks_max && !query.uploads.empty()) break;
      query.uploads.push_back(files[i].upload);
    }
    auto layouts = connections_.to_leader()->read(query, consistency_);
    if (!layouts) return std::unexpected(layouts.error());
    layouts->blocks.resize(query.uploads.size());
    for (const std::vector<LocatedBlock>& blocks : layouts->blocks)
      all.push_back(extents_in(files[all.size()], blocks, *layouts));
  }
  return all;
}

store::Result<std::shared_ptr<const Layouts>> BlockReader::layout_of(const store::UploadId& upload, bool is_fresh) {
  if (const std::lock_guard lock(mutex_); !is_fresh && layouts_.contains(upload)) return layouts_[upload];
  auto layout = connections_.to_leader()->read(queries::Locate{{upload}}, consistency_);
  if (!layout) return std::unexpected(layout.error());
  layout->blocks.resize(1);
  const std::lock_guard lock(mutex_);
  if (layouts_.size() >= layouts_kept_max) layouts_.clear();
  return layouts_[upload] = std::make_shared<const Layouts>(std::move(*layout));
}

store::Result<bool> BlockReader::has_holders(const store::FileRecord& file) {
  const auto layout = layout_of(file.upload, true);
  if (!layout) return std::unexpected(layout.error());
  return std::ranges::none_of((*layout)->blocks.front(), [&](const LocatedBlock& block) {
    return holders_with(store::CopyState::held, block.row, **layout).empty();
  });
}

// A damaged copy is tried last, because most of its chunks are still sound.
store::Result<std::string> BlockReader::fetch_by(const Layouts& layout, const store::UploadId& upload,
                                                 std::uint32_t chunk, std::uint32_t count) {
  const std::vector<LocatedBlock>& blocks = layout.blocks.front();
  const auto after = std::ranges::upper_bound(blocks, chunk, {}, &LocatedBlock::first_chunk);
  if (after == blocks.begin())
    return connections_.to_leader()->read(queries::ReadChunks{upload, chunk, count}, consistency_);
  const auto& [first_chunk, row] = *std::prev(after);
  std::vector<Holder> holders = holders_with(store::CopyState::held, row, layout);
  connections_.rank(holders, true);
  std::ranges::move(holders_with(store::CopyState::damaged, row, layout), std::back_inserter(holders));
  store::Result<std::string> chunks =
      std::unexpected(store::Error{ErrorCode::unavailable, "no member that has a copy answers"});
  for (Holder& holder : holders) {
    chunks = connections_.ask_holder(ReadBlock{std::move(holder), {upload, first_chunk}, chunk, count});
    if (chunks) break;
  }
  return chunks;
}

store::Result<std::string> BlockReader::fetch(const store::FileRecord& file, std::uint32_t chunk, std::uint32_t count) {
  if (file.size_bytes < store::chunk_bytes_max)
    if (auto only = connections_.to_leader()->read(queries::ReadChunks{file.upload, chunk, 1}, consistency_);
        only || only.error().code != ErrorCode::stale)
      return only ? std::move(only) : std::unexpected(unreadable_at(file, chunk, only.error()));
  const std::uint64_t deadline_ns = monotonic_ns() + holder_patience_ns;
  for (unsigned attempt = 0;; ++attempt) {
    const auto layout = layout_of(file.upload, attempt > 0);
    if (!layout) return std::unexpected(layout.error());
    auto chunks = fetch_by(**layout, file.upload, chunk, count);
    if (chunks) return chunks;
    // The copies may have moved since the layout was read, so the first failure is never final.
    const bool may_pass = chunks.error().code == ErrorCode::unavailable || chunks.error().code == ErrorCode::not_found;
    if (attempt > 0 && (!may_pass || monotonic_ns() >= deadline_ns))
      return std::unexpected(unreadable_at(file, chunk, chunks.error()));
    if (attempt > 0) std::this_thread::sleep_for(pause_between_reads);
  }
}

// A reader that goes on where a piece ends gets a larger one, and any other only the chunks that it asks for.
store::Result<std::shared_ptr<const BlockReader::Piece>> BlockReader::piece_with(const store::FileRecord& file,
                                                                                 std::uint32_t chunk,
                                                                                 std::uint32_t count) {
  {
    const std::lock_guard lock(mutex_);
    for (const auto& piece : pieces_) {
      if (piece->upload != file.upload || chunk < piece->chunk) continue;
      if (chunk < piece->chunk + piece->count) return piece;
      if (chunk == piece->chunk + piece->count) count = std::max(count, piece->count + 1);
    }
  }
  auto chunks = fetch(file, chunk, std::min(count, read_chunks_max));
  if (!chunks) return std::unexpected(chunks.error());
  const auto came =
      static_cast<std::uint32_t>((chunks->size() + store::stored_chunk_bytes - 1) / store::stored_chunk_bytes);
  const std::lock_guard lock(mutex_);
  if (pieces_.size() >= pieces_kept_max) pieces_.pop_back();
  return pieces_.emplace_front(std::make_shared<const Piece>(Piece{file.upload, chunk, came, std::move(*chunks)}));
}

store::Result<std::size_t> BlockReader::read(const store::FileRecord& file, std::uint64_t at, std::span<char> to) {
  to = to.first(std::min<std::uint64_t>(to.size(), file.size_bytes - std::min(at, file.size_bytes)));
  for (std::size_t done = 0; done < to.size();) {
    const auto chunk = static_cast<std::uint32_t>((at + done) / store::chunk_bytes_max);
    const auto last = static_cast<std::uint32_t>((at + to.size() - 1) / store::chunk_bytes_max);
    const auto piece = piece_with(file, chunk, last - chunk + 1);
    if (!piece) return std::unexpected(piece.error());
    const std::size_t count =
        copy_payload((*piece)->chunks, at + done - (*piece)->chunk * store::chunk_bytes_max, to.subspan(done));
    if (count == 0) return std::unexpected(unreadable_at(file, chunk, {ErrorCode::damaged, "a chunk is too short"}));
    done += count;
  }
  return to.size();
}

}  // namespace m31::runtime::replication
