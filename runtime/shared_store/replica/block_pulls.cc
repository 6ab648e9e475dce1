#include "runtime/shared_store/replica/block_pulls.h"

namespace m31::runtime::replication {
namespace {

constexpr std::size_t pulls_max = 256;

}  // namespace

void BlockPulls::pull(const BlockFile& file, std::vector<Holder> sources, BlockShelf::Written done) {
  if (pulls_.size() >= pulls_max)
    return done(std::unexpected(store::Error{store::ErrorCode::conflict, "too many blocks are arriving"}));
  std::shared_ptr<Pull>& slot = pulls_[file.id];
  if (!slot) slot = std::make_shared<Pull>(loopback_, file, std::move(sources));
  slot->waiting.push_back(std::move(done));
  go_on(std::shared_ptr(slot));
}

void BlockPulls::end(const std::shared_ptr<Pull>& pull, const store::Result<void>& result) {
  if (pull->waiting.empty()) return;
  pulls_.erase(pull->file.id);
  for (const BlockShelf::Written& done : std::exchange(pull->waiting, {})) done(result);
}

void BlockPulls::fetch(const std::shared_ptr<Pull>& pull) {
  const auto came = [this, weak = std::weak_ptr(pull)](store::Result<std::string> chunks) {
    const auto asking = weak.lock();
    if (!asking) return;
    if (chunks && !chunks->empty()) {
      chunks->resize(std::min(chunks->size(), asking->file.size_bytes - asking->fetched_bytes));
      asking->fetched_bytes += chunks->size();
      asking->fetched = std::move(*chunks);
    } else if (asking->sources.size() > 1) {
      asking->sources.pop_back();
    } else {
      return end(asking, std::unexpected(store::Error{store::ErrorCode::unavailable,
                                                      chunks ? "the source sent nothing" : chunks.error().message}));
    }
    go_on(asking);
  };
  const store::BlockId& block = pull->file.id;
  const auto chunk = block.first_chunk + static_cast<std::uint32_t>(pull->fetched_bytes / store::stored_chunk_bytes);
  if (pull->sources.empty())
    pull->line.read(queries::ReadChunks{block.upload, chunk, piece_chunks}, came);
  else
    pull->line.ask(ReadBlock{pull->sources.back(), block, chunk, piece_chunks}, came);
}

void BlockPulls::go_on(const std::shared_ptr<Pull>& pull) {
  if (pull->waiting.empty()) return;
  if (!pull->is_writing && !pull->fetched.empty()) {
    pull->is_writing = true;
    const std::uint64_t at = std::exchange(pull->written_bytes, pull->fetched_bytes);
    shelf_.write(pull->file, at, std::exchange(pull->fetched, {}), [this, pull](const store::Result<void>& written) {
      pull->is_writing = false;
      written && pull->written_bytes < pull->file.size_bytes ? go_on(pull) : end(pull, written);
    });
  }
  if (!pull->line.is_busy() && pull->fetched.empty() && pull->fetched_bytes < pull->file.size_bytes) fetch(pull);
}

}  // namespace m31::runtime::replication
