// The value of a record is one entry of each of several columns, so that a table is moved without making an object for
// each group. The columns are the fields of a tuple or record, which may be nested. A column is a List with an item for
// each record, or a Map[Int, V] for what few records have.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "kernel/dataflow/sorting/flat_values.h"

namespace m31::dataflow {

class RecordColumns {
 public:
  RecordColumns(vm::Heap& heap, vm::Held columns);  // May collect.
  // Appends entry `at` of each column. Returns false as write_flat does.
  bool write(std::size_t at, FlatTypes& types, RecordBytes& to, std::size_t bytes_max) const;

  // Returns columns of this type, whose entries it takes off the front of the records. May collect.
  static vm::Slot read(vm::Heap& heap, const types::Type* type, FlatTypes& types, std::span<std::string_view> records);

 private:
  void add(vm::Heap& heap, vm::Held columns);

  vm::Root values_;  // This is a list of the columns.
  std::vector<const types::Type*> types_;
};

}  // namespace m31::dataflow
