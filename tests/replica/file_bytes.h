// Whole files as strings, for the tests that tear and damage them.
#pragma once

#include <fstream>
#include <string>

#include "store/lmdb/key.h"

namespace m31::tests {

inline constexpr std::size_t disk_sector_bytes = 512;

inline std::string contents_of(const std::string& path) {
  std::ifstream file(path, std::ios::binary | std::ios::ate);
  std::string bytes(file ? static_cast<std::size_t>(file.tellg()) : 0, '\0');
  file.seekg(0).read(bytes.data(), std::ssize(bytes));
  return bytes;
}

inline void overwrite(const std::string& path, const std::string& bytes) {
  std::ofstream(path, std::ios::binary) << bytes;
}

// Returns where the records of a segment of a log end, judging by their sizes alone.
inline std::size_t written_bytes(std::string_view segment) {
  constexpr std::size_t head_bytes = 12;
  std::size_t end = 0;
  while (end + head_bytes < segment.size() && store::read_u32(segment.substr(end)) > 0)
    end += head_bytes + store::read_u32(segment.substr(end));
  return std::min(end, segment.size());
}

inline void zero_sector(std::string& bytes, std::size_t at) {
  at -= at % disk_sector_bytes;
  const std::size_t count = std::min(disk_sector_bytes, bytes.size() - at);
  bytes.replace(at, count, count, '\0');
}

}  // namespace m31::tests
