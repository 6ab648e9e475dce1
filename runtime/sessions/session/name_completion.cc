#include "runtime/sessions/session/name_completion.h"

#include <algorithm>
#include <future>
#include <set>

#include "kernel/assist/assist.h"
#include "runtime/execution/inspect/fibril_walk.h"
#include "runtime/execution/inspect/inspect.h"
#include "runtime/execution/inspect/machines.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::milliseconds fibrils_within{30};

std::vector<std::string> fibril_uris(SessionGate& gate, const std::string& typed) {
  using Uris = std::vector<std::string>;
  const auto promised = std::make_shared<std::promise<Uris>>();
  std::future<Uris> found = promised->get_future();
  const auto visit = [typed](Uris& uris, Processor&, FibrilRecord& fibril) {
    if (uris.size() >= assist::suggestions_max) return;
    if (std::string uri = uri_of(fibril); uri.starts_with(typed)) uris.push_back(std::move(uri));
  };
  const auto done = [promised](const std::vector<Uris>& parts) {
    std::set<std::string> all;
    for (const Uris& part : parts) all.insert(part.begin(), part.end());
    promised->set_value({all.begin(), all.end()});
  };
  const SessionGate::Entry entry = gate.post(
      [visit, done](Processor& home, SessionState& session) { walk_fibrils<Uris>(home, {&session}, visit, done); });
  const bool has_answer =
      entry == SessionGate::Entry::accepted && found.wait_for(fibrils_within) == std::future_status::ready;
  return has_answer ? found.get() : Uris();
}

}  // namespace

bool takes_node_name(std::string_view before, std::string_view callee) {
  if (callee == "sys.probe" || callee == "sys.nodes" || callee == "sys.agents") return true;
  // The string may be a later item of a list, as in `on: ["big", "`.
  const std::size_t bracket = before.find_last_of("[]():");
  if (bracket != std::string_view::npos && before[bracket] == '[') before = before.substr(0, bracket);
  before = before.substr(0, before.find_last_not_of(' ') + 1);
  return before.ends_with("(on:") || before.ends_with(" on:") || before.ends_with(",on:");
}

bool takes_uri(std::string_view callee) {
  constexpr std::string_view callees[] = {"help",     "net.get",   "shell.inspect", "shell.kill",
                                          "sys.kill", "sys.pause", "sys.inspect",   "sys.resume"};
  return std::ranges::count(callees, callee) > 0;
}

std::vector<std::string> node_names_and_labels(Node& node) {
  std::set<std::string> names;
  for (const AgentInfo& each : listed_nodes(node)) {
    names.insert(each.status.name);
    names.insert(each.labels.begin(), each.labels.end());
  }
  return {names.begin(), names.end()};
}

std::vector<std::string> session_uris(Node& node, SessionGate& gate, const std::string& typed) {
  if (typed.starts_with("/fibril/")) return fibril_uris(gate, typed);
  if (!typed.starts_with("/node/")) return {"/chan", "/fibril/", "/fs/", "/name", "/node/", "/sandbox", "/service"};
  std::vector<std::string> uris;
  for (const AgentInfo& each : listed_nodes(node)) {
    const std::string uri = "/node/" + each.status.name;
    if (typed.starts_with(uri + "/"))
      uris.insert(uris.end(), {uri + "/disk", uri + "/link"});
    else
      uris.push_back(uri);
  }
  return uris;
}

}  // namespace m31::runtime
