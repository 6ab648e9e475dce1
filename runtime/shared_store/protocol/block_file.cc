#include "runtime/shared_store/protocol/block_file.h"

#include <unistd.h>

#include <cstring>

namespace m31::runtime::replication {

bool are_chunks_sound(std::string_view chunks) {
  for (std::size_t at = 0; at < chunks.size(); at += store::stored_chunk_bytes) {
    const std::string_view chunk = chunks.substr(at, store::stored_chunk_bytes);
    if (chunk.size() <= store::chunk_head_bytes) return false;
    std::uint64_t sum = 0;
    std::memcpy(&sum, chunk.data(), sizeof sum);
    if (sum != store::chunk_sum(chunk.substr(store::chunk_head_bytes))) return false;
  }
  return true;
}

bool read_chunks(const Fd& file, std::uint64_t offset, std::span<char> to) {
  for (std::size_t done = 0; done < to.size();) {
    const ssize_t count = ::pread(file.get(), to.data() + done, to.size() - done, static_cast<off_t>(offset + done));
    if (count == 0 || (count < 0 && errno != EINTR)) return false;
    done += static_cast<std::size_t>(std::max<ssize_t>(count, 0));
  }
  return are_chunks_sound({to.data(), to.size()});
}

std::size_t copy_payload(std::string_view chunks, std::uint64_t skipped, std::span<char> to) {
  std::size_t done = 0;
  for (const std::uint64_t end = payload_bytes(chunks.size()); done < to.size() && skipped + done < end;) {
    const std::uint64_t number = (skipped + done) / store::chunk_bytes_max;
    const std::size_t within = store::chunk_head_bytes + (skipped + done) % store::chunk_bytes_max;
    done += chunks.substr(number * store::stored_chunk_bytes, store::stored_chunk_bytes)
                .copy(to.data() + done, to.size() - done, within);
  }
  return done;
}

}  // namespace m31::runtime::replication
