// The agent's log, on standard error: `TIME NAME CATEGORY: line`. Its last lines are kept for `m31d log`.
// Categories: agent, auth, wire, link, turn, login, members, nodes, store. Each has 20 lines a second, so that nobody
// can fill a disk. Thread: any.
#pragma once

#include <ctime>
#include <deque>
#include <map>
#include <mutex>
#include <string>

namespace m31::agent {

class AgentLog {
 public:
  explicit AgentLog(std::string agent_name) : name_(std::move(agent_name)) {}
  void operator()(std::string_view category, const std::string& line);
  std::string last_lines();

 private:
  struct Rate {
    std::time_t second = 0;
    unsigned lines = 0;
  };

  const std::string name_;
  std::mutex mutex_;  // guards:
  std::map<std::string, Rate> rates_;
  std::deque<std::string> kept_;
};

}  // namespace m31::agent
