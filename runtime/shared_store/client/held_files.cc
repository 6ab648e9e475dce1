#include "runtime/shared_store/client/held_files.h"

#include <poll.h>

#include "runtime/shared_store/protocol/block_file.h"
#include "runtime/shared_store/protocol/control_socket.h"
#include "runtime/shared_store/protocol/store_formats.h"

namespace m31::runtime::replication {

bool HeldFiles::is_lent(const WantedChunk& wanted) const {
  return file_.is_open() && wanted.upload == upload_ && wanted.chunk >= lent_.first_chunk &&
         (wanted.chunk - lent_.first_chunk) * store::stored_chunk_bytes < lent_.size_bytes;
}

// A confined process may not call sendmsg, which could pass descriptors.
bool HeldFiles::send(const WantedChunk& wanted) {
  has_lost_store_ = !write_all(socket_.get(), codec::encode(wanted));
  return !has_lost_store_;
}

// m31-store answers each question, or else closes the socket.
void HeldFiles::borrow(const WantedChunk& wanted) {
  file_.reset();
  loaded_.reset();
  if (!send(wanted)) return;
  std::optional<Packet> packet;
  while (!packet) {
    pollfd readable{.fd = socket_.get(), .events = POLLIN};
    ::ppoll(&readable, 1, nullptr, nullptr);
    packet = receive_packet(socket_.get());
  }
  has_lost_store_ = packet->bytes.empty();
  upload_ = wanted.upload;
  lent_ = codec::decode<LentChunks>(packet->bytes).value_or(LentChunks{});
  file_ = std::move(packet->passed);
}

bool HeldFiles::load(const WantedChunk& wanted) {
  if (loaded_ == wanted.chunk) return true;
  const std::uint64_t offset = (wanted.chunk - lent_.first_chunk) * store::stored_chunk_bytes;
  chunk_.resize(std::min<std::uint64_t>(store::stored_chunk_bytes, lent_.size_bytes - offset));
  loaded_ = read_chunks(file_, offset, chunk_) ? std::optional(wanted.chunk) : std::nullopt;
  return loaded_.has_value();
}

store::Result<std::size_t> HeldFiles::read(const store::UploadId& upload, std::uint64_t at, std::span<char> to) {
  const WantedChunk wanted{upload, static_cast<std::uint32_t>(at / store::chunk_bytes_max)};
  if (!is_lent(wanted)) borrow(wanted);
  if (is_lent(wanted) && !load(wanted)) {
    send({upload, lent_.first_chunk, true});
    file_.reset();
    return std::unexpected(store::Error{store::ErrorCode::damaged, "this member's copy of a stored file is damaged"});
  }
  if (const std::size_t count = is_lent(wanted) ? copy_payload(chunk_, at % store::chunk_bytes_max, to) : 0)
    return count;
  return std::unexpected(store::Error{store::ErrorCode::not_found, "this member does not hold that part of the file"});
}

}  // namespace m31::runtime::replication
