// FilePruning: leaves out the files whose keys a filter rejects.
//
// A file's own column hides a key of the same name, and a column that the program uses may only occur in the files that
// would be left out. So the columns of one remaining file have to be known first, unless a Delta log describes it.
// The Parquet reader also checks that no skipped file has a column that hides its key, except in a bucket.
#pragma once

#include <deque>
#include <set>
#include <span>
#include <string>

#include "kernel/data/row_condition.h"
#include "runtime/drivers/sources/stream_source.h"

namespace m31::runtime {

class FilePruning {
 public:
  FilePruning(const Flow& flow, const std::deque<std::size_t>& texts, std::span<const data::RowCondition> conditions);

  const std::deque<std::size_t>& kept() const { return kept_; }  // One file stays, for its columns and its errors.
  const std::deque<std::size_t>& skipped() const { return skipped_; }
  bool has_used(const std::string& key) const { return used_keys_.contains(key); }
  bool needs_sample() const { return !used_keys_.empty() && !is_one_table_; }  // That is the first file that is kept.
  void add_columns(std::span<const std::string> of_sample) {
    sample_columns_.insert(of_sample.begin(), of_sample.end());
  }
  void add_skipped_columns(std::span<const std::string> columns);
  bool is_safe(std::span<const std::string> used_columns) const;

 private:
  const bool is_one_table_;
  std::deque<std::size_t> kept_, skipped_;
  bool has_hidden_key_ = false;
  std::set<std::string> used_keys_, sample_keys_, sample_columns_;
};

}  // namespace m31::runtime
