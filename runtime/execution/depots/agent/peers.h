// Peers: the other depots of an exchange, as one depot sees them. It fetches from each directly until that fails once,
// and from then on through the shell. Only the shell decides that a depot is lost. Thread: any.
#pragma once

#include <atomic>
#include <future>
#include <map>
#include <mutex>

#include "runtime/execution/depots/agent/holdings.h"
#include "runtime/execution/depots/agent/port.h"
#include "runtime/execution/depots/agent/shell_link.h"

namespace m31::runtime::depot {

class Peers {
 public:
  Peers(const Setup& setup, const Means& means, ShellLink& shell, Holdings& holdings);

  std::string route() const;  // The others reach this depot by it. It may wait for the resolver.
  void serve(Fd socket);      // It answers in a new thread.
  // Returns nothing if the lot is lost. The bytes that have moved are added to `moved`.
  std::optional<Fetched> fetch(const Source& source, const Fetch& fetch, Gathered& moved);
  std::string ask(const Source& source, const Question& asked, Gathered& moved);  // This is the same in bytes.

 private:
  struct Way {  // Ports and tunnels fail for different reasons.
    std::atomic<bool> has_reached_any{false};
    std::atomic<unsigned> failures{0};
    bool is_hopeless() const;
  };
  struct Line {
    std::mutex mutex;
    Way* way = nullptr;  // It is null until the line is dialled.
    Fd socket;
  };
  void dial(Line& line, std::string_view route);
  std::string ask_directly(const Source& source, std::string_view question);

  const vm::DepotId id_;
  const std::string member_key_;  // It is empty unless the agent is a member.
  ShellLink& shell_;
  Holdings& holdings_;
  std::shared_future<Port*> port_;  // It is only valid if the depot may open a port, and may be null even then.
  Way by_port_, by_tunnel_;
  std::mutex mutex_;
  std::map<vm::DepotId, Line> lines_;
};

}  // namespace m31::runtime::depot
