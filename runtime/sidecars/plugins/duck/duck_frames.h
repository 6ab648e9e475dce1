// What `m31-duck --read` and `m31-duck --write` get on their standard input, and what they answer. A frame is a
// tag, the size of its contents in four bytes, and the contents.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace m31::runtime {

enum class DuckFrame : std::uint8_t {
  // These are for reading. decoder_messages.h has their contents and their order.
  selection,
  file,
  end_of_request,
  layout,
  wanted_bytes,
  bytes,
  stop,
  no_library,  // DuckDB cannot be loaded. The contents are the message.
  too_large,   // A row does not fit in a batch.
  // This is for writing. The data that follows is a table (kernel/data/batch_table.h), and the answer is its file.
  table,
  // These are for both.
  ready,  // DuckDB has been loaded. A reader names its version.
  data,
  end_of_data,
  failure,  // The contents are the message.
};

inline constexpr std::size_t duck_frame_head_bytes = 5;

inline void append_duck_frame(DuckFrame tag, std::string_view contents, std::string& to) {
  const auto size = static_cast<std::uint32_t>(contents.size());
  (to += static_cast<char>(tag)).append(reinterpret_cast<const char*>(&size), sizeof size) += contents;
}

inline std::string duck_frame(DuckFrame tag, std::string_view contents = {}) {
  std::string frame;
  append_duck_frame(tag, contents, frame);
  return frame;
}

inline std::uint32_t duck_frame_size(const char* head) {
  std::uint32_t size = 0;
  std::memcpy(&size, head + 1, sizeof size);
  return size;
}

}  // namespace m31::runtime
