#include "kernel/dataflow/sorting/exchanged_sort.h"

namespace m31::dataflow {

std::string ExchangedSort::part_of(std::string_view block, std::size_t count) {
  std::string part;
  if (count == 0) return part;
  data::write_sized({}, part);
  data::write_varint(count, part);
  return part += block;
}

vm::NativeStatus ExchangedSort::next(vm::NativeCall& call, std::string& block) {
  // The first item has to wait until all of its range has crossed the owner's link.
  constexpr std::uint64_t range_bytes = std::uint64_t{8} << 20;
  if (range_count_ == 0) {
    range_count_ = shuffle_->end_input(range_bytes);
    for (std::uint64_t i = 0; i < range_count_; ++i) shuffle_->add_work({{i, i + 1}, true});
    shuffle_->show_progress(call.fibril, 0, range_count_);
  }
  vm::NativeStatus status = shuffle_->refuse_change(call);
  if (status == vm::NativeStatus::done) status = shuffle_->await_result(call);
  std::optional<Shuffle::Result> result = status == vm::NativeStatus::done ? shuffle_->take_result() : std::nullopt;
  block = result ? std::move(result->bytes) : "";
  if (!result) return status;
  shuffle_->show_progress(call.fibril, result->keys.to, range_count_);
  return block.empty() ? vm::NativeStatus::again : vm::NativeStatus::done;
}

}  // namespace m31::dataflow
