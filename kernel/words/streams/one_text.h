// OneText: a string as the source of a stream, in a single chunk.
#pragma once

#include <atomic>
#include <string>

#include "kernel/data/text.h"
#include "kernel/vm/native.h"

namespace m31::words {

class OneText final : public vm::ChunkSource {
 public:
  explicit OneText(data::Text text) : text_(std::move(text)) {}
  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override {
    if (count_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
  }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::stream); }
  State poll(vm::Fibril&) override { return given_ ? State::end : State::ready; }
  data::Text take() override {
    given_ = true;
    return text_;
  }
  vm::SourceFailure failure() const override { return {}; }
  std::string plan() const override { return "a text of " + std::to_string(text_.view().size()) + " bytes"; }
  std::string_view text() const { return text_.view(); }

 private:
  std::atomic<std::uint32_t> count_{1};
  const data::Text text_;
  bool given_ = false;
};

}  // namespace m31::words
