// RowGroups: where the rows and the columns of a Parquet file lie, according to its footer.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace m31::duck {

struct RowSpan {
  static constexpr std::uint64_t no_end = std::uint64_t{1} << 62;
  std::uint64_t begin = 0, end = no_end;
};

// Some bytes that DuckDB is expected to read.
struct ExpectedRead {
  std::uint64_t offset = 0, size = 0;
  std::size_t group = 0;
  double progress = 0;  // This share of its group's rows comes before it.
};

class RowGroups {
 public:
  RowGroups(void* connection, const std::string& path, std::uint64_t file_bytes);  // Throws Error.

  std::uint64_t largest_bytes() const;
  // Returns the row before which the range between these offsets ends (vm::RowRange).
  std::uint64_t row_after(std::uint64_t from, std::uint64_t to) const;
  // `is_wanted` has an item for each leaf of the schema. The result is in the order in which the bytes are needed.
  std::vector<ExpectedRead> reads_for(RowSpan rows, const std::vector<bool>& is_wanted) const;

 private:
  struct Chunk {
    std::uint64_t offset, size;
  };
  struct Group {
    std::uint64_t first_row = 0, rows = 0;
    std::uint64_t offset = 0, size = 0;  // The offset adds up the sizes of the earlier groups.
    std::vector<Chunk> chunks;
  };
  std::vector<Group> groups_;
};

}  // namespace m31::duck
