// A flow over the records of a space: pages asked of the driver `fs` as a loop comes to their ends, one ahead, so memory is bounded by two
// pages and no transaction outlives one. Each record is given as it is when its page is read; one that is there all the time
// comes once.
//
// Thread: the processor on which its fibril runs; answers come on the driver's.
#pragma once

#include <memory>

#include "kernel/words/streams/record_stream.h"
#include "runtime/drivers/driver.h"
#include "runtime/drivers/sources/stream_source.h"

namespace m31::runtime {

class RecordFlow final : public words::ItemStream {
 public:
  // `question`: fs.page without its `from`; its result_type a list of the items. The driver outlives the flow.
  RecordFlow(Driver& fs, Call question, std::shared_ptr<Flow> flow, MakeWake make_wake, Refusal refusal);
  ~RecordFlow() override;

  vm::NativeStatus next(vm::NativeCall& call) override;
  std::string plan() const override { return plan_of(*flow_); }
  vm::About about() const override { return flow_->about; }

  // A checkpoint keeps the rest of the present page, because the loop may have changed the records before it.
  struct Position {
    data::Datum rest;
    std::string from;
    bool is_last = false;
  };
  Position position() const;
  void resume(Position position);                // REQUIRES: nothing has been read
  const Call& question() const { return question_; }

 private:
  struct Answered;
  void take_page(data::Datum page);
  void ask();

  Driver& fs_;
  const Call question_;
  const std::shared_ptr<Flow> flow_;
  const MakeWake make_wake_;
  const Refusal refusal_;
  const std::shared_ptr<Answered> answered_;
  std::string from_;
  bool is_asked_ = false, is_last_ = false;
  data::Datum page_;                             // the list of records that is being given
  std::string_view rest_;                        // of a compact_list
  std::size_t count_ = 0, given_ = 0;
};

}  // namespace m31::runtime
