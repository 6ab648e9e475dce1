// ValueEncoder: adds the values of a heap to columns, in the form that Python is to see (docs/guides/python.md#values).
// It allocates nothing in the heap.
#pragma once

#include <string>

#include "kernel/base/error_kind.h"
#include "kernel/formats/python/column_builder.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/column_table.h"

namespace m31::formats {

class ValueEncoder {
 public:
  struct Refusal {  // It is thrown.
    ErrorKind kind;
    std::string message;
  };
  struct Place {
    bool makes_tables = false;  // A list of rows becomes a table, unless it is inside another list.
    unsigned level = 0;
  };

  // With `shows_handles`, a function, a channel or the like becomes its printed form. Otherwise it is refused.
  explicit ValueEncoder(bool shows_handles) : shows_handles_(shows_handles) {}
  void add(ColumnBuilder& to, vm::Held declared, Place place);
  std::size_t bytes() const { return bytes_; }  // This is an estimate of what the columns hold.

 private:
  void count(std::size_t bytes);
  void add_other(ColumnBuilder& to, vm::Unboxed x, Place place);
  void add_text(ColumnBuilder& to, std::string_view text, bool is_gap = false);
  [[gnu::noinline]] void add_decimal(ColumnBuilder& to, vm::Unboxed x);
  void add_string(ColumnBuilder& to, vm::Unboxed x);
  void add_fields(ColumnBuilder& to, data::ColumnKind kind, vm::Held x, Place inner);
  void add_entries(ColumnBuilder& to, data::ColumnKind kind, vm::Held map, Place inner);
  void add_case(ColumnBuilder& to, vm::Held x, Place inner);
  void add_list(ColumnBuilder& to, vm::Held list, Place inner);
  void add_table(ColumnBuilder& to, vm::Held list, Place inner);
  void add_packed_rows(std::span<ColumnBuilder> to, const vm::ColumnTable& table, Place inner);
  void fill_up(ColumnBuilder& column, std::size_t rows);

  const bool shows_handles_;
  std::size_t bytes_ = 0, checked_bytes_ = 0;
};

}  // namespace m31::formats
