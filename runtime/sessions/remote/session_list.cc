#include "runtime/sessions/remote/session_list.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/cluster/wire/address_list.h"
#include "runtime/sessions/remote/session_claim.h"

namespace m31::runtime {

namespace {

DirectoryOptions agents_with_sessions(const std::string& connect) {
  if (connect.empty() && MemberFile().self()) return {.addresses = {{.kind = Address::Kind::member}}};
  return {parse_addresses(connect).value_or(std::vector<Address>())};
}

std::expected<std::string, std::string> read_log(Constellation& agents, const std::string& agent,
                                                 const std::string& name) {
  const auto part_at = [&](std::uint64_t offset) {
    const LogRequest request{name, offset};
    return agent == "here" ? part_of_session_log(request)
                           : agents.ask(agent, Service::session_log, codec::encode(request));
  };
  for (std::string log;;) {
    auto part = part_at(log.size());
    if (part && !part->empty()) {
      log += *part;
      continue;
    }
    // If the beginning has changed, the older file was replaced while the log was read.
    if (part) part = part_at(0);
    if (!part) return part;
    if (part->starts_with(std::string_view(log).substr(0, part->size()))) return log;
    log.clear();
  }
}

}  // namespace

struct SessionSurvey::AskedAgent {
  TunnelEnd question;  // Its `closing` is not valid unless an answer is due.
  TunnelClosing answer{TunnelClosing::Kind::lost, "it has not answered yet"};
  std::string refusal;  // This is why it is only asked for its sessions of the shared store.
};

SessionSurvey::SessionSurvey(std::shared_ptr<Constellation> agents, bool lists_own, bool only_with_jobs)
    : agents_(std::move(agents)), lists_own_(lists_own), which_(only_with_jobs ? only_jobs : "") {}

SessionSurvey::SessionSurvey(const std::string& connect, bool only_with_jobs)
    : SessionSurvey(std::make_shared<Constellation>(agents_with_sessions(connect)), connect.empty(), only_with_jobs) {}

SessionSurvey::~SessionSurvey() = default;

void SessionSurvey::take_answer(const std::string& name, std::chrono::system_clock::time_point until,
                                SessionList& list) {
  auto& [question, answer, refusal] = *asked_.at(name);
  if (question.closing.valid() && question.closing.wait_until(until) == std::future_status::ready)
    answer = std::exchange(question, {}).closing.get();
  if (answer.kind == TunnelClosing::Kind::refused && settles_for_shared_ && refusal.empty() && !answer.text.empty()) {
    refusal = answer.text;
    question = agents_->open(name, Service::sessions, only_shared);
    return take_answer(name, until, list);
  }
  if (answer.kind != TunnelClosing::Kind::done) return list.problems.push_back(name + ": " + printable(answer.text));
  if (!refusal.empty()) list.problems.push_back(name + ": " + printable(refusal));
  for (auto& session : codec::decode<std::vector<ListedSession>>(answer.text).value_or(std::vector<ListedSession>()))
    list.sessions.emplace_back(name, std::move(session));
}

// Those of this machine need no agent, and are the same at all of its agents.
SessionList SessionSurvey::update(std::chrono::milliseconds patience) {
  SessionList list;
  const bool is_first = !std::exchange(has_waited_, true);
  if (is_first) list.problems = agents_->await_agents();
  bool lists_own = lists_own_;
  std::vector<std::string> names;
  for (const AgentInfo& agent : agents_->agents()) {
    const WorkerStatus& status = agent.status;
    const bool is_local = status.address.kind == Address::Kind::local,
               is_ready = status.state == WorkerStatus::State::ready;
    lists_own |= is_local;
    if (!is_local && !is_ready && !is_first) list.problems.push_back(status.name + " is " + status.text());
    if (is_local || !is_ready) continue;
    std::unique_ptr<AskedAgent>& asked = asked_[names.emplace_back(status.name)];
    if (!asked) asked = std::make_unique<AskedAgent>();
    // An agent logs each refusal, so one that has refused is not asked again.
    if (!asked->question.closing.valid() && asked->answer.kind != TunnelClosing::Kind::refused)
      asked->question = agents_->open(status.name, Service::sessions, asked->refusal.empty() ? which_ : only_shared);
  }
  const auto until = std::chrono::system_clock::now() + patience;
  for (const std::string& name : names) take_answer(name, until, list);
  if (lists_own)
    for (ListedSession& session : list_sessions(which_)) list.sessions.emplace_back("here", std::move(session));
  std::ranges::stable_sort(list.sessions, {}, [](const auto& each) { return each.first; });
  return list;
}

std::expected<void, std::string> end_found_session(const std::string& connect, const std::string& name) {
  SessionSurvey survey(connect);
  Constellation& agents = survey.agents();
  const auto find = [&] {
    SessionList list = survey.update();
    std::erase_if(list.sessions, [&](const auto& each) {
      return each.second.name != name && each.first + ":" + each.second.name != name;
    });
    return list.sessions;
  };
  const auto found = find();
  const bool asks_members =
      std::ranges::any_of(agents.agents(), [](const AgentInfo& each) { return each.member.has_value(); });
  if (found.empty() && asks_members && is_agent_name(name) && remove_stranded_session(name)) return {};
  if (found.empty()) return std::unexpected("no session is called " + printable(name) + ": see `m31sh sessions`");
  const auto& [agent, info] = found.front();
  if (found.size() > 1)
    return std::unexpected("several sessions have this name: specify one, as in `--end " + agent + ":" + name + "`");
  const auto ended = agent == "here" ? end_session(info.name) : agents.ask(agent, Service::end_session, info.name);
  if (!ended) return std::unexpected(ended.error());
  for (auto pause = std::chrono::milliseconds(5); !find().empty(); pause *= 2) {
    if (pause > std::chrono::seconds(6))
      return std::unexpected("the session did not end: run `kill -9 " + std::to_string(info.pid) + "` on its machine");
    std::this_thread::sleep_for(pause);
  }
  return {};
}

FoundLogs find_session_logs(const std::string& connect, const std::string& name) {
  SessionSurvey survey(connect);
  FoundLogs found{.problems = survey.agents().await_agents()};
  std::vector<std::string> agents;
  for (const AgentInfo& agent : survey.agents().agents())
    if (agent.status.state == WorkerStatus::State::ready)
      agents.push_back(agent.status.address.kind == Address::Kind::local ? "here" : agent.status.name);
  if (connect.empty()) agents.emplace_back("here");
  const std::size_t colon = name.rfind(':');
  for (const std::string& agent : agents) {
    if (colon != std::string::npos && agent != name.substr(0, colon)) continue;
    auto log = read_log(survey.agents(), agent, name.substr(colon + 1));
    // The agents of one machine have the same log, which may have grown in between.
    const auto is_repeated = [&](const auto& each) { return log->starts_with(each.second); };
    if (!log)
      found.problems.push_back(agent + ": " + printable(log.error()));
    else if (!log->empty() && std::ranges::none_of(found.logs, is_repeated))
      found.logs.emplace_back(agent, std::move(*log));
  }
  // A log begins with its time.
  std::ranges::sort(found.logs, {}, [](const auto& each) { return std::string_view(each.second); });
  return found;
}

}  // namespace m31::runtime
