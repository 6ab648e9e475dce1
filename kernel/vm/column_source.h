// ColumnSource: the rows of Parquet files, which the host has decoded. Each chunk is one batch
// (kernel/data/column_batch.h).
#pragma once

#include <string>
#include <vector>

#include "kernel/data/row_condition.h"
#include "kernel/vm/native.h"

namespace m31::vm {

// The rows of the whole files [first, end), or of a single file between two offsets. Only its reader sees the footer,
// and turns the offsets into rows: a range ends with the last row group that ends inside of it. If there is none, it
// ends inside of a group, in proportion. The reader of the next range finds the same row from `earlier_from`.
struct RowRange {
  std::size_t first = 0, end = 0;
  std::uint64_t earlier_from = 0, from = 0, to = 0;  // A `to` of 0 is the end of the file.
};

// A flow can divide this source into ranges of rows. Its files are Parquet files, or the segments of a table on agents.
class DivisibleSource : public ChunkSource {
 public:
  bool has_batches() const final { return true; }
  virtual ChunkSource& files() const = 0;
  virtual HostObject* distant_table() const { return nullptr; }  // The segments belong to it.
  // From now on the source itself is empty, its inputs are the files, and their rows are read in ranges. Returns false
  // if something was polled, or the files cannot be read in parts.
  virtual bool divide() = 0;
  // The rest is for a source that was divided, and may be called on any thread.
  virtual ChunkSource* open_rows(const RowRange& range, const std::function<void()>& wake) const = 0;  // See InputSet.
  virtual std::string request_for(const RowRange& range) const = 0;  // A mapper on an agent is sent this.
  virtual std::uint64_t group_bytes() const = 0;  // Returns the size of the largest row group that was seen here.

 protected:
  ~DivisibleSource() = default;
};

class ColumnSource : public DivisibleSource {
 public:
  // Only these columns are needed. They are None in a file that lacks them. With `is_sparse`, the rows have the columns
  // of their file instead, and the other cells are None. REQUIRES: nothing was polled.
  virtual void select(const std::vector<std::string>& names, bool is_sparse) = 0;
  // It may have to look at a file, so it is called again, like `poll`, until it returns `end`.
  // REQUIRES: nothing was polled.
  virtual State set_conditions(Fibril& fibril, std::vector<data::RowCondition> conditions) = 0;
  virtual std::string_view refusal() const = 0;  // Unless it is empty, the files belong to a table that cannot be read.
  // Returns a source with one count that has all columns of the same files, from their first row on.
  // REQUIRES: the files have inputs.
  virtual ColumnSource* reopen() const = 0;
  // Returns a source with one count that has a batch without rows for each file of a sample (surveyed_inputs).
  // Returns null if there is only one file, or if its footer cannot be read alone.
  virtual ColumnSource* open_survey() const = 0;
  virtual void set_found_columns(const std::vector<std::string>& names) = 0;  // See BatchTag::found_column.

 protected:
  ~ColumnSource() = default;
};

// Returns the host's source from which a source gets its bytes, even if it decodes them.
inline const ChunkSource& files_behind(const ChunkSource& source) {
  const auto* const columns = dynamic_cast<const DivisibleSource*>(&source);
  return columns ? columns->files() : source.host_source();
}

}  // namespace m31::vm
