#include "runtime/isolation/recording/trace_event.h"

#include "kernel/vm/look.h"

namespace m31::runtime {
namespace {

constexpr std::size_t traced_value_bytes_max = 60;

std::string argument_text(const vm::HostCall& call, std::uint32_t i) {
  return vm::glimpse(call.types[i], call.args[i], traced_value_bytes_max);
}

// The first argument is the name of the function, and the others are its arguments.
std::string call_text(const vm::HostCall& call) {
  const core::FnInstance* function = nullptr;
  for (const vm::Frame& frame : vm::look_at_frames(call.fibril, 1, 0)) function = frame.function;
  std::string text = std::string(vm::text_of(call.args[0])) + "(";
  for (std::uint32_t i = 1; i < call.arg_count; ++i) {
    if (i > 1) text += ", ";
    if (function && i - 1 < function->locals.size() && !function->locals[i - 1].name.empty())
      text.append(function->locals[i - 1].name).append(": ");
    text += argument_text(call, i);
  }
  return text + ")";
}

}  // namespace

std::optional<TraceEvent> trace_event_of(const vm::HostCall& call, std::string_view operation, std::uint64_t now_ns) {
  using Kind = TraceEvent::Kind;
  const auto event = [&](Kind kind, std::string text) {
    return TraceEvent{kind, vm::stack_depth(call.fibril), now_ns, std::move(text)};
  };
  if (operation == "trace.enter") return event(Kind::enter, call_text(call));
  if (operation == "trace.leave") return event(Kind::leave, call.arg_count > 0 ? argument_text(call, 0) : "");
  if (operation == "trace.sent") return event(Kind::note, "sent " + argument_text(call, 0));
  if (operation == "trace.received") return event(Kind::note, "received " + argument_text(call, 0));
  return std::nullopt;
}

}  // namespace m31::runtime
