// BlockingCall: runs the steps of an exchange for code that cannot return `blocked` to a fibril, such as the code that
// shows a list. It blocks its thread, which can be cancelled like any other long step. Errors are thrown as RowsLost.
#pragma once

#include <functional>
#include <memory>

#include "kernel/dataflow/splits/effectless_host.h"
#include "kernel/vm/scratch.h"

namespace m31::dataflow {

class BlockingCall final : public EffectlessHost {
 public:
  // It repeats the step until that is done.
  static void run(vm::Scratch& scratch, const std::function<vm::NativeStatus(vm::NativeCall&)>& step);
  static BlockingCall* of(const vm::Fibril& fibril);  // Returns null for a real fibril.
  std::function<void()> wake_of(vm::Fibril&) override { return std::bind_front(&vm::Signal::raise, signal_); }

 private:
  std::shared_ptr<vm::Signal> signal_;
};

}  // namespace m31::dataflow
