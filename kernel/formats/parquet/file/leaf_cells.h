// LeafCells: some whole rows of one leaf, as they were decoded (field.h). They belong to its LeafReader.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "kernel/formats/parquet/file/field.h"

namespace m31::parquet {

[[noreturn]] void refuse_large_row();
[[noreturn]] void fail_uneven_leaves();

struct LeafCells {
  std::size_t entries = 0;
  // Each has a level for each entry, or is empty if the leaf's greatest level is 0.
  std::span<std::uint8_t> repetitions, definitions;
  // One of these has a value for each entry with the greatest definition level.
  std::span<std::int64_t> numbers;
  std::span<std::string_view> strings;

  std::size_t value_count() const { return numbers.size() + strings.size(); }
  bool has_nulls() const { return value_count() < entries; }
  std::uint8_t repetition(std::size_t entry) const { return repetitions.empty() ? 0 : repetitions[entry]; }
  std::uint8_t definition(std::size_t entry) const { return definitions.empty() ? 0 : definitions[entry]; }

  std::size_t batch_bytes() const;  // Returns about how much they take in a batch.
  // Moves these rows to the front, and forgets the others. REQUIRES: their numbers are ascending.
  void keep_only(std::span<const std::uint16_t> rows, const Field& leaf);
};

}  // namespace m31::parquet
