#include "kernel/dataflow/splits/typed_reading.h"

#include <utility>

namespace m31::dataflow {

void TypedReading::begin_split() {
  is_wanted_ = paused_splits_ == 0;
  paused_splits_ -= is_wanted_ ? 0 : 1;
  is_on_ = needs_other_code_ = false;
  first_ = nullptr;
}

void TypedReading::fall_back() {
  is_wanted_ = is_on_ = needs_other_code_ = false;
  paused_splits_ = std::exchange(pause_, 2 * pause_ + 1);
}

NativeStatus TypedReading::open(NativeCall& call, words::RowStream& rows) {
  if (!is_wanted_ || first_) return NativeStatus::done;
  if (!is_on_ && !(rows.has_blocks() && code::Variants::of(flow_))) {
    needs_other_code_ = typed_ != nullptr;
    is_wanted_ = false;
    return NativeStatus::done;
  }
  is_on_ = true;
  if (const NativeStatus status = rows.next_block(call, first_); status != NativeStatus::done) return status;
  // The statistics of a Parquet file may have ruled out the whole split, which is no reason for a pause.
  if (!first_) {
    needs_other_code_ = typed_ != nullptr;
    is_wanted_ = is_on_ = false;
    return NativeStatus::done;
  }
  code::RowLayout layout{first_->row_type()};
  for (std::size_t field = 0; field < layout.row->args.size(); ++field) {
    const words::ColumnGuess guess = first_->guess(field);
    // A column may be missing in all of the first rows.
    layout.columns.push_back(guess.kind == code::CellKind::other && fits(*first_) ? layout_.columns[field] : guess);
  }
  if (layout != layout_) typed_ = nullptr;
  layout_ = std::move(layout);
  needs_other_code_ = typed_ == nullptr;
  return NativeStatus::done;
}

bool TypedReading::find_other_code() {
  needs_other_code_ = false;
  if (!is_on_) return true;
  typed_ = code::Variants::of(flow_)->code_for(layout_);
  return typed_ != nullptr;
}

NativeStatus TypedReading::next_block(NativeCall& call, words::RowStream& rows, words::ColumnBlock*& block) {
  block = std::exchange(first_, nullptr);
  const NativeStatus status = block ? NativeStatus::done : rows.next_block(call, block);
  if (status == NativeStatus::done && block) rows.use.taken += block->row_count();
  return status;
}

}  // namespace m31::dataflow
