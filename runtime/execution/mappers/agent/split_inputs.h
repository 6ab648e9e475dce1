// SplitInputs: the base of a source on an agent that is only there for its inputs.
#pragma once

#include <vector>

#include "kernel/words/streams/counted_source.h"

namespace m31::runtime {

class SplitInputs : public words::CountedSource<>, protected vm::InputSet {
 public:
  explicit SplitInputs(std::vector<std::uint64_t> sizes) : sizes_(std::move(sizes)) {}

  State poll(vm::Fibril&) final { return State::end; }
  data::Text take() final { return {}; }
  vm::SourceFailure failure() const final { return {}; }
  const vm::InputSet& inputs() const final { return *this; }

 private:
  std::size_t count() const final { return sizes_.size(); }
  std::string_view name_of(std::size_t) const final { return {}; }
  std::uint64_t bytes_of(std::size_t text) const final { return sizes_[text]; }
  bool can_seek(std::size_t) const final { return true; }

  const std::vector<std::uint64_t> sizes_;
};

}  // namespace m31::runtime
