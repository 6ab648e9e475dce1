// SavedOutput: the rows of the last 16 MiB of a durable session's log that no front end has shown. Each checkpoint adds
// one row with the entries since the one before. Thread: any.
#pragma once

#include <deque>
#include <mutex>
#include <vector>

#include "runtime/sessions/durable/rows.h"
#include "runtime/sessions/remote/entry_origins.h"

namespace m31::runtime {

class SavedOutput {
 public:
  struct Restored {
    EntryOrigins origins;
    std::vector<std::string> entries;
    bool has_gap = false;  // Earlier entries were neither shown nor saved.
  };
  // The caller has to log the entries again, from the number `first` on.
  Restored restore(const Rows& rows, std::uint64_t first);

  void add(std::uint64_t number, std::string_view entry);
  void heard(std::uint64_t next);
  bool has_changes();
  void write_changes(Rows& rows);

 private:
  struct Row {
    std::uint64_t first = 0, end = 0;
    std::size_t bytes = 0;
  };

  bool has_unsaved_changes() const;

  std::mutex mutex_;      // guards all
  EntryOrigins origins_;  // All numbers below are origins.
  std::deque<Row> rows_;
  std::deque<std::string> unsaved_;  // These follow the rows.
  std::uint64_t unsaved_first_ = 0, heard_ = 0, saved_heard_ = 0, dropped_end_ = 0;
  std::size_t bytes_ = 0;  // of both
  std::vector<std::uint64_t> removed_;
};

}  // namespace m31::runtime
