// SpooledRows: the rows of a save, in a scratch file. The types of a new table are only known after its last row, and
// the transaction should not last while a slow flow computes them.
#pragma once

#include <cstddef>
#include <cstdio>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "kernel/formats/saving/saved_part.h"
#include "runtime/sidecars/plugins/db/connection.h"

namespace m31::db {

// What a column has to hold.
struct ColumnValues {
  Kind kind = Kind::null;
  Kind item = Kind::null;   // This is for a list.
  bool has_binary = false;  // A number has an exponent, is not finite, or is a Float of more than 15 digits.
  bool has_long = false;    // A Float would round one of the numbers.
  std::size_t whole_digits = 0, scale = 0;

  void add(Cell cell);
};

class SpooledRows {
 public:
  SpooledRows();
  void add(const formats::SavedPart& part);

  const Strings& names() const { return names_; }
  const std::vector<ColumnValues>& values() const { return values_; }
  bool is_empty() const { return row_count_ == 0; }

  // Returns a cell for each column, or nothing after the last row. The cells last until the next call.
  std::span<const Cell> next_row();

 private:
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{nullptr, std::fclose};
  Strings names_;
  std::vector<ColumnValues> values_;
  std::size_t row_count_ = 0;
  std::vector<std::size_t> section_bytes_;

  std::size_t sections_read_ = 0;
  std::string section_;
  std::string_view unread_;
  std::vector<Cell> row_;
};

}  // namespace m31::db
