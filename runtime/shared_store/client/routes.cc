#include "runtime/shared_store/client/routes.h"

#include <algorithm>

#include "runtime/base/io/local_sockets.h"

namespace m31::runtime::replication {

namespace {

// A login by ssh may have another $XDG_RUNTIME_DIR than the agent of its machine, which is then dialled at its port.
std::vector<Address> addresses_of_members(const Member& self) {
  std::vector<Address> addresses{{.kind = Address::Kind::member}};
  if (!self.has_agent || std::ranges::count(local_agent_names(), self.name) > 0) return addresses;
  if (auto port = parse_host_and_port(self.address.empty() ? "127.0.0.1" : self.address)) {
    port->key = self.key;
    addresses.insert(addresses.begin(), *port);
  }
  return addresses;
}

}  // namespace

Constellation& Routes::agents() {
  if (first_ && first_->is_launched() && launched_) return *launched_;
  std::call_once(once_, [this] {
    const MemberFile members;
    is_member_ = members.self() != nullptr;
    DirectoryOptions options{.accepts_other_builds = true};
    if (first_) options.addresses.push_back(*first_);
    if (!first_ && is_member_) options.addresses = addresses_of_members(*members.self());
    // The name of a member and that of a local agent are written alike.
    if (first_ ? first_->kind == Address::Kind::local || first_->kind == Address::Kind::member : !is_member_)
      options.addresses.emplace_back();
    own_ = std::make_unique<Constellation>(options);
  });
  return *own_;
}

std::expected<std::vector<std::string>, Routes::Failure> Routes::names() {
  std::vector<AgentInfo> all = agents().agents();
  const auto is_local = [](const AgentInfo& agent) {
    return !agent.member && agent.status.address.kind == Address::Kind::local;
  };
  if (first_ && !all.empty()) {
    const auto requested = std::ranges::find_if(all, &AgentInfo::is_requested);
    if (requested != all.end()) std::iter_swap(all.begin(), requested);
    const AgentInfo first = all.front();
    std::erase_if(all, [&](const AgentInfo& each) {
      return each.status.name != first.status.name &&
             (!own_ || (first.member ? !each.member : !is_local(first) || !is_local(each)));
    });
  } else {
    std::ranges::stable_partition(all, &AgentInfo::is_this_machine);
  }
  if (is_member_) {
    const MemberFile members;
    std::erase_if(all, [&](const AgentInfo& agent) {
      const Member* const member = agent.member ? members.peer(*agent.member) : nullptr;
      return member && !member->keeps_store();
    });
  }
  std::vector<std::string> ready;
  for (const AgentInfo& agent : all)
    if (agent.status.state == WorkerStatus::State::ready) ready.push_back(agent.status.name);
  if (!ready.empty()) return ready;
  if (all.empty())
    return std::unexpected(Failure{Client::Loss::refused,
                                   "the shared store needs an agent: start one with `m31d &` or several with "
                                   "`m31d --local 3 &`, or name one with --connect"});
  const WorkerStatus& first = all.front().status;
  const bool is_unknown = first.state == WorkerStatus::State::unreachable && first.why.starts_with(unknown_key);
  return std::unexpected(Failure{is_unknown ? Client::Loss::refused : Client::Loss::unreachable,
                                 "no agent of the shared store answers: " + first.name + " is " + first.text()});
}

TunnelEnd Routes::open(const std::string& name, std::string_view argument) {
  return agents().open(name, Service::store, argument);
}

}  // namespace m31::runtime::replication
