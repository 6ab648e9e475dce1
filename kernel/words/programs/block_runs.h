// BlockRuns: the copies of a program that run for one reader, and their results in the order of their blocks. When a
// copy ends, the next one starts without the reader, which may be busy.
//
// Thread: any.
#pragma once

#include <deque>
#include <memory>
#include <mutex>

#include "kernel/words/programs/block_program.h"

namespace m31::words {

class BlockRuns : public std::enable_shared_from_this<BlockRuns> {
 public:
  struct Run {
    Piece block;  // It has no bytes once its program has started.
    BlockProgram::Result result;
    bool is_done = false;
  };

  BlockRuns(std::shared_ptr<BlockProgram> program, unsigned copies)
      : program_(std::move(program)), group_(program_->new_group()), copies_(copies) {}

  bool has_room();
  bool empty();
  void add(Piece block);
  std::optional<Run> take();                   // Returns the first run if it is done.
  void on_change(std::function<void()> wake);  // It is called once, when a run has ended.
  void stop();

 private:
  void settle(std::unique_lock<std::mutex>& lock);
  void finish(Run& run, BlockProgram::Result result);

  const std::shared_ptr<BlockProgram> program_;
  const std::uint64_t group_;
  const unsigned copies_;
  std::mutex mutex_;
  std::deque<Run> runs_;
  std::size_t started_ = 0, running_ = 0, output_bytes_ = 0;  // These are about `runs_`.
  bool has_failed_ = false, is_stopped_ = false, has_news_ = false;
  std::function<void()> wake_;
};

}  // namespace m31::words
