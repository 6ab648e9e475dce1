// The input and the output of the helpers that run queries, `m31-duck --query` and `m31-db` (runtime/sidecars/plugins).
#pragma once

#include <cstring>
#include <string>
#include <vector>

#include "kernel/data/column_batch.h"
#include "kernel/vm/host.h"
#include "kernel/vm/layout.h"
#include "kernel/words/streams/counted_source.h"
#include "kernel/words/streams/text_stream.h"

namespace m31::formats {

// The input is only read once the first row is wanted, so the reader can still say which columns the program uses.
class UsedColumns final : public words::CountedSource<> {
 public:
  // Returns false if it is too late.
  bool select(const std::vector<std::string>& names) {
    if (is_given_) return false;
    text_ = "+";
    for (const std::string& name : names) (text_ += name) += '\0';
    return true;
  }

  State poll(vm::Fibril&) override {
    is_given_ = true;
    return text_.empty() ? State::end : State::ready;
  }
  data::Text take() override { return data::Text(std::exchange(text_, {})); }
  vm::SourceFailure failure() const override { return {}; }

 private:
  ~UsedColumns() override = default;

  std::string text_;
  bool is_given_ = false;
};

// Each batch of columns follows its size in four bytes.
class SizedBatches final : public words::CountedSource<> {
 public:
  explicit SizedBatches(words::ChunkReader output) : output_(std::move(output)) {}

  State poll(vm::Fibril& fibril) override { return fetch(fibril, true); }
  bool can_look() const override { return true; }
  State look(vm::Fibril& fibril) override { return fetch(fibril, false); }
  std::function<void()> wake_of(vm::Fibril& fibril) override { return fibril.host->wake_of(fibril); }
  bool has_batches() const override { return true; }
  // A query ends, so a flow waits for a whole split. Its owner would take five times as long as a mapper.
  bool is_all_there() const override { return true; }
  std::string plan() const override { return "the result of a query"; }

  data::Text take() override {
    data::Text batch(std::string_view(bytes_).substr(at_ + head_bytes, next_size()));
    at_ += head_bytes + batch.view().size();
    return batch;
  }
  vm::SourceFailure failure() const override {
    return is_malformed_ ? vm::SourceFailure{"the rows of the query cannot be decoded"} : output_.failure();
  }

 private:
  static constexpr std::size_t head_bytes = sizeof(std::uint32_t);

  ~SizedBatches() override = default;

  std::size_t next_size() const {
    std::uint32_t size = 0;
    std::memcpy(&size, bytes_.data() + at_, head_bytes);
    return size;
  }

  State fetch(vm::Fibril& fibril, bool may_wait) {
    vm::ChunkSource& source = *output_.source();
    for (;;) {
      const std::size_t left = bytes_.size() - at_;
      is_malformed_ = left >= head_bytes && (next_size() == 0 || next_size() > data::batch_bytes_max);
      if (is_malformed_) return State::failed;
      if (left >= head_bytes && left - head_bytes >= next_size()) return State::ready;
      const State state = may_wait ? source.poll(fibril) : source.look(fibril);
      is_malformed_ = state == State::end && left > 0;
      if (state != State::ready) return is_malformed_ ? State::failed : state;
      bytes_.erase(0, std::exchange(at_, 0));
      bytes_ += source.take().view();
    }
  }

  const words::ChunkReader output_;
  std::string bytes_;
  std::size_t at_ = 0;  // The next batch begins here.
  bool is_malformed_ = false;
};

}  // namespace m31::formats
