// What `m31-duck --write` gets on its standard input, and what it answers. A frame is a tag, the size of its contents
// in four bytes, and the contents.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace m31::runtime {

enum class DuckFrame : std::uint8_t {
  table,  // The data that follows is a table (kernel/data/batch_table.h), and the answer is its file.
  ready,  // DuckDB has been loaded.
  data,
  end_of_data,
  failure,  // The contents are the message.
};

inline constexpr std::size_t duck_frame_head_bytes = 5;

inline std::string duck_frame(DuckFrame tag, std::string_view contents = {}) {
  const auto size = static_cast<std::uint32_t>(contents.size());
  std::string frame(1, static_cast<char>(tag));
  frame.append(reinterpret_cast<const char*>(&size), sizeof size) += contents;
  return frame;
}

inline std::uint32_t duck_frame_size(const char* head) {
  std::uint32_t size = 0;
  std::memcpy(&size, head + 1, sizeof size);
  return size;
}

}  // namespace m31::runtime
