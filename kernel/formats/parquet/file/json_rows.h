// JsonRows: assembles decoded cells into JSON, one value at a time. That is how a VARIANT is read, also one that is
// shredded into columns (VariantShredding.md of the format's specification), and the checkpoint of a Delta table.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "kernel/formats/parquet/file/leaf_cells.h"

namespace m31::parquet {

class JsonRows {
 public:
  explicit JsonRows(std::span<const LeafCells> by_leaf) : cells_(by_leaf), next_(by_leaf.size()) {}

  // Appends the next value of the field. REQUIRES: all of its leaves have been decoded.
  void append_next(const Field& field, std::string& json);

 private:
  struct Position {
    std::size_t entry = 0, value = 0;
  };

  std::uint8_t next_definition(const Field& field) const;
  void pass_entry(const Field& field);
  bool pass_if_null(const Field& field);
  std::string_view take_value(const Field& leaf, std::int64_t& number);
  template <class AppendItem>
  void for_each_item(const Field& list, AppendItem append_item);
  void append(const Field& field, std::string& json);
  void append_variant_group(const Field& group, std::string& json);
  bool append_shredded(const Field& group, std::string_view metadata, std::string& json);

  const std::span<const LeafCells> cells_;
  std::vector<Position> next_;
};

}  // namespace m31::parquet
