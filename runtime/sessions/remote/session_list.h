// Finds the named sessions of a constellation. `connect` lists agents, whose members are asked too. If it is empty, it
// stands for this machine and its constellation.
#pragma once

#include <chrono>
#include <map>

#include "runtime/sessions/remote/session_protocol.h"

namespace m31::runtime {

class Constellation;

struct SessionList {
  std::vector<std::pair<std::string, ListedSession>> sessions;  // with the names of their agents
  std::vector<std::string> problems;
};

// It asks the agents again at each `update`, and keeps the last answer of one that is slow.
class SessionSurvey {
 public:
  SessionSurvey(std::shared_ptr<Constellation> agents, bool lists_own, bool only_with_jobs = false);
  explicit SessionSurvey(const std::string& connect, bool only_with_jobs = false);
  ~SessionSurvey();

  // From now on, an agent that refuses the login is asked for its sessions of the shared store.
  void settle_for_shared() { settles_for_shared_ = true; }
  SessionList update(std::chrono::milliseconds patience = std::chrono::minutes(1));
  Constellation& agents() { return *agents_; }

 private:
  struct AskedAgent;
  void take_answer(const std::string& name, std::chrono::system_clock::time_point until, SessionList& list);

  const std::shared_ptr<Constellation> agents_;
  const bool lists_own_;
  const std::string_view which_;
  std::map<std::string, std::unique_ptr<AskedAgent>> asked_;
  bool has_waited_ = false, settles_for_shared_ = false;
};

// `name` may begin with its agent: "big:work".
std::expected<void, std::string> end_found_session(const std::string& connect, const std::string& name);

// A session that has moved has a log on each of its machines.
struct FoundLogs {
  std::vector<std::pair<std::string, std::string>> logs;  // with the names of their agents
  std::vector<std::string> problems;
};
FoundLogs find_session_logs(const std::string& connect, const std::string& name);  // `name` is as above.

}  // namespace m31::runtime
