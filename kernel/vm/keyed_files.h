// KeyedFiles: a source of the host that can skip text files by the keys of their folders.
#pragma once

#include <string>
#include <vector>

#include "kernel/data/row_condition.h"
#include "kernel/vm/native.h"

namespace m31::vm {

class KeyedFiles {
 public:
  // The first file that remains has to meet the last two requirements, or else no file is skipped.
  struct Filter {
    std::vector<data::RowCondition> conditions;
    std::vector<std::string> header;  // Its first line names these columns.
    bool may_hide_keys = false;       // If this is set, it has no JSON field with the name of a key that is used.
  };
  // It is called again, like `poll`, until it returns `end`. It has no effect once the source has been read.
  virtual ChunkSource::State skip_files(Fibril& fibril, const Filter& filter) = 0;

 protected:
  ~KeyedFiles() = default;
};

}  // namespace m31::vm
