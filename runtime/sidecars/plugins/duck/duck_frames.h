// What `m31-duck --read` and `m31-duck --write` get on their standard input, and what the latter answers. A frame is a
// tag, the size of its contents in four bytes, and the contents.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace m31::runtime {

enum class DuckFrame : std::uint8_t {
  // These are for reading. The answer is in the lines of kernel/data/column_batch.h.
  only_columns,  // Only the columns that follow are wanted, which may be none.
  column,
  last_file,  // The next file is the last one.
  path,       // It reads this file.
  name,       // It reads the file whose data follows.
  // These are for writing.
  ready,    // DuckDB has been loaded.
  query,    // It writes what this query selects from the data that follows, which is at duck_input_path.
  failure,  // The contents are the message.
  // These are for both.
  data,
  end_of_data,
  // This is like only_columns, but the other columns keep their names and places, and are null.
  sparse_columns,
};

inline constexpr std::string_view duck_input_path = "/dev/fd/100";
inline constexpr std::size_t duck_frame_head_bytes = 5;

inline std::string duck_frame(DuckFrame tag, std::string_view contents = {}) {
  const auto size = static_cast<std::uint32_t>(contents.size());
  std::string frame(1, static_cast<char>(tag));
  frame.append(reinterpret_cast<const char*>(&size), sizeof size);
  return frame += contents;
}

inline std::uint32_t duck_frame_size(const char* head) {
  std::uint32_t size = 0;
  std::memcpy(&size, head + 1, sizeof size);
  return size;
}

}  // namespace m31::runtime
