// TypedReading: chooses the function with which a Mapper reads a split, and gives a typed loop its blocks
// (kernel/code/typed). The first block of the split decides, so the mapper may have to start its function again.
#pragma once

#include <cstdint>

#include "kernel/code/typed/variants.h"
#include "kernel/words/streams/column_block.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::dataflow {

class TypedReading {
 public:
  explicit TypedReading(const code::FnCode& flow) : flow_(flow) {}

  void begin_split();
  const code::FnCode* code() const { return is_wanted_ && typed_ ? typed_ : &flow_; }
  // Returns whether the split is being read in blocks. If that fails, it has to be read again from its start.
  bool is_on() const { return is_on_; }
  // The split is read by the ordinary function. So are more and more of the next ones if this happens again.
  void fall_back();
  void skip_split() {
    is_wanted_ = false;
  }  // REQUIRES: the ordinary function is running, and has not opened the reader.
  void note_success() { pause_ = is_on_ ? 0 : pause_; }

  // The running function has opened the reader. After `done`, it may only go on unless needs_other_code.
  NativeStatus open(NativeCall& call, words::RowStream& rows);
  bool needs_other_code() const { return needs_other_code_; }
  bool find_other_code();  // Returns false if there is none.

  // After `done`, `block` is null at the end of the split.
  NativeStatus next_block(NativeCall& call, words::RowStream& rows, words::ColumnBlock*& block);
  bool fits(const words::ColumnBlock& block) const { return block.row_type() == layout_.row; }

 private:
  const code::FnCode& flow_;
  const code::FnCode* typed_ = nullptr;  // It is for `layout_`.
  code::RowLayout layout_;
  words::ColumnBlock* first_ = nullptr;
  bool is_wanted_ = false, is_on_ = false, needs_other_code_ = false;
  std::uint64_t pause_ = 0, paused_splits_ = 0;
};

}  // namespace m31::dataflow
