// The agent's part in the shared store: it decides who a visitor is, and joins the tunnel to its helper.
#include "agent/agent.h"
#include "kernel/data/codec.h"

namespace m31::agent {

using namespace runtime;
using namespace runtime::replication;

bool Agent::keeps_store() const { return options_.is_local || (is_member() && members_.self()->keeps_store()); }

void Agent::tend_store() {
  if (!keeps_store() || is_stopping_ || options_.data_directory.empty()) return store_.tick(std::nullopt);
  if (const FileVersion now = state_file_version(constellation_file); std::exchange(constellation_version_, now) != now)
    constellation_ = options_.is_local ? "" : read_state_file(constellation_file);
  store_.tick(HelperStart{.directory = options_.data_directory,
                          .name = options_.is_local ? options_.name : members_.self()->name,
                          .member = options_.is_local ? options_.name : key_text(own_key_),
                          .is_local = options_.is_local,
                          .disk_bytes_max = options_.disk_bytes_max,
                          .constellation = constellation_,
                          .labels = options_.labels});
}

Caller Agent::caller_of(const Identity& peer) const {
  Caller caller;
  for (const Key& key : {peer.key, peer.relay.value_or(own_key_)}) {
    const Member* const member = members_.peer(key);
    const bool is_trusted = member && (member->roles & run_role) && (member->roles & work_role);
    if (key != own_key_ && !is_trusted) caller.guests.push_back(key_text(key));
  }
  return caller;
}

// An agent that was launched for one shell keeps nothing. It has the rights of its machine, and passes the tunnel on.
Agent::Served Agent::pass_on_store(const std::string& argument) {
  if (!store_routes_) store_routes_ = std::make_unique<Routes>();
  const auto names = store_routes_->names();
  if (!names) return std::unexpected(options_.name + ": " + names.error().why);
  TunnelEnd end = store_routes_->open((*names)[passed_on_++ % names->size()], argument);
  if (!end.socket.is_open()) return std::unexpected(closing_or(end.closing, "").text);
  return std::move(end.socket);
}

Agent::Served Agent::admit_to_store(const Visitor& visitor) {
  if (options_.data_directory.empty())
    return std::unexpected("there is no directory for the shared store: start the agent with --data DIR");
  if (!store_.is_running()) tend_store();
  return store_.admit(visitor);
}

Agent::Served Agent::serve_store(const Identity& peer, const std::string& argument) {
  if (!options_.local) return pass_on_store(argument);
  if (argument == to_become_member) {
    if (!access_.is_owner(peer) || !options_.member_lock.is_open()) return std::string();
    const auto founded = found_constellation();
    return founded ? Served(std::string()) : std::unexpected(founded.error());
  }
  if (!access_.roles_of(peer).value_or(0)) return std::unexpected("an invitation does not give access to the store");
  if (!keeps_store() && is_member())
    return std::unexpected(options_.name + " lacks the role run or work, and so has no part in the shared store");
  if (!keeps_store() || (argument == if_running && !store_.is_running()))
    return std::unexpected(std::string(no_store_yet));
  return admit_to_store({.caller = caller_of(peer)});
}

// m31-store checks at each block that the peer may read stored files.
std::expected<Fd, std::string> Agent::lend_blocks(const Identity& peer) {
  if (!keeps_store() || !store_.is_running()) return std::unexpected(options_.name + " holds no stored files");
  return store_.admit({.caller = caller_of(peer), .is_mapper = true});
}

Agent::Served Agent::serve_replica(const Identity& peer, const std::string& argument) {
  const auto greeting = codec::decode<ReplicaGreeting>(argument);
  if (!greeting || !is_agent_name(greeting->name) || !caller_of(peer).guests.empty()) {
    log_("auth", "refused a replica with the key " + key_text(peer.key));
    return std::unexpected("only a member with the roles run and work can keep the shared store");
  }
  if (!keeps_store() || greeting->is_local != options_.is_local) return std::unexpected(std::string(of_another_store));
  return admit_to_store({.replica = options_.is_local ? greeting->name : key_text(peer.key)});
}

}  // namespace m31::agent
