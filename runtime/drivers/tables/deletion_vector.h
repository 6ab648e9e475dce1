// The deletion vectors of a Delta table, as the section "Deletion Vectors" of its protocol describes them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace m31::runtime {

// Both functions throw parquet::Unreadable.
struct DeletionVector {
  // The first two arguments are the `storageType` and the `pathOrInlineDv` of the log.
  static DeletionVector of(std::string_view storage, std::string_view place, std::uint64_t offset, std::uint64_t size,
                           std::uint64_t rows);
  // Returns the bitmap for parquet::DeletedRows. It takes the contents of the file at `path`, if there is one.
  std::string bitmap(std::string_view file) const;

  std::string path;  // It is relative to the table's folder, and is empty if the log has the bytes.
  std::string inline_bytes;
  std::uint64_t offset = 0, size = 0, rows = 0;
};

}  // namespace m31::runtime
