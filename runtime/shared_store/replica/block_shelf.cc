#include "runtime/shared_store/replica/block_shelf.h"

#include <fcntl.h>

#include "runtime/shared_store/protocol/block_file.h"

namespace m31::runtime::replication {
namespace {

using store::BlockId;
using store::ErrorCode;

constexpr std::uint64_t incoming_kept_ns = 30 * second_ns, shunned_after_failure_ns = 2 * second_ns;
constexpr std::size_t incoming_max = 256;

std::unexpected<store::Error> shelf_error(ErrorCode code, const char* message) {
  return std::unexpected(store::Error{code, message});
}

// Running out of descriptors or memory says nothing about the block.
bool is_passing_failure(int code) { return code == EMFILE || code == ENFILE || code == ENOMEM; }

}  // namespace

BlockShelf::BlockShelf(Host& host, const std::string& directory)
    : host_(host), folder_(std::make_shared<BlockFolder>(directory, host.random() | 1)), jobs_(host) {
  for (const BlockFile& file : folder_->list()) shelve(file, Health::unchecked);
}

const BlockShelf::Shelved* BlockShelf::find(const BlockId& block) const {
  const auto found = blocks_.find(block);
  return found == blocks_.end() ? nullptr : &found->second;
}

const BlockShelf::Shelved* BlockShelf::find_with(const store::UploadId& upload, std::uint32_t chunk) const {
  for (auto at = blocks_.upper_bound({upload, chunk}); at != blocks_.begin();) {
    const auto& [id, shelved] = *--at;
    if (id.upload != upload || (chunk - id.first_chunk) * store::stored_chunk_bytes >= shelved.file.size_bytes) break;
    if (shelved.health != Health::damaged) return &shelved;
  }
  return nullptr;
}

void BlockShelf::set_limits(std::uint64_t free_bytes, std::uint64_t bytes_max) {
  std::uint64_t unwritten_bytes = 0;
  for (const auto& [id, each] : incoming_) unwritten_bytes += each.file.size_bytes - each.received_bytes;
  capacity_bytes_ = std::min(used_bytes_ - unwritten_bytes + free_bytes, bytes_max);
}

std::uint64_t BlockShelf::capacity_bytes() const {
  return host_.now_ns() < failed_until_ns_ ? std::min(capacity_bytes_, used_bytes_) : capacity_bytes_;
}

void BlockShelf::shelve(const BlockFile& file, Health health) {
  if (const Shelved* const before = find(file.id)) {
    used_bytes_ -= before->file.size_bytes;
    if (before->file.lineage != file.lineage || before->file.size_bytes != file.size_bytes)
      folder_->remove(before->file);
  }
  used_bytes_ += file.size_bytes;
  blocks_[file.id] = {file, health, ++version_};
}

// Until the file is gone, its bytes count as used, and the block cannot be written again.
template <class Remove>
void BlockShelf::remove_file(const BlockFile& file, Remove remove) {
  incoming_[file.id] = {.file = file, .received_bytes = file.size_bytes, .is_busy = true};
  const auto work = [folder = folder_, file, remove] {
    ((*folder).*remove)(file);
    return file;
  };
  jobs_.run(Host::Thread::blocks, work, [this](const BlockFile& removed) {
    used_bytes_ -= removed.size_bytes;
    incoming_.erase(removed.id);
  });
}

store::Result<void> BlockShelf::admit(const BlockFile& file, std::uint64_t at, std::size_t bytes) {
  const bool is_last = at + bytes == file.size_bytes;
  if (file.size_bytes > store::block_bytes_max || at >= file.size_bytes || bytes == 0 || bytes > file.size_bytes - at ||
      (!is_last && bytes % store::stored_chunk_bytes != 0))
    return shelf_error(ErrorCode::bad_record, "a piece of a block is malformed");
  if (const auto found = incoming_.find(file.id); found != incoming_.end()) {
    const Incoming& incoming = found->second;
    if (incoming.is_busy) return shelf_error(ErrorCode::conflict, "the disk is slow");
    const bool continues = incoming.file.size_bytes == file.size_bytes && incoming.file.lineage == file.lineage &&
                           (at == incoming.received_bytes || at + bytes <= incoming.received_bytes);
    if (continues) return {};
    remove_file(BlockFile(incoming.file), &BlockFolder::discard_incoming);
    return shelf_error(ErrorCode::conflict, "the block was begun in another way");
  }
  if (at > 0) return shelf_error(ErrorCode::stale, "the start of the block was lost");
  if (incoming_.size() >= incoming_max) return shelf_error(ErrorCode::conflict, "too many blocks are arriving");
  // A damaged block may be replaced on a full disk, as that takes no room in the end.
  if (!find(file.id) && used_bytes_ + file.size_bytes > capacity_bytes_)
    return shelf_error(ErrorCode::full, "its disk has no room for another block");
  used_bytes_ += file.size_bytes;
  incoming_[file.id] = {file};
  return {};
}

void BlockShelf::write(const BlockFile& file, std::uint64_t at, std::string chunks, const Written& done) {
  if (const auto held = blocks_.find(file.id); held != blocks_.end() && held->second.health == Health::sound) {
    held->second.version = ++version_;
    return done({});
  }
  const std::uint64_t end = at + chunks.size();
  if (auto admitted = admit(file, at, chunks.size()); !admitted) return done(admitted);
  Incoming& incoming = incoming_[file.id];
  incoming.touched_ns = host_.now_ns();
  if (end <= incoming.received_bytes) return done({});
  incoming.is_busy = true;
  auto work = [folder = folder_, file, at, chunks = std::move(chunks)]() -> store::Result<void> {
    if (!are_chunks_sound(chunks)) return shelf_error(ErrorCode::bad_record, "a chunk does not match its checksum");
    return folder->write_piece(file, at, chunks);
  };
  jobs_.run(Host::Thread::blocks, std::move(work), [this, file, end, done](const store::Result<void>& written) {
    incoming_[file.id] = {file, end, host_.now_ns()};
    if (!written) {
      remove_file(file, &BlockFolder::discard_incoming);
      const bool is_of_disk = written.error().code != ErrorCode::bad_record;
      if (is_of_disk && host_.now_ns() >= failed_until_ns_) host_.log(written.error().message);
      if (is_of_disk) failed_until_ns_ = host_.now_ns() + shunned_after_failure_ns;
    } else if (end == file.size_bytes) {
      incoming_.erase(file.id);
      used_bytes_ -= file.size_bytes;
      shelve(file, Health::sound);
    }
    done(written);
  });
}

// The block may have been replaced or moved while it was read.
void BlockShelf::note_health(const Shelved& read, Health health) {
  const auto found = blocks_.find(read.file.id);
  if (found == blocks_.end() || found->second.version != read.version) return;
  if (std::exchange(found->second.health, health) == health || health != Health::damaged) return;
  has_new_damage_ = true;
  host_.log("a block on this disk is damaged or missing");
}

void BlockShelf::read(const BlockId& block, std::uint32_t chunk, std::uint32_t count,
                      const std::function<void(store::Result<std::string>)>& done) {
  const Shelved* const shelved = find(block);
  const std::uint64_t offset = std::uint64_t{chunk - block.first_chunk} * store::stored_chunk_bytes;
  if (!shelved || chunk < block.first_chunk || offset >= shelved->file.size_bytes)
    return done(shelf_error(ErrorCode::not_found, "no member that answers has the block"));
  const std::size_t bytes = std::min<std::uint64_t>(std::clamp(count, 1U, read_chunks_max) * store::stored_chunk_bytes,
                                                    shelved->file.size_bytes - offset);
  // The chunks before a damaged one are still returned.
  auto work = [folder = folder_, file = shelved->file, offset, bytes]() -> store::Result<std::string> {
    const Fd in = folder->open(file);
    if (!in.is_open() && is_passing_failure(errno))
      return shelf_error(ErrorCode::unavailable, "its holder is overloaded");
    std::string chunks(bytes, '\0');
    for (std::size_t at = 0; at < chunks.size(); at += store::stored_chunk_bytes)
      if (!read_chunks(in, offset + at, std::span(chunks).subspan(at, std::min(store::stored_chunk_bytes, bytes - at))))
        chunks.resize(at);
    return chunks;
  };
  jobs_.run(Host::Thread::blocks, std::move(work),
            [this, read = *shelved, bytes, done](store::Result<std::string> chunks) {
              if (chunks && chunks->size() < bytes) note_health(read, Health::damaged);
              if (chunks && chunks->empty())
                return done(shelf_error(ErrorCode::damaged, "each copy that can be reached is damaged"));
              done(std::move(chunks));
            });
}

void BlockShelf::verify(const BlockId& block, const std::function<void(bool)>& done) {
  const Shelved* const shelved = find(block);
  if (!shelved) return done(false);
  const auto work = [folder = folder_, file = shelved->file] {
    const Fd in = folder->open(file);
    if (!in.is_open()) return is_passing_failure(errno) ? Health::unchecked : Health::damaged;
    ::posix_fadvise(in.get(), 0, 0, POSIX_FADV_DONTNEED);  // It is the disk that is to be checked, and not the cache.
    std::string chunk;
    for (std::uint64_t at = 0; at < file.size_bytes; at += chunk.size()) {
      chunk.resize(std::min<std::uint64_t>(store::stored_chunk_bytes, file.size_bytes - at));
      if (!read_chunks(in, at, chunk)) return Health::damaged;
    }
    return Health::sound;
  };
  jobs_.run(Host::Thread::blocks, work, [this, read = *shelved, done](Health health) {
    note_health(read, health);
    done(health == Health::sound);
  });
}

void BlockShelf::remove(const BlockId& block, std::uint64_t version) {
  const Shelved* const shelved = find(block);
  if (!shelved || shelved->version > version || incoming_.contains(block)) return;
  remove_file(shelved->file, &BlockFolder::remove);
  blocks_.erase(block);
}

void BlockShelf::move(const BlockId& block, std::uint64_t lineage) {
  const auto found = blocks_.find(block);
  if (found == blocks_.end() || found->second.file.lineage == lineage || incoming_.contains(block)) return;
  if (!folder_->move(found->second.file, lineage)) return;
  found->second.file.lineage = lineage;
  found->second.version = ++version_;
}

void BlockShelf::tick() {
  for (const auto& [id, incoming] : incoming_)
    if (!incoming.is_busy && host_.now_ns() >= incoming.touched_ns + incoming_kept_ns)
      remove_file(BlockFile(incoming.file), &BlockFolder::discard_incoming);
}

}  // namespace m31::runtime::replication
