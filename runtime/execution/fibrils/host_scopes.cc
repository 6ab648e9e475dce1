// The operations behind `sys.scope` (share/m31/sys_supervision.m31), and the part of Processor that ends a scope.
#include "runtime/base/io/jobs.h"
#include "runtime/execution/channels/message_copy.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

void hand_down_scope(const FibrilRecord& parent, FibrilRecord& child) {
  const FibrilExtra* const extra = parent.extra_.get();
  if (!extra) return;
  if (const auto& scope = extra->opened ? extra->opened : extra->member.scope()) child.extra().member.join(scope);
  if (extra->stopped_at) child.extra().stopped_at = extra->stopped_at;
  if (extra->is_of_service) mark_as_of_service(child);
}

void mark_as_of_service(FibrilRecord& fibril) {
  if (!std::exchange(fibril.extra().is_of_service, true)) ++fibril.cell->service_fibrils;
}

void Processor::stop_scope(FibrilRecord& opener) {
  FibrilScope& scope = *opener.extra_->opened;
  scope.stop();
  if (scope.is_empty()) return;
  opener.part->session->kill_cancelled_everywhere(*this);
  node_of(opener).io().jobs().stop_those_of_stopped_scopes();
}

std::uint64_t Processor::close_scope(FibrilRecord& opener) {
  return std::exchange(opener.extra_->opened, nullptr)->failure.exchange(FibrilScope::no_more_failures);
}

// The opener has been killed, so an error that has failed the scope is reported as lost.
void Processor::abandon_scope(FibrilRecord& opener) {
  stop_scope(opener);
  if (const std::uint64_t failure = close_scope(opener)) discard_packed(failure, true);
}

// Returns true if the fibril's scope takes the error, because nobody else can receive it. The receivers of a channel on
// another processor cannot be counted.
bool Processor::fails_scope(FibrilRecord& fibril, std::uint64_t packed_error) {
  FibrilScope* const scope = fibril.extra_ ? fibril.extra_->member.scope().get() : nullptr;
  if (!scope) return false;
  if (fibril.out && !fibril.is_unwatched && (fibril.out->home() != this || fibril.out->count_of(false) > 0))
    return false;
  if (std::uint64_t none = 0; !scope->failure.compare_exchange_strong(none, packed_error)) return false;
  scope->stop();
  fibril.part->session->kill_cancelled_everywhere(*this);
  return true;
}

vm::HostStatus FibrilHost::scope_operation(vm::HostCall& call, std::string_view name) {
  constexpr unsigned depth_max = 100;
  if (flush_first(call)) return vm::HostStatus::blocked;
  FibrilRecord& fibril = record_of(call.fibril);
  FibrilExtra& extra = fibril.extra();
  if (name == "scope.open") {
    const std::shared_ptr<FibrilScope>& outer = extra.member.scope();
    if (outer && outer->depth == depth_max)
      return call.raise(ErrorKind::limit_exceeded, "sys.scope: scopes can be nested at most 100 deep");
    extra.opened = std::make_shared<FibrilScope>(child_id(fibril.id, fibril.spawned), outer);
    return call.answer(0);
  }
  if (!extra.opened) return call.answer(1);
  if (call.args[0] != 0 || extra.opened->is_empty()) processor_.stop_scope(fibril);
  if (!extra.opened->is_empty()) return call.answer(0);
  const std::uint64_t failure = processor_.close_scope(fibril);
  return failure ? raise_value(fibril, unpack(vm::heap_of(call.fibril), failure, true)) : call.answer(1);
}

}  // namespace m31::runtime
