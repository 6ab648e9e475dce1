// RepeatedHeaders: finds the header that the program of `sh.map` prints again for each block. The program may copy the
// header of its input, print another one, or print none. In the last case, blocks may still begin with equal rows.
#pragma once

#include <deque>
#include <utility>

#include "kernel/dataflow/programs/block_cutter.h"

namespace m31::dataflow {

class RepeatedHeaders {
 public:
  struct Verdict {
    std::size_t dropped_bytes = 0;
    std::string warning, error;
  };

  explicit RepeatedHeaders(BlockShape shape) : shape_(std::move(shape)) {}
  // Each of these is called for all blocks in order. An output is empty, or ends with a newline.
  void note_input(const words::Piece& block);
  Verdict judge(const words::BlockPlace& place, std::string_view output);

 private:
  std::string_view possible_header(std::string_view output) const;
  Verdict judge_own_header(std::string_view output, bool is_first_of_file);

  const BlockShape shape_;
  std::deque<std::string> inputs_;  // These are the headers of the files whose output has not arrived yet.
  std::string input_;
  std::string printed_;  // The first output for this file began with these lines.
  bool has_output_ = false, file_has_output_ = false;
  bool has_printed_names_ = false;  // The output for an earlier file began with the name of one of its columns.
  bool has_dropped_ = false, has_more_lines_ = false;
};

}  // namespace m31::dataflow
