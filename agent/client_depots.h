// ClientDepots: the depots that an agent runs for one shell (runtime/execution/depots), and the sockets by which its
// mappers and other members reach them. A flow only turns out to need a depot after its mappers have confined
// themselves, so each gets a socket at its start, whose other end waits here.
#pragma once

#include <functional>
#include <list>

#include "runtime/execution/depots/depot_messages.h"

namespace m31::agent {

class ClientDepots {
 public:
  // It opens a tunnel to the depot that has this token on that member.
  using Dial = std::function<runtime::Fd(const std::string& member, const std::string& token)>;

  runtime::Fd make_inlet(std::string flow);
  std::size_t count() const { return depots_.size(); }
  std::expected<runtime::Fd, int> start(runtime::EventLoop& loop, runtime::depot::Opening opening,
                                        const runtime::depot::Means& means, Dial dial);
  void admit(std::string_view token, const runtime::Fd& peer) const;  // It does nothing unless a depot has the token.
  void reap();

 private:
  struct Depot {
    runtime::EventLoop& loop;
    runtime::depot::Opening opening;
    runtime::Fd control;
    runtime::ChildProcess process;
    ~Depot() { loop.unwatch(control.get()); }
  };
  struct Inlet {
    std::string flow;
    runtime::Fd socket;
  };
  void pass_inlets();

  std::list<Depot> depots_;  // The newest one comes first.
  std::list<Inlet> inlets_;
};

}  // namespace m31::agent
