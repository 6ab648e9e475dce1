// MaskedSource: passes on the standard error of a program, with its secrets replaced.
//
// Thread: that of the fibril that reads it.
#pragma once

#include <atomic>
#include <string>
#include <utility>

#include "kernel/vm/native.h"
#include "runtime/drivers/sh/secret_mask.h"

namespace m31::runtime {

class MaskedSource final : public vm::ChunkSource {
 public:
  // It takes over one count of `source`, and has one count itself.
  MaskedSource(vm::ChunkSource* source, SecretMask mask) : source_(source), mask_(std::move(mask)) {}

  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override {
    if (count_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
  }
  std::uint8_t role() const override { return source_->role(); }
  bool gives_bytes() const override { return source_->gives_bytes(); }
  vm::SourceFailure failure() const override { return source_->failure(); }

  State poll(vm::Fibril& fibril) override {
    if (!masked_.empty()) return State::ready;
    const State state = source_->poll(fibril);
    if (state == State::ready) mask_.add(source_->take().view(), masked_);
    if (state == State::end) mask_.add({}, masked_, true);
    if (!masked_.empty()) return State::ready;
    return state == State::ready ? State::again : state;
  }
  data::Text take() override { return data::Text(std::exchange(masked_, {})); }

 private:
  ~MaskedSource() { source_->drop(); }

  vm::ChunkSource* const source_;
  SecretMask mask_;
  std::string masked_;
  std::atomic<std::uint32_t> count_{1};
};

}  // namespace m31::runtime
