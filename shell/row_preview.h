// RowPreview: the rows of a slow stream, shown as they come. A quick one is better seen as one table at its end, so the
// first rows are held back for a moment.
#pragma once

#include "kernel/data/grid.h"

namespace m31::shell {

class RowPreview {
 public:
  void add(data::Typed rows, std::uint64_t now_ms);  // none: the stream is a quick one
  // What is to be written now.
  std::string take(std::uint64_t now_ms, const data::GridLimits& limits, bool has_color);
  bool has_begun() const { return has_begun_; }

 private:
  const types::Type* type_ = nullptr;
  data::Datum held_ = data::Datum::of_items({});
  std::uint64_t due_ms_ = 0;
  bool has_begun_ = false;
  std::vector<data::Grid::Column> columns_;  // as last written
};

}  // namespace m31::shell
