// The native word that makes the lines of `explain` about the splitting of a flow.
#include <fmt/format.h>

#include <mutex>

#include "kernel/vm/fibril.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/mapper_proxies.h"
#include "kernel/words/streams/native_state.h"

namespace m31::words {
namespace {

// Smaller flows end before they are split.
constexpr std::uint64_t explained_bytes_min = std::uint64_t{4} << 20;

// The question to the agents whether they see the files.
struct AgentSurvey final : NativeObject {
  struct Answer {
    std::mutex mutex;
    std::optional<std::string> text;
    std::function<void()> wake;
  };

  explicit AgentSurvey(std::shared_ptr<vm::MapperProxies> asked) : agents(std::move(asked)) {
    if (!agents) answer->text.emplace();
    if (!agents) return;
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

// args: a source that has not been read, the stages that are split or "", and what else there is to say.
NativeStatus explain_splits(NativeCall& call) {
  const TextStream* const stream = native_object<TextStream>(first_argument(call));
  auto* const source =
      stream ? const_cast<vm::ChunkSource*>(stream->source()) : native_object<vm::ChunkSource>(first_argument(call));
  if (call.arg_count < 3 || !source || source->size_bytes() < explained_bytes_min)
    return done(call, vm::make_string(call.heap, ""));
  const std::string stages(vm::text_of(call.args[1])), more(vm::text_of(call.args[2]));
  const auto say = [&](const std::string& line) {
    return done(call, vm::make_string(call.heap, "\nsplits   " + line));
  };
  if (stages.empty()) return say("none: " + more);
  vm::Host& host = *call.fibril.host;
  const vm::FlowThreads* const threads = host.flow_threads(call.fibril);
  if (!threads)
    return say("none: a flow is not split with one processor, in a sandbox, or while it is observed" + more);
  const auto& survey =
      job_of<AgentSurvey>(call, [&] { return new AgentSurvey(host.mapper_proxies(call.fibril, *source)); });
  const std::optional<std::string> agents = survey.await(call.fibril, *source);
  if (!agents) return NativeStatus::blocked;
  return say(fmt::format("{}: {}{}{}", stages, where_it_runs(threads->count(), survey.agents.get()), more,
                         agents->empty() ? "" : "\nagents   " + *agents));
}

constexpr vm::NativeEntry explain_entries[] = {{"explain.splits", explain_splits}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable explain_natives;
const NativeTable explain_natives = words::explain_entries;
}  // namespace m31::vm
