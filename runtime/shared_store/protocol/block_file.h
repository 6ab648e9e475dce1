// The bytes of a block, in its file and on the network: chunks that each begin with their checksum. All but the last
// one are full.
#pragma once

#include "runtime/base/io/fd.h"
#include "store/files/block.h"

namespace m31::runtime::replication {

bool are_chunks_sound(std::string_view chunks);
// Fills `to` from that offset on, and returns whether there were that many bytes and their checksums are right.
bool read_chunks(const Fd& file, std::uint64_t offset, std::span<char> to);
// Copies the file's own bytes out of the chunks, from the `skipped` one on, and returns how many there were.
std::size_t copy_payload(std::string_view chunks, std::uint64_t skipped, std::span<char> to);

inline std::uint64_t payload_bytes(std::uint64_t size_bytes) {
  const std::uint64_t count = (size_bytes + store::stored_chunk_bytes - 1) / store::stored_chunk_bytes;
  return size_bytes - std::min(size_bytes, count * store::chunk_head_bytes);
}

}  // namespace m31::runtime::replication
