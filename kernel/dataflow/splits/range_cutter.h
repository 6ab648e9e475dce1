// RangeCutter: trims the text of a FileRange to the places where records probably begin. Such a place depends only on
// the offset and the bytes after it, so the readers of two neighbouring ranges find the same one without talking.
#pragma once

#include <deque>
#include <optional>
#include <tuple>
#include <vector>

#include "kernel/dataflow/splits/file_ranges.h"
#include "kernel/words/streams/piece.h"
#include "kernel/words/streams/reader_state.h"

namespace m31::dataflow {

// Where a range has really begun and ended in its text. An `end` of 0 is the end of the text.
struct RangeEnds {
  std::uint64_t begin = 0, end = 0;
  auto fields() { return std::tie(begin, end); }
};

class RangeCutter {
 public:
  static constexpr std::size_t guess_bytes = std::size_t{32} << 10;  // A guess looks at so much text.

  // `guide` guesses where records begin. Null means that each line is one.
  RangeCutter(const FileRange& range, words::SharedState guide);

  // Replaces the next pieces of the text by those that belong to the range. It may hold some back for a later call.
  // `end_offset` is where they end in the file, if that is known, and `is_last` says that the text has ended.
  void trim(std::vector<words::Piece>& pieces, std::optional<std::uint64_t> end_offset, bool is_last);
  bool is_done() const { return ends_.end > 0; }
  // No record begins inside of the range. The reader of the range before it takes care of its text.
  bool is_void() const { return is_void_; }
  RangeEnds ends() const { return ends_; }

 private:
  bool find_record(std::uint64_t offset, bool is_last, std::vector<words::Piece>& kept);
  std::size_t guess() const;
  void pass(std::size_t bytes, std::vector<words::Piece>& kept);

  const std::uint64_t from_, to_;
  const words::SharedState guide_;
  RangeEnds ends_;
  bool has_begun_, is_at_line_ = false, is_void_ = false;
  std::uint64_t at_;    // The first held piece lies here.
  bool knows_offsets_;  // It only comes to know them if the file is plain text.
  std::deque<words::Piece> held_;
  std::size_t held_bytes_ = 0;
};

}  // namespace m31::dataflow
