// SpanTable: the spans of a recording as one tree, in the order of their start, with the cause of each receive. It is
// pure. Rows refer to strings by number, so that the program can share one string among all rows that have it.
#pragma once

#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "runtime/isolation/recording/span_recorder.h"

namespace m31::runtime {

class SpanTable {
 public:
  struct Row {
    std::uint32_t parent = 0, cause = 0;  // These are positions of rows, counted from 1, or 0.
    std::uint32_t fibril = 0, name = 0, line = 0, kind = 0, node = 0, error = 0, traceparent = 0;
    std::uint64_t start_ns = 0, took_ns = 0, bytes = 0;
  };

  // With a `root`, it only has what that fibril, and the fibrils spawned under it, did since the start of that span.
  // Otherwise it has all trees but the one of the fibril `left_out`. What has not ended yet ends at `now_ns`.
  SpanTable(SpanRecorder::Contents recorded, const std::optional<Span>& root, std::uint64_t left_out,
            std::uint64_t now_ns);

  const std::vector<Row>& rows() const { return rows_; }
  const std::vector<std::string>& strings() const { return strings_; }  // The first one is empty.

 private:
  std::uint32_t add_string(std::string text);
  std::uint32_t channel_name(std::uint64_t channel);
  Row row_of(const Span& span, std::uint32_t parent);

  std::vector<Row> rows_;
  std::vector<std::string> strings_;
  std::uint32_t first_kind_ = 0;
  std::unordered_map<std::uint64_t, std::uint32_t> channel_names_;
};

}  // namespace m31::runtime
