#include "runtime/execution/fibrils/host_tasks.h"

#include <fmt/format.h>

#include <thread>

#include "kernel/data/rows.h"
#include "kernel/words/streams/counted_source.h"
#include "kernel/words/streams/one_text.h"
#include "kernel/words/streams/text_stream.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/deferred_outputs.h"
#include "runtime/drivers/host_files.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/host_streams.h"
#include "runtime/execution/inspect/machines.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

// A fibril that is killed runs no `finally`, so its task ends when this handle is dropped. A checkpoint saves it as a
// stream over an empty string, which has no token after a restart.
class TaskHold final : public words::CountedSource<> {
 public:
  explicit TaskHold(Driver& driver) : driver_(driver) { tell("task.begin"); }
  ~TaskHold() override { tell("task.end"); }
  State poll(vm::Fibril&) override { return State::end; }
  data::Text take() override { return {}; }
  vm::SourceFailure failure() const override { return {}; }
  const ChunkSource& host_source() const override { return *saved_form_; }

  const std::string token = fmt::format("{:016x}{:016x}", random_word(), random_word());

 private:
  void tell(const char* operation) {
    driver_.call({.operation = operation, .args = {data::Datum::of_text(std::string_view(token))}},
                 [](const Reply&) {});
  }
  Driver& driver_;
  const words::Counted<words::OneText> saved_form_{new words::OneText(data::Text())};
};

// Reading the facts of this machine opens about ten files, so the tasks of one second share a reading.
std::vector<AgentInfo> nodes_with_recent_facts(Node& node) {
  thread_local std::optional<MachineFacts> facts;
  thread_local SteadyTime fresh_until;
  if (std::chrono::steady_clock::now() >= fresh_until) {
    facts = nodes_with_facts(node)[0].figures.facts;
    fresh_until = deadline_after(std::chrono::seconds(1));
  }
  std::vector<AgentInfo> nodes = listed_nodes(node);
  nodes[0].figures.facts = facts;
  return nodes;
}

// Each row has a name, cores, memory, whether the node is ready or only on its way, and whether tasks use it by
// default.
data::Datum nodes_for_tasks(Node& node, const Sandbox* sandbox) {
  const bool is_in_sandbox = sandbox && !sandbox->only_slices();
  using data::Datum;
  const std::vector<AgentInfo> all = visible_in(node, sandbox, nodes_with_recent_facts(node));
  const auto working =
      node.constellation() ? node.constellation()->working(nullptr) : std::vector<Constellation::Working>();
  const bool prefers_agents = node.options().place != Place::automatic && !is_in_sandbox;
  const bool has_spare_cores = !working.empty() && all[0].load.cores < std::thread::hardware_concurrency();
  Datum rows = Datum::of_items({});
  const auto add = [&](const AgentInfo& info, unsigned cores, bool is_ready, bool is_usual) {
    const auto memory_bytes = static_cast<std::int64_t>(info.figures.facts ? info.figures.facts->memory_bytes : 0);
    rows.items.push_back(
        Datum::of_items({Datum::of_text(std::string_view(info.status.name)), Datum::of_int(std::max(cores, 1U)),
                         Datum::of_int(memory_bytes), Datum::of_bool(is_ready), Datum::of_bool(is_usual)}));
  };
  for (const AgentInfo& info : std::span(all).subspan(is_in_sandbox ? all.size() : 1)) {
    const auto agent = std::ranges::find(working, info.status.name, &Constellation::Working::name);
    if (agent != working.end() && agent->gives_login)
      add(info, agent->cores, info.figures.facts.has_value(),
          !agent->is_on_this_machine || prefers_agents || has_spare_cores);
    else if (info.state_text().starts_with("connecting") || info.state_text() == "silent")
      add(info, 1, false, true);
  }
  add(all[0], all[0].load.cores, true, !prefers_agents);
  return rows;
}

// A note describes a task that its reader may run, so none passes the border of a sandbox.
bool may_use_notes(const FibrilRecord& fibril) { return !fibril.sandbox || fibril.sandbox->only_slices(); }

// args: the paths, their note, and the files that were deleted there. Returns false if the outputs have to be made now.
vm::HostStatus defer_outputs(vm::HostCall& call) {
  DeferredOutputs& deferred = DeferredOutputs::of_process();
  const std::string note(vm::text_of(call.args[1]));
  const FibrilRecord& fibril = record_of(call.fibril);
  // A durable session would lose its notes at a restart.
  const bool keeps_notes = may_use_notes(fibril) && !fibril.part->session->is_durable;
  if (!note.empty() && !deferred.is_dry_run && !keeps_notes) return call.answer(0);
  for (const data::Datum& path : vm::read(call.types[0], call.args[0]).items)
    deferred.set(std::string(path.text.view()), note);
  if (call.arg_count > 2 && keeps_notes)
    for (const data::Datum& path : vm::read(call.types[2], call.args[2]).items)
      deferred.add_deleted(std::string(path.text.view()));
  return call.answer(1);
}

// args: a path. Returns pairs of a path and a note.
vm::HostStatus deferred_outputs_at(vm::HostCall& call) {
  using data::Datum;
  Datum pairs = Datum::of_items({});
  for (const auto& [path, note] : DeferredOutputs::of_process().overlapping(std::string(vm::text_of(call.args[0])))) {
    const std::string_view shown = may_use_notes(record_of(call.fibril)) ? std::string_view(note) : "";
    pairs.items.push_back(Datum::of_items({Datum::of_text(std::string_view(path)), Datum::of_text(shown)}));
  }
  return call.answer(vm::build(vm::heap_of(call.fibril), call.result_type, pairs));
}

// args: a path, and optionally the task that has made a folder there, or an empty string. Returns the earlier one.
vm::HostStatus maker_of_folder(vm::HostCall& call) {
  const std::string path(vm::text_of(call.args[0]));
  const Cell& cell = *record_of(call.fibril).cell;
  std::unique_lock lock(cell.folder_makers_mutex);
  const std::string earlier = cell.folder_makers[path];
  if (call.arg_count > 1) cell.folder_makers[path] = vm::text_of(call.args[1]);
  if (cell.folder_makers[path].empty()) cell.folder_makers.erase(path);
  lock.unlock();
  return call.answer(vm::make_string(vm::heap_of(call.fibril), earlier));
}

}  // namespace

vm::HostStatus task_operation(vm::HostCall& call, std::string_view name) {
  const FibrilRecord& fibril = record_of(call.fibril);
  vm::Heap& heap = vm::heap_of(call.fibril);
  if (name == "task.hold") return call.answer(vm::make_handle(heap, new TaskHold(*node_of(fibril).driver("task"))));
  if (name == "task.cwd") return call.answer(vm::make_string(heap, working_folder().value_or("/")));
  if (name == "task.isDry") return call.answer(DeferredOutputs::of_process().is_dry_run);
  if (name == "task.defer") return defer_outputs(call);
  if (name == "task.deferred") return deferred_outputs_at(call);
  if (name == "task.maker") return maker_of_folder(call);
  if (name == "task.nodes")
    return call.answer(vm::build(heap, call.result_type, nodes_for_tasks(node_of(fibril), fibril.sandbox)));
  if (name == "task.token") {
    const auto* const hold = words::native_object<TaskHold>(call.args[0]);
    return call.answer(vm::make_string(heap, hold ? hold->token : ""));
  }
  show_errors(call.fibril, data::without_controls(vm::text_of(call.args[0])) + "\n");
  return call.answer(0);
}

}  // namespace m31::runtime
