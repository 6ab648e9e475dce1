// fs.atomic as a fibril sees it. share/m31/fs.m31 has the loop that tries again, and drivers/store/fs_transaction.h
// keeps what one attempt reads and writes. An attempt may be repeated, so it must do nothing else that others can see.
#include <algorithm>

#include "kernel/data/secret_text.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/store/fs.h"
#include "runtime/drivers/store/fs_transaction.h"
#include "runtime/drivers/store/store_write.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

vm::HostStatus FibrilHost::begin_transaction(vm::HostCall& call) {
  if (flush_first(call)) return vm::HostStatus::blocked;
  FibrilExtra& extra = record_of(call.fibril).extra();
  extra.transaction = std::make_shared<StoreTransaction>();
  extra.transaction_depth = 1;
  extra.has_transacted = true;
  return call.answer(0);
}

vm::HostStatus FibrilHost::in_transaction(vm::HostCall& call, std::string_view operation) {
  FibrilRecord& fibril = record_of(call.fibril);
  FibrilExtra& extra = fibril.extra();
  Call question = question_of(call, operation);
  for (std::uint32_t i = 0; i < call.arg_count; ++i)
    if (const auto* const secret = data::secret_in(question.args.emplace_back(vm::read(call.types[i], call.args[i]))))
      return call.raise(ErrorKind::denied, data::refusal_of_secret(*secret, "stored"));
  question.transaction = extra.transaction;
  if (operation == "fs.begin") ++extra.transaction_depth;
  if ((operation == "fs.commit" || operation == "fs.abort") && --extra.transaction_depth == 0)
    extra.transaction.reset();
  auto& driver = static_cast<FsDriver&>(*node_of(fibril).driver("fs"));
  if (operation != "fs.commit") {
    ask_driver(driver, fibril, std::move(question));
    return vm::HostStatus::blocked;
  }
  if (Journal* const journal = processor_.journal(); journal && question.transaction->is_written_by(question)) {
    journal->hold(processor_.open_call(fibril, FibrilState::calling), {StoreWrite::Kind::commit, std::move(question)});
    return vm::HostStatus::blocked;
  }
  driver.commit(next_token(fibril), std::move(question),
                [pending = processor_.open_call(fibril, FibrilState::calling)](Reply reply) {
                  pending->processor->deliver(
                      [pending, reply = std::move(reply)] { pending->processor->on_reply(*pending, reply); });
                });
  return vm::HostStatus::blocked;
}

// The callers of flush_first can only wait, so the error arrives as a reply.
void FibrilHost::refuse_in_transaction(FibrilRecord& fibril) {
  processor_.deliver([pending = processor_.open_call(fibril, FibrilState::calling)] {
    pending->processor->on_reply(
        *pending,
        std::unexpected(Failure{
            ErrorKind::denied,
            "the function of fs.atomic can only use fs.get, fs.version, fs.put, fs.invoke and fs.delete, because it "
            "may be run again; do this before or after fs.atomic"}));
  });
}

// The pause is random, so that two transactions do not meet again, and it grows with each attempt.
vm::HostStatus FibrilHost::pause_after_conflict(vm::HostCall& call) {
  constexpr std::uint64_t first_pause_ns = 400'000, doublings_max = 7;
  FibrilRecord& fibril = record_of(call.fibril);
  processor_.block_on_external(fibril, FibrilState::sleeping);
  processor_.set_timer(
      fibril, monotonic_ns() + random_below(first_pause_ns << std::min<std::uint64_t>(call.args[0], doublings_max)));
  return vm::HostStatus::blocked;
}

}  // namespace m31::runtime
