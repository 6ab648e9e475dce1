// KeyedFiles: a source of the host that can skip text files by the keys of their folders.
#pragma once

#include <string>
#include <vector>

#include "kernel/data/row_condition.h"
#include "kernel/vm/native.h"

namespace m31::vm {

class KeyedFiles {
 public:
  struct Filter {
    std::vector<data::RowCondition> conditions;
    std::vector<std::string> header;  // No file is skipped unless the first that remains names these columns.
  };
  // It is called again, like `poll`, until it returns `end`. It has no effect once the source has been read.
  virtual ChunkSource::State skip_files(Fibril& fibril, const Filter& filter) = 0;

 protected:
  ~KeyedFiles() = default;
};

}  // namespace m31::vm
