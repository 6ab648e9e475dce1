// Source: where `m31sh top` gets its pages from. That is a session on this machine, one on an agent, or the agents
// themselves.
#pragma once

#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "runtime/execution/top/page.h"

namespace m31::runtime {
class Constellation;
}

namespace m31::runtime::top {

class Source {
 public:
  virtual ~Source() = default;
  // It waits for about two seconds at most. After an error, the source is of no further use.
  virtual std::expected<Page, std::string> ask(const Request& request) = 0;
  virtual bool is_silent() const { return false; }  // If so, the last page only says that no answer has come.
  virtual std::shared_ptr<Constellation> agents() const { return nullptr; }  // Only a source of machines has them.
};

using Sources = std::vector<std::unique_ptr<Source>>;

// `which` is a process id, the name of a session or of a script, or empty for all sessions of this user.
std::expected<Sources, std::string> local_sessions(const std::string& which);
// `connect` is a list of agents, as for `m31sh --connect`.
std::expected<std::unique_ptr<Source>, std::string> machines_of(const std::string& connect);
std::expected<std::unique_ptr<Source>, std::string> session_at(const std::string& connect, const std::string& name);

}  // namespace m31::runtime::top
