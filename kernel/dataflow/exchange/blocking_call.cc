#include "kernel/dataflow/exchange/blocking_call.h"

#include "kernel/dataflow/splits/attempt.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/saved_state.h"
#include "kernel/vm/work.h"
#include "kernel/words/streams/native_state.h"

namespace m31::dataflow {

BlockingCall* BlockingCall::of(const vm::Fibril& fibril) { return dynamic_cast<BlockingCall*>(fibril.host); }

void BlockingCall::run(vm::Scratch& scratch, const std::function<NativeStatus(NativeCall&)>& step) {
  BlockingCall host;
  host.signal_ = scratch.make_signal();
  const OwnedFibril holder(vm::make_holder());
  holder->host = &host;
  std::int64_t fuel = 0;
  NativeCall call{.fibril = *holder, .heap = holder->heap, .fuel = fuel};
  for (NativeStatus status = step(call); status != NativeStatus::done; status = step(call)) {
    ENSURE(status != NativeStatus::raised);
    vm::tell_of_long_work();
    if (status == NativeStatus::blocked) host.signal_->await_briefly();
    cancellation_point();
  }
}

}  // namespace m31::dataflow
