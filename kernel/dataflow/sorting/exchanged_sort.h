// ExchangedSort: a sort whose records are in the depots of an exchange. They sort them, and the owner reads one range
// of keys after another.
#pragma once

#include "kernel/dataflow/exchange/shuffle.h"
#include "kernel/dataflow/sorting/external_sort.h"

namespace m31::dataflow {

class ExchangedSort final : public RecordSort {
 public:
  explicit ExchangedSort(std::shared_ptr<Shuffle> shuffle) : shuffle_(std::move(shuffle)) {}
  static std::string part_of(std::string_view block, std::size_t count);  // Its summary is empty.
  std::shared_ptr<Shuffle> unread_shuffle() const { return range_count_ == 0 ? shuffle_ : nullptr; }

  std::size_t wanted_block_bytes() const override { return std::size_t{1} << 20; }
  vm::NativeStatus make_room(vm::NativeCall& call) override { return shuffle_->make_room(call); }
  void add(data::Text block, std::size_t count) override { shuffle_->add(part_of(block.view(), count)); }
  vm::NativeStatus next(vm::NativeCall& call, std::string& block) override;

 private:
  const std::shared_ptr<Shuffle> shuffle_;
  std::uint64_t range_count_ = 0;
};

}  // namespace m31::dataflow
