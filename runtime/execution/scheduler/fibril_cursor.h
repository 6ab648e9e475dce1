// FibrilCursor: a position in a processor's list of fibrils that stays valid while they come and go. If its fibril ends
// or moves to another processor, it advances to the next one.
//
// Thread: the one that drives the processor.
#pragma once

#include <vector>

#include "runtime/execution/fibrils/fibril_record.h"

namespace m31::runtime {

class FibrilCursor {
 public:
  using All = std::vector<FibrilCursor*>;

  FibrilCursor(All& all, FibrilRecord* fibril) : all_(all), fibril_(fibril) { all_.push_back(this); }
  ~FibrilCursor() { std::erase(all_, this); }
  FibrilCursor(const FibrilCursor&) = delete;

  FibrilRecord* get() const { return fibril_; }
  void advance() { fibril_ = fibril_->next; }

 private:
  All& all_;
  FibrilRecord* fibril_;
};

}  // namespace m31::runtime
