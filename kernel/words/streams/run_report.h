// RunReport: what `explain(flow, run: True)` measures. While a fibril has one, its readers, flows and sorts add
// themselves to it.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "kernel/vm/flow_threads.h"
#include "kernel/vm/scratch.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::words {

class RunReport final : public NativeObject {
 public:
  static Slot begin(vm::Fibril& fibril);     // Returns the handle of the fibril's new report.
  static RunReport* of(vm::Fibril& fibril);  // Returns null if it has none.
  static void end(vm::Fibril& fibril);

  void add(RowStream& reader);
  void add(std::shared_ptr<vm::SplitLog> flow) { flows_.push_back(std::move(flow)); }
  void add(std::shared_ptr<vm::Scratch> sort) { sorts_.push_back(std::move(sort)); }
  void add_typed_rows(std::uint64_t count) { typed_rows_ += count; }
  std::string text(vm::Fibril& fibril) const;  // Each line comes after a line break.

 private:
  std::string splits_text(bool with_nodes, bool has_one_core) const;

  struct Reader {
    Counted<RowStream> rows;
    std::uint64_t taken_before = 0;
  };
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::vector<Reader> readers_;
  std::uint64_t typed_rows_ = 0;
  std::vector<std::shared_ptr<vm::SplitLog>> flows_;
  std::vector<std::shared_ptr<vm::Scratch>> sorts_;
};

}  // namespace m31::words
