// The native words that make the lines of `explain` about the splitting of a flow, and about its run.
#include <fmt/format.h>

#include <algorithm>
#include <mutex>

#include "kernel/dataflow/splits/recruiter.h"
#include "kernel/dataflow/splits/stream_parts.h"
#include "kernel/vm/column_source.h"
#include "kernel/vm/fibril.h"
#include "kernel/vm/flow_budget.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/mapper_proxies.h"
#include "kernel/words/streams/marked_source.h"
#include "kernel/words/streams/native_state.h"
#include "kernel/words/streams/run_report.h"

namespace m31::dataflow {
namespace {

// Smaller flows end before they are split.
constexpr std::uint64_t explained_bytes_min = std::uint64_t{4} << 20;

// The question to the agents whether they see the files.
struct AgentSurvey final : words::NativeObject {
  struct Answer {
    std::mutex mutex;
    std::optional<std::string> text;
    std::function<void()> wake;
  };

  AgentSurvey(std::shared_ptr<vm::MapperProxies> asked, bool runs_program, bool is_parquet) : agents(std::move(asked)) {
    if (!agents) answer->text.emplace();
    if (!agents) return;
    if (runs_program) agents->require_logins();
    if (is_parquet) agents->require_parquet();
    agents->describe([answer = answer](std::string text) {
      std::unique_lock lock(answer->mutex);
      answer->text = std::move(text);
      const std::function<void()> wake = std::move(answer->wake);
      lock.unlock();
      if (wake) wake();
    });
  }

  // Returns nothing if the fibril has to wait.
  std::optional<std::string> await(vm::Fibril& fibril, vm::ChunkSource& source) const {
    const std::lock_guard lock(answer->mutex);
    if (!answer->text) answer->wake = source.wake_of(fibril);
    return answer->text;
  }

  const std::shared_ptr<vm::MapperProxies> agents;
  const std::shared_ptr<Answer> answer = std::make_shared<Answer>();
};

std::string where_it_runs(unsigned threads, const vm::MapperProxies* agents) {
  if (agents && agents->holding().holders) return "on the members that hold the files";
  if (agents && agents->is_exclusive()) return "on agents";
  return fmt::format("on {} {} here", threads, threads == 1 ? "core" : "cores");
}

// Only the run finds out whether a result is large.
std::string about_exchange(vm::Fibril& fibril, const std::string& stages, const vm::MapperProxies* agents) {
  constexpr std::string_view functions[] = {"joinBy",  "summarizeBy", "groupBy", "columnsBy",
                                            "countBy", "sumBy",       "meanBy",  "sort"};
  if (!agents || std::ranges::none_of(functions, [&](std::string_view name) { return stages.contains(name); }))
    return "";
  if (!fibril.host->scratch(fibril))
    return "\nexchange none: this code gets no scratch file, so all results come to the shell";
  return agents->favours_exchange()
             ? "\nexchange large results stay on the agents; `run: True` shows the stages and their bytes"
             : "\nexchange none: the agents that may keep this data have no more cores than the shell";
}

enum SplitsArgument : std::uint8_t {
  source_argument,
  stages_argument,
  why_argument,
  fields_argument,
  items_argument,
  followed_argument,
  earlier_argument
};

// args: a source that has not been read, the stages that are split, why none is, the fields that are read, whether
// mappers hand over items, whether the consumer will take the source apart, and lines that come first.
NativeStatus explain_splits(NativeCall& call) {
  const StreamRoot root = root_of(call.heap, words::first_argument(call));
  vm::ChunkSource* const source = root.source.get();
  const bool runs_program = vm::text_of(call.args[stages_argument]).starts_with("sh.map") ||
                            vm::text_of(call.args[why_argument]).starts_with("sh.map");
  if (!source || (!runs_program && vm::files_behind(*source).size_bytes() < explained_bytes_min))
    return done(call, vm::make_string(call.heap, ""));
  const bool is_followed = call.args[followed_argument] != 0;
  const std::string stages(vm::text_of(call.args[stages_argument]));
  // See RowStream::begin_narrowing.
  const bool has_all_fields =
      is_followed ? root.has_rows && words::needs_position(*source, call.fibril) : root.has_rows;
  const std::string fields(has_all_fields ? "" : vm::text_of(call.args[fields_argument]));
  const auto say = [&](std::string_view what, std::string_view where, std::string_view agents = {}) {
    return done(call, vm::make_string(call.heap,
                                      fmt::format("{}\nsplits   {}: {}{}{}{}", vm::text_of(call.args[earlier_argument]),
                                                  what, where, fields, agents.empty() ? "" : "\nagents   ", agents)));
  };
  vm::Host& host = *call.fibril.host;
  vm::FlowThreads* const threads = host.flow_threads(call.fibril);
  if (!threads) return say("none", "a flow is not split with one processor, or while it is observed or recorded");
  if (stages.empty()) return say("none", vm::text_of(call.args[why_argument]));
  if (root.has_stages && !is_followed)
    return say("none", "the consumer cannot take over the stages of this stream; write them in the same pipeline");
  const bool is_parquet = root.is_parquet || stages.starts_with("parquet |");
  if (call.args[items_argument] && words::needs_position(*source, call.fibril))
    return say("none", "the flow has effects, so the checkpoints of this session have to save the reader's position");
  if (const auto budget = threads->budget_of(call.fibril, *source); budget && budget->reserve().mappers == 0)
    return say("none", "the sandbox has too little memory or time left for other cores");
  const auto cores = static_cast<unsigned>(within_free_memory({threads->count()}, *threads).mappers);
  if (cores == 0) return say("none", "too little memory is free for other cores");
  if (!host.insight(call.fibril).has_nodes) return say(stages, "on several cores");
  if (runs_program && !host.insight(call.fibril).lets_programs_leave) return say(stages, where_it_runs(cores, nullptr));
  const vm::ChunkSource& files = vm::files_behind(*source);
  if (const auto agents = is_parquet ? host.mapper_proxies(call.fibril, files) : nullptr;
      agents && !wants_row_ranges(call.fibril, *threads, files, agents.get()))
    return say(stages, where_it_runs(cores, agents.get()),
               "this machine decodes the Parquet files, and sends rows to agents if that pays");
  const auto& survey = words::job_of<AgentSurvey>(
      call, [&] { return new AgentSurvey(host.mapper_proxies(call.fibril, files), runs_program, is_parquet); });
  const std::optional<std::string> agents = survey.await(call.fibril, *source);
  if (!agents) return NativeStatus::blocked;
  return say(stages, where_it_runs(cores, survey.agents.get()),
             *agents + about_exchange(call.fibril, stages, survey.agents.get()));
}

NativeStatus use_item(NativeCall& call) { return done(call, 0); }

NativeStatus begin_report(NativeCall& call) { return done(call, words::RunReport::begin(call.fibril)); }

// args: the report, which is lost if the session has moved meanwhile, and the result of the flow.
NativeStatus report_text(NativeCall& call) {
  const auto* const report = words::native_object<words::RunReport>(call.args[0]);
  return done(call, vm::make_string(call.heap, report ? report->text(call.fibril) : ""));
}

NativeStatus end_report(NativeCall& call) {
  words::RunReport::end(call.fibril);
  return done(call, 0);
}

// args: a stream. Returns the details for `reflect`.
NativeStatus reflect_source(NativeCall& call) {
  const std::string source = source_text_of(call.heap, call.args[0]);
  const auto text = [](std::string_view each) { return data::Datum::of_text(each); };
  return done(call, vm::build(call.heap, call.result_type, data::Datum::of_pairs({text("source"), text(source)})));
}

constexpr vm::NativeEntry explain_entries[] = {{"reflect.source", reflect_source}, {"explain.splits", explain_splits},
                                               {"explain.item", use_item},         {"explain.begin", begin_report},
                                               {"explain.report", report_text},    {"explain.end", end_report}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable explain_natives;
const NativeTable explain_natives = dataflow::explain_entries;
}  // namespace m31::vm
