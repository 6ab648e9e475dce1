#include "runtime/execution/fault_injection/slice_peer.h"

#include <cstdio>
#include <cstdlib>

namespace m31::runtime {

namespace {
[[noreturn]] void abort_for_peer(const std::string& why) {
  std::fprintf(stderr, "m31: M31_TORMENT_PEER: %s\n", why.c_str());
  std::abort();
}
}  // namespace

SlicePeer::SlicePeer(const std::string& program) {
  auto socket = process_.start(turn_command(program, std::size_t{4} << 30, false));
  if (!socket) abort_for_peer(program + ": " + system_message(socket.error()));
  socket_ = std::move(*socket);
}

bool SlicePeer::run(vm::Fibril*& fibril, SessionId session, CodeSource& code) {
  TurnOrder order{.session = session};
  std::vector<vm::HostObject*> handles;
  if (!write_state(*fibril, handles, order)) return false;
  for (std::size_t& sent = cells_sent_[session]; auto cell = code.exported_cell(sent); ++sent)
    write_frame(socket_.get(), encode(AddCode{session, std::move(*cell)}));
  write_frame(socket_.get(), encode(std::move(order)));
  const TurnResult result =
      decode_result(await_frame(socket_.get(), reader_).value_or("")).value_or(TurnResult{.end = TurnEnd::crashed});
  if (result.end == TurnEnd::holds_stream || result.end == TurnEnd::too_large) return false;
  if (result.end != TurnEnd::ran) abort_for_peer("a slice failed: " + std::string(describe(result.end)));
  vm::Reach earlier(*fibril);
  const auto verified = read_state(result, handles, code, earlier);
  if (!verified) abort_for_peer("a state was refused: " + verified.error());
  vm::Fibril* const restored = *verified;
  // Only the processor can report limits, warnings and traced calls, so such a slice is repeated here.
  const bool runs_here = vm::status_of(*restored) == vm::RunStatus::done ||
                         vm::status_of(*restored) == vm::RunStatus::trapped || !result.warnings.empty() ||
                         !result.trace_events.empty();
  runs_here ? vm::destroy(restored) : vm::replace(fibril, restored);
  return !runs_here;
}

}  // namespace m31::runtime
