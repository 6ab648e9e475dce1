// Footer: the schema of a Parquet file, and where its rows and columns are stored.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kernel/formats/parquet/file/byte_window.h"
#include "kernel/formats/parquet/file/field.h"

namespace m31::parquet {

// The pages of one leaf in one row group.
struct Chunk {
  std::uint64_t offset = 0, size = 0, entries = 0;
  std::int64_t codec = 0;
  bool is_encrypted = false;
  std::optional<std::uint64_t> nulls;
  // If it `has_bounds`, these two are stored values, in the order of the leaf's logical type.
  bool has_bounds = false;
  std::string least, greatest;
};

struct RowGroup {
  std::uint64_t first_row = 0, rows = 0;
  std::uint64_t earlier_bytes = 0, bytes = 0;  // These add up the sizes of chunks.
  std::vector<Chunk> chunks;                   // There is one for each leaf.
};

struct Footer {
  Field root;
  std::vector<Field> leaves;
  std::vector<RowGroup> groups;

  std::uint64_t row_count() const { return groups.empty() ? 0 : groups.back().first_row + groups.back().rows; }
  std::uint64_t largest_group_bytes() const;
  // Returns the row before which the range between these offsets ends (vm::RowRange).
  std::uint64_t row_after(std::uint64_t from, std::uint64_t to) const;
};

// Returns null while bytes are missing, and is then called again with the same window.
std::shared_ptr<const Footer> read_footer(ByteWindow& window);

}  // namespace m31::parquet
