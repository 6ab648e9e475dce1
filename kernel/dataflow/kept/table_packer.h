// TablePacker: builds a ColumnTable from items, from other tables, or column by column.
#pragma once

#include <optional>

#include "kernel/dataflow/kept/column_packer.h"
#include "kernel/vm/held.h"

namespace m31::dataflow {

class TablePacker {
 public:
  // `item` is the static type of the items. If it `unites`, they are records of Anys whose columns may differ, and a
  // row gets None in those that it lacks.
  TablePacker(const types::Type* item, bool is_part, bool unites = false)
      : item_(item), is_part_(is_part), unites_(unites) {}

  std::size_t count() const { return count_; }
  std::size_t bytes() const;
  // Each of these returns false and adds nothing if a cell cannot be packed, or if the columns differ.
  bool add(vm::Slot item);
  bool add(const vm::ColumnTable& table);
  bool expect(vm::Slot item);  // The next rows are like this one.
  bool expect_type(const types::Type* row_type);

  // After `expect`, the caller may add the same number of cells to each of its columns, and then says so.
  const types::Type* expected_type() const { return expected_; }
  ColumnPacker& column(std::size_t field) { return columns_[places_[field]]; }
  void end_rows(std::size_t count);

  vm::ColumnTable finish() &&;

 private:
  const types::Type* item_;
  bool is_part_, unites_;
  const types::Type *row_type_ = nullptr, *expected_ = nullptr;
  std::vector<ColumnPacker> columns_;
  std::vector<std::size_t> places_;  // Each expected field has the number of its column.
  std::vector<vm::FlatCell> cells_;
  std::size_t count_ = 0;
};

// Returns the table of any list, however short, or nothing if it is empty or cannot be packed.
std::optional<vm::ColumnTable> table_for(const types::Type* item, vm::Slot list);
const types::Type* record_of_cells(std::span<const std::string_view> names);

}  // namespace m31::dataflow
