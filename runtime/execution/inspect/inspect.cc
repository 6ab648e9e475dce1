#include "runtime/execution/inspect/inspect.h"

#include <fmt/format.h>

#include "kernel/base/ensure.h"
#include "kernel/base/strings.h"
#include "kernel/vm/look.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/execution/fibrils/offload_record.h"
#include "runtime/execution/fibrils/resident.h"
#include "runtime/execution/inspect/error_report.h"
#include "runtime/execution/inspect/machines.h"
#include "runtime/execution/inspect/work.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

using data::Datum;

namespace {

constexpr std::size_t frames_max = 50, shown_bytes_max = 200;

constexpr std::uint64_t told_ns = 1'000'000;    // times are told in whole milliseconds

Datum text(std::string_view value) { return Datum::of_text(value); }
Datum whole_ms(std::uint64_t ns) { return Datum::of_int(static_cast<std::int64_t>(ns / told_ns * told_ns)); }

struct Field {
  std::string_view name;
  Datum value;
};

Datum record(const types::Type* type, std::vector<Field> fields) {
  std::vector<Datum> items(type->args.size());
  ENSURE(items.size() == fields.size(), items.size(), fields.size());
  for (Field& field : fields) {
    const int at = types::field_index(type, field.name);
    ENSURE(at >= 0, field.name.size());
    items[static_cast<std::size_t>(at)] = std::move(field.value);
  }
  return Datum::of_items(std::move(items));
}

const types::Type* type_of(const types::Type* record, std::string_view field) {
  return record->args[static_cast<std::size_t>(types::field_index(record, field))];
}

std::string chan(const Waiter& waiter) { return "/chan/" + std::to_string(waiter.channel->id()); }

std::string place_in(const core::FnInstance& function, std::uint32_t line) {
  return function.source && line > 0 ? std::string(function.source->name()) + ":" + std::to_string(line) : std::string();
}

std::string source_line(const core::FnInstance& function, std::uint32_t line) {
  if (!function.source || line == 0) return {};
  std::string_view text = function.source->text();
  for (std::uint32_t i = 1; i < line; ++i) {
    const std::size_t end = text.find('\n');
    if (end == text.npos) return {};
    text.remove_prefix(end + 1);
  }
  text = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  return std::string(text);
}

std::string wait_of(const FibrilRecord& fibril, std::uint64_t now_ns) {
  if (fibril.state == FibrilState::calling && fibril.extra_->resident) return "resident";
  switch (fibril.state) {
    case FibrilState::runnable: return "ready";
    case FibrilState::running: return "running";
    case FibrilState::offloaded: return fibril.extra_->offload->slot ? "running" : "ready";
    case FibrilState::held: return "ready";
    case FibrilState::at_channel: return (fibril.waiter.sends ? "waits to send to " : "waits to receive from ") + chan(fibril.waiter);
    case FibrilState::colocating: return "waits for the channels of a select";
    case FibrilState::selecting: {
      std::vector<std::string> arms;
      for (const Waiter& arm : fibril.extra_->select->arms) arms.push_back((arm.sends ? "to send to " : "to receive from ") + chan(arm));
      if (fibril.extra_->timer.is_set()) arms.push_back("until a time");
      return "selects: " + listed(arms);
    }
    case FibrilState::sleeping: {
      const Timer& timer = fibril.extra_->timer;
      const std::uint64_t left_ns = timer.is_set() && timer.deadline_ns > now_ns ? timer.deadline_ns - now_ns : 0;
      return fmt::format("sleeps for {:.1f} s more", static_cast<double>(left_ns) / 1e9);
    }
    case FibrilState::calling: return "waits for " + std::string(vm::operation_of(*fibril.vm));
    case FibrilState::streaming: return "waits for input";
    case FibrilState::flushing: return "waits for the store to take its writes";
    case FibrilState::ending: return "ends";
  }
  return {};
}

// Nothing of one that is in the middle of a step.
std::vector<vm::FrameInfo> trace_of(const FibrilRecord& fibril) { return fibril.is_detached ? std::vector<vm::FrameInfo>() : vm::trace(*fibril.vm); }

std::vector<Field> fields_of(const FibrilRecord& fibril, const Scope& scope, std::uint64_t now_ns, const std::string& recalled_from = {}) {
  const std::string parent = fibril.parent ? fmt::format("/fibril/{:016x}", fibril.parent) : "";
  std::vector<Field> fields;
  fields.push_back({"uri", text(uri_of(fibril))});
  fields.push_back({"name", text(plain_name_of(fibril))});
  fields.push_back({"state", text(fibril.id == scope.asker ? "running" : state_of(fibril, now_ns))});
  fields.push_back({"since", whole_ms(now_ns > fibril.since_ns ? now_ns - fibril.since_ns : 0)});
  fields.push_back({"line", text(place_of(fibril))});
  fields.push_back({"parent", text(parent)});
  fields.push_back({"sandbox", text(fibril.sandbox ? "/sandbox/" + std::to_string(fibril.sandbox->identity()) : std::string())});
  fields.push_back({"memory", Datum::of_int(static_cast<std::int64_t>(memory_bytes_of(fibril)))});
  fields.push_back({"time", whole_ms(fibril.busy_ns)});
  fields.push_back({"node", text(recalled_from.empty() ? node_name_of(fibril) : recalled_from)});
  return fields;
}

}  // namespace

std::string uri_of(const FibrilRecord& fibril) { return fmt::format("/fibril/{:016x}", fibril.id); }

std::uint64_t fibril_named(std::string_view uri) {
  constexpr std::string_view prefix = "/fibril/";
  if (!uri.starts_with(prefix) || uri.size() != prefix.size() + 16) return 0;
  return whole_number(uri.substr(prefix.size()), 16).value_or(0);
}

std::string state_of(const FibrilRecord& fibril, std::uint64_t now_ns) {
  std::string wait = wait_of(fibril, now_ns);
  if (!fibril.is_paused) return wait;
  return wait == "ready" ? "paused" : "paused, " + wait;
}

std::string node_name_of(const FibrilRecord& fibril) {
  if (fibril.extra_ && fibril.extra_->resident) return fibril.extra_->resident->node();
  const auto slot = fibril.state == FibrilState::offloaded ? fibril.extra_->offload->slot : std::nullopt;
  return slot ? node_of(fibril).constellation()->name_of(slot->worker) : std::string(own_node_name);
}

std::vector<std::string> stack_lines_of(const FibrilRecord& fibril) {
  if (fibril.is_detached) return {"It is in the middle of a long step, so its variables cannot be shown now."};
  std::vector<std::string> lines;
  for (const vm::Frame& frame : vm::look_at_frames(*fibril.vm, frames_max, shown_bytes_max)) {
    if (is_internal(*frame.function)) continue;
    lines.push_back(fmt::format("in {} ({}): {}", frame.function->name, place_in(*frame.function, frame.line), source_line(*frame.function, frame.line)));
    for (const vm::Variable& each : frame.variables) lines.push_back(fmt::format("  {}: {} = {}", each.name, types::show(each.type), each.value));
  }
  return lines;
}

std::string place_of(const FibrilRecord& fibril) {
  for (const vm::FrameInfo& frame : trace_of(fibril))
    if (frame.function && is_users(*frame.function)) return place_in(*frame.function, frame.line);
  return {};
}

std::string sentence_of(const FibrilRecord& fibril) {
  std::string place = place_of(fibril);
  return (fibril.is_root ? "the program" : name_of(fibril)) + (place.empty() ? "" : " (" + place + ")") + (fibril.is_paused ? " is " : " ") + state_of(fibril, monotonic_ns());
}

Datum describe_fibril(const types::Type* type, const FibrilRecord& fibril, const Scope& scope, std::uint64_t now_ns) {
  return record(type, fields_of(fibril, scope, now_ns));
}

std::vector<std::string> fibril_texts(const FibrilRecord& fibril, std::uint64_t now_ns) {
  std::vector<std::string> texts;
  for (const auto& [name, value] : fields_of(fibril, {}, now_ns))
    texts.push_back(value.kind == data::DatumKind::text ? std::string(value.text.view()) : std::to_string(value.integer));
  return texts;
}

std::vector<std::vector<std::string>> frame_texts(const FibrilRecord& fibril) {
  std::vector<std::vector<std::string>> frames;
  if (fibril.is_detached) return frames;
  for (const vm::Frame& frame : vm::look_at_frames(*fibril.vm, frames_max, shown_bytes_max)) {
    if (is_internal(*frame.function)) continue;
    frames.push_back({std::string(frame.function->name), place_in(*frame.function, frame.line), source_line(*frame.function, frame.line)});
    for (const vm::Variable& each : frame.variables) frames.back().insert(frames.back().end(), {std::string(each.name), types::show(each.type), each.value});
  }
  return frames;
}

Datum describe_in_depth(const types::Type* type, const FibrilRecord& fibril, const Scope& scope, std::uint64_t now_ns, const std::string& recalled_from) {
  const types::Type* frame_type = type_of(type, "frames")->args[0];
  const types::Type* variable_type = type_of(frame_type, "locals")->args[0];
  std::vector<Datum> frames;
  for (const std::vector<std::string>& frame : frame_texts(fibril)) {
    std::vector<Datum> variables;
    for (std::size_t i = 3; i < frame.size(); i += 3)
      variables.push_back(record(variable_type, {{"name", text(frame[i])}, {"type", text(frame[i + 1])}, {"value", text(frame[i + 2])}}));
    frames.push_back(record(frame_type, {{"function", text(frame[0])},
                                         {"line", text(frame[1])},
                                         {"source", text(frame[2])},
                                         {"locals", Datum::of_items(std::move(variables))}}));
  }
  std::vector<Field> fields = fields_of(fibril, scope, now_ns, recalled_from);
  fields.push_back({"frames", Datum::of_items(std::move(frames))});
  return record(type, std::move(fields));
}

Datum describe_nodes(const types::Type* type, const Scope& scope, std::string_view label) {
  std::vector<Datum> rows;
  const auto add = [&](std::string_view name, std::string_view address, std::string_view state, const AgentInfo& agent) {
    if (!label.empty() && !std::ranges::count(agent.labels, label)) return;
    // Where the machines are is none of a sandbox's business, and the reason of a state may tell it.
    rows.push_back(record(type, {{"name", text(name)},
                                 {"address", text(scope.sandbox ? "" : address)},
                                 {"state", text(scope.sandbox ? state.substr(0, state.find(':')) : state)},
                                 {"cores", Datum::of_int(agent.load.cores)},
                                 {"running", Datum::of_int(agent.load.turns)},
                                 {"turns", Datum::of_int(static_cast<std::int64_t>(agent.turns_run))}}));
  };
  for (const AgentInfo& node : visible_in(*scope.session->node, scope.sandbox.get(), listed_nodes(*scope.session->node)))
    add(node.status.name, node.status.name == own_node_name ? "" : node.status.address.text(), node.state_text(), node);
  return Datum::of_items(std::move(rows));
}

Datum describe_channel(const types::Type* type, std::uint64_t id, const ChannelState& state) {
  return record(type, {{"uri", text("/chan/" + std::to_string(id))},
                       {"capacity", Datum::of_int(state.capacity)},
                       {"queued", Datum::of_int(state.queued)},
                       {"senders", Datum::of_int(state.senders)},
                       {"receivers", Datum::of_int(state.receivers)},
                       {"waiting", text(listed(state.waiting))}});
}

Datum describe_sandbox(const types::Type* type, const Sandbox& sandbox, std::uint64_t fibrils) {
  std::vector<std::string> limits;
  for (std::size_t i = 0; i < resource_count; ++i)
    if (std::string limit = sandbox.used_of(static_cast<Resource>(i)); !limit.empty()) limits.push_back(std::move(limit));
  const Sandbox* over = sandbox.over();
  return record(type, {{"uri", text("/sandbox/" + std::to_string(sandbox.identity()))},
                       {"grants", text(listed(sandbox.names_granted()))},
                       {"limits", text(listed(limits))},
                       {"fibrils", Datum::of_int(static_cast<std::int64_t>(fibrils))},
                       {"state", text(over ? "over: " + over->end_message() : sandbox.is_revoked() ? "revoked" : "open")},
                       {"around", text(sandbox.parent() ? "/sandbox/" + std::to_string(sandbox.parent()->identity()) : std::string())}});
}

}  // namespace m31::runtime
