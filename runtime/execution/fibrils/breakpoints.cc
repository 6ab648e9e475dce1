#include "runtime/execution/fibrils/breakpoints.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "kernel/base/utf8.h"
#include "kernel/vm/environment.h"
#include "kernel/vm/look.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

std::string global_lines(vm::Fibril& fibril) {
  constexpr std::size_t glimpse_bytes = 100;
  auto globals = vm::global_types(fibril);
  std::ranges::sort(globals);
  std::string lines;
  for (const auto& [name, type] : globals)
    if (!name.starts_with('_') && name.find_first_of("<$# ") == name.npos)
      lines += fmt::format("  {} = {}\n", name,
                           words::escape_controls(vm::glimpse(type, vm::get_global(fibril, name), glimpse_bytes)));
  return lines;
}

}  // namespace

void Breakpoints::Reached::resume() const {
  pending->processor->deliver([call = pending] { call->processor->on_reply(*call, data::Datum()); });
}

void Breakpoints::pause_in(const Cell* cell) {
  const std::lock_guard lock(mutex_);
  cell_ = cell;
  has_reached_ = false;
  for (const Reached& each : std::exchange(reached_, {})) each.resume();
}

vm::HostStatus Breakpoints::reach(Processor& processor, vm::HostCall& call) {
  FibrilRecord& fibril = record_of(call.fibril);
  std::vector<ShownCall> calls = shown_calls(vm::told(vm::calls_with_variables(call.fibril)));
  if (calls.empty()) return call.answer(0);
  // What is typed at a breakpoint would run outside the sandbox, and the sandbox's code must not hold up its caller.
  if (const std::lock_guard lock(mutex_); fibril.cell == cell_ && !fibril.sandbox) {
    reached_.push_back({std::move(calls), processor.open_call(fibril, FibrilState::calling)});
    has_reached_ = true;
    fibril.part->session->home->interrupt();
    return vm::HostStatus::blocked;
  }
  const bool is_top_level = calls[0].function->name == "<cell>";
  processor.say(fibril, {.kind = Event::Kind::note,
                         .text = "breakpoint " + calls[0].heading() + "\n" +
                                 (is_top_level ? global_lines(call.fibril) : "") + variable_lines(calls[0])});
  return call.answer(0);
}

std::optional<Breakpoints::Reached> Breakpoints::take() {
  const std::lock_guard lock(mutex_);
  if (reached_.empty()) return std::nullopt;
  Reached first = std::move(reached_.front());
  reached_.pop_front();
  has_reached_ = !reached_.empty();
  return first;
}

}  // namespace m31::runtime
