// Findings: what the reducers of one grouping or join have found, until the owner takes it. Thread: any.
#pragma once

#include <compare>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/dataflow/sorting/stream_sorter.h"

namespace m31::dataflow {

// Without partitions, each stage would finish before the next, and would take its items in the order of their marks.
// Errors and warnings have to come in that order.
struct StagePlace {
  std::uint64_t stage = 0;
  std::string mark;  // See KeyBytes.
  auto operator<=>(const StagePlace&) const = default;
  auto fields() { return std::tie(stage, mark); }
};

// A reducer in another process reports this.
struct SentFindings {
  struct Warning {
    StagePlace place;
    std::string message;
    auto fields() { return std::tie(place, message); }
  };
  struct Fact {
    std::uint64_t stage = 0, value = 0;
    auto fields() { return std::tie(stage, value); }
  };
  std::optional<StagePlace> failure;  // This is the first one. There are no items then.
  bool needs_one_table = false;
  std::vector<std::string> parts;
  std::uint64_t item_count = 0;
  const types::Type* columns = nullptr;
  std::vector<Warning> warnings;
  std::vector<Fact> facts;
  auto fields() { return std::tie(failure, needs_one_table, parts, item_count, columns, warnings, facts); }
};

class Findings {
 public:
  // `part` is for a StreamSorter, and is empty if the items are only counted.
  void add_items(std::string part, std::uint64_t count);
  void add_columns(const types::Type* row);  // A partition has ended in an empty table of such rows.
  void add_warning(std::string_view message, const StagePlace& place);
  // The result of a stage depends on this fact about all of its items. If two partitions differ, one table is needed.
  void agree(std::uint64_t stage, std::uint64_t fact);
  void ask_for_one_table() { needs_one_table_ = true; }
  void add(SentFindings more);
  SentFindings sent(std::optional<StagePlace> failure);

  bool needs_one_table() const { return needs_one_table_; }
  std::size_t waiting_bytes() const { return waiting_bytes_; }
  std::uint64_t item_count() const { return item_count_; }
  const types::Type* columns() const { return columns_; }

  // ---- for the owner
  NativeStatus pass_items_to(StreamSorter& sorter, NativeCall& call);
  void report_warnings(vm::Fibril& owner, const StagePlace& last);

 private:
  std::atomic<bool> needs_one_table_{false};
  std::atomic<std::size_t> waiting_bytes_{0};
  std::atomic<std::uint64_t> item_count_{0};
  std::atomic<const types::Type*> columns_{nullptr};
  std::mutex mutex_;
  std::deque<data::Text> parts_;
  std::multimap<StagePlace, std::string> warnings_;  // Each message is here once, at its first place.
  std::map<std::uint64_t, std::uint64_t> facts_;
};

}  // namespace m31::dataflow
