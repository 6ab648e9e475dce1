#include "kernel/words/streams/file_separators.h"

#include <algorithm>
#include <string>

namespace m31::words {
namespace {

// The first read of a file is at least this long, so the result does not depend on where chunks end.
constexpr std::size_t file_head_bytes = 48;

}  // namespace

bool is_binary_data(std::string_view bytes) {
  constexpr std::size_t block_bytes = 64;
  constexpr unsigned char substitute = 0x1a;  // The characters from here on appear in DOS files, colours and tables.
  const auto is_control = [](unsigned char c) { return (c < '\a') | ((c > '\r') & (c < substitute)); };
  // A loop of a fixed length without a branch is vectorised.
  for (; bytes.size() >= block_bytes; bytes.remove_prefix(block_bytes)) {
    unsigned char found = 0;
    for (std::size_t i = 0; i < block_bytes; ++i) found |= is_control(bytes[i]);
    if (found) return true;
  }
  return std::ranges::any_of(bytes, is_control);
}

data::Text FileSeparators::remove_from_binary(data::Text chunk, std::span<const vm::ChunkSource::TextBegin> begins) {
  const std::string_view bytes = chunk.view();
  std::string kept;
  std::size_t scanned = 0, copied = 0;
  for (std::size_t i = 0; i < begins.size(); ++i) {
    const std::size_t begin = begins[i].offset, end = i + 1 < begins.size() ? begins[i + 1].offset : bytes.size();
    if (!begins[i].is_separated) continue;
    const std::size_t head_end = std::min(end, begin + file_head_bytes);
    is_binary_ = is_binary_ || is_binary_data(bytes.substr(scanned, head_end - scanned));
    scanned = head_end;
    if (!is_binary_) continue;
    kept += bytes.substr(copied, begin - 1 - copied);
    copied = begin;
  }
  is_binary_ = is_binary_ || is_binary_data(bytes.substr(scanned));
  if (copied == 0) return chunk;
  return data::Text(kept += bytes.substr(copied));
}

}  // namespace m31::words
