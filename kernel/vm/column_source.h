// ColumnSource: the rows of Parquet files, which the host has decoded. Each chunk is one batch
// (kernel/data/column_batch.h).
#pragma once

#include <string>
#include <vector>

#include "kernel/data/row_condition.h"
#include "kernel/vm/native.h"

namespace m31::vm {

class ColumnSource : public ChunkSource {
 public:
  // Only these columns are needed. They are None in a file that lacks them. With `is_sparse`, the rows have the columns
  // of their file instead, and the other cells are None. REQUIRES: nothing was polled.
  virtual void select(const std::vector<std::string>& names, bool is_sparse) = 0;
  virtual void add_condition(const data::RowCondition& condition) = 0;  // It is ignored once something was polled.
  virtual bool has_several_files() const = 0;
  virtual std::uint64_t file_bytes() const = 0;
  // `reopen` returns a source with one count that has all columns of the same files, from their first row on.
  virtual bool can_reopen() const = 0;
  virtual ColumnSource* reopen() const = 0;

 protected:
  ~ColumnSource() = default;
};

}  // namespace m31::vm
