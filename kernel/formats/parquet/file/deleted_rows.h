// DeletedRows: the rows of a file that a Delta table has deleted. They are a Roaring bitmap of 64 bits in its portable
// form (RoaringFormatSpec), which is used as it is.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "kernel/formats/parquet/file/cursor.h"

namespace m31::parquet {

class DeletedRows {
 public:
  DeletedRows() = default;
  explicit DeletedRows(std::string_view bitmap);  // The bytes have to outlive it. They may be empty.

  bool empty() const { return containers_.empty(); }
  std::uint64_t count() const;
  // Clears the flag of each deleted row. The first flag is that of `first_row`.
  void apply(std::uint64_t first_row, std::span<std::uint8_t> is_kept) const;

 private:
  // It has the deleted ones among 65,536 rows.
  struct Container {
    enum class Form : std::uint8_t { numbers, bits, runs } form;
    std::uint64_t first_row;
    std::string_view bytes;
    template <class Visit>
    void for_each_run(Visit visit) const;
  };
  void read_containers(Cursor& in, std::uint64_t first_row);

  std::vector<Container> containers_;
};

}  // namespace m31::parquet
