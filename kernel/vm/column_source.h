// ColumnSource: the rows of Parquet files, which the host has decoded into lines of kernel/data/column_batch.h.
#pragma once

#include <string>
#include <vector>

#include "kernel/vm/native.h"

namespace m31::vm {

class ColumnSource : public ChunkSource {
 public:
  // Only these columns are needed. They are None in a file that lacks them. REQUIRES: nothing was polled.
  virtual void select(std::vector<std::string> names) = 0;
  virtual bool has_several_files() const = 0;

 protected:
  ~ColumnSource() = default;
};

}  // namespace m31::vm
