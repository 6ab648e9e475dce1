// OneText: a string as the source of a stream, in a single chunk.
#pragma once

#include <string>

#include "kernel/data/text.h"
#include "kernel/words/streams/counted_source.h"

namespace m31::words {

class OneText final : public CountedSource<> {
 public:
  explicit OneText(data::Text text) : text_(std::move(text)) {}
  State poll(vm::Fibril&) override { return given_ ? State::end : State::ready; }
  data::Text take() override {
    given_ = true;
    return text_;
  }
  vm::SourceFailure failure() const override { return {}; }
  std::string plan() const override { return "a text of " + std::to_string(text_.view().size()) + " bytes"; }
  OneText* copy() const { return new OneText(text_); }  // It has one count, and has not been read.
  std::string_view text() const { return text_.view(); }

 private:
  const data::Text text_;
  bool given_ = false;
};

}  // namespace m31::words
