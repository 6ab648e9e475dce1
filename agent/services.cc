// What a tunnel to an agent leads to, and who may open it.
//
//   service      for              argument              gives
//   invite       this user        InviteRequest         the invitation
//   join         an invitation    Member::line          Membership::text
//   log          members          -                     the last lines
//   relay        members          the key of a member   a connection to its agent
//   relayed      members          the key of who asked  a connection to this agent
//   call         logins           CallStore             a process for `on:`
//   attach       logins           SessionRequest        the session's socket
//   sessions     logins           - or only_jobs        ListedSession of each
//                run and work     only_shared           the same for the sessions of the shared store
//   end_session  logins           its name              -
//   session_log  logins           LogRequest            a part of that log
//   keep_session logins           SessionTicket         the number of this machine, which may now adopt the session
//   kept_sessions members         -                     KeptSession of each session of the shared store
//   top          logins           its name              the socket on which the session answers `m31sh top`
//   map          runs             -                     a process for the splits of a flow; confined without a login
//                                 for_held_texts        a confined one that reads this member's stored blocks
//   depot        runs             depot::Opening        a process that keeps and reduces the records of an exchange
//   parcels      members          that exchange's token a connection to that process
//   store        any role         see protocol.h        a connection to m31-store, which checks the caller's rights
//   replica      run and work     ReplicaGreeting       a connection to m31-store for another replica
//   questions    any role         services::Destination a connection to a session's services, which check the caller
//   forward      its own shell    Forwarded             what another member gives for a request about sessions
//
// The services for logins and for flows are refused to a client of another build.
#include "agent/agent.h"
#include "agent/standing_invitation.h"
#include "kernel/data/codec.h"
#include "runtime/cluster/launchers/build_id.h"
#include "runtime/execution/services/sockets.h"
#include "runtime/execution/top/sockets.h"
#include "runtime/sessions/remote/session_folder.h"

namespace m31::agent {

using namespace runtime;

namespace {

bool needs_same_build(Service service) {
  switch (service) {
    case Service::invite:
    case Service::join:
    case Service::log:
    case Service::relay:
    case Service::relayed:
    case Service::store:
    case Service::replica:
    case Service::questions:
      return false;
    case Service::call:
    case Service::attach:
    case Service::sessions:
    case Service::end_session:
    case Service::session_log:
    case Service::keep_session:
    case Service::kept_sessions:
    case Service::top:
    case Service::map:
    case Service::depot:
    case Service::parcels:
    case Service::forward:
      break;
  }
  return true;
}

}  // namespace

std::shared_ptr<Multiplexer> Agent::accept(std::string_view peer, const Link& link, Multiplexer::Send send) {
  Client& client = clients_.emplace_back(Identity(peer, own_key_));
  const auto serve_client = [this, &client, &link](Service service, const std::string& argument) -> Served {
    if (!link.other_build().empty() && needs_same_build(service))
      return std::unexpected("logins and flows need the same build, but " +
                             build_mismatch(options_.name, build_id(), link.peer_name(), link.other_build()));
    return service == Service::map || service == Service::depot ? serve_flow(client, service, argument)
                                                                : serve(client.identity, service, argument);
  };
  Tunnels::Handlers handlers{serve_client, [this, &client](std::string_view notice) {
                               return neighbours_.gossip().hear(*client.contact, notice);
                             }};
  const auto tunnels = std::make_shared<Tunnels>(loop_, false, std::move(send), std::move(handlers));
  client.tunnels = tunnels;
  client.contact = &neighbours_.gossip().add({client.identity.key, Announcer::for_listener(link.other_build().empty()),
                                              [this, &client] { return announcement_for(client.identity); },
                                              client.identity.relay.has_value(), tunnels});
  neighbours_.gossip().announce(*client.contact);
  return tunnels;
}

Agent::Served Agent::serve(const Identity& peer, Service service, const std::string& argument) {
  const Member* const member = is_member() ? members_.peer(peer.key) : nullptr;
  const bool is_peer = member && !member->is_untrusted();
  switch (service) {
    case Service::invite:
      if (const auto request = codec::decode<InviteRequest>(argument); request && access_.is_owner(peer))
        return invite(*request);
      break;
    case Service::join:
      return join(peer, argument);
    case Service::log:
      if (is_peer || access_.is_owner(peer)) return log_.last_lines();
      break;
    case Service::kept_sessions:
      if ((access_.roles_of(peer).value_or(0) & login_role) || (is_peer && !(~member->roles & (run_role | work_role))))
        return codec::encode(kept_sessions());
      break;
    case Service::relay:
      if (is_peer && !peer.relay) return relay(peer, argument);
      break;
    case Service::relayed:
      if (is_peer && !peer.relay) return accept_relayed(peer.key, argument);
      break;
    case Service::sessions:
      if (argument == only_shared && caller_of(peer).guests.empty()) return codec::encode(list_sessions(argument));
      [[fallthrough]];
    case Service::call:
    case Service::attach:
    case Service::end_session:
    case Service::session_log:
    case Service::keep_session:
    case Service::top:
      return log_in(peer, service, argument);
    case Service::store:
      return serve_store(peer, argument);
    case Service::replica:
      return serve_replica(peer, argument);
    case Service::questions:
      if (access_.roles_of(peer).value_or(0)) return serve_questions(peer, argument);
      break;
    case Service::forward:
      if (const auto request = codec::decode<Forwarded>(argument); request && access_.is_owner(peer) && !options_.local)
        return forward(*request);
      break;
    case Service::parcels:
      if (is_peer) return admit_to_depot(peer.key, argument);
      break;
    case Service::map:
    case Service::depot:
      break;
  }
  log_("auth", "refused a request from the key " + key_text(peer.key));
  return std::unexpected(options_.name + " does not allow this request from this key");
}

// These requests come over the links that this agent has dialled.
Agent::Served Agent::serve_neighbour(const Key& peer, Service service, const std::string& argument) {
  if (service == Service::parcels) return admit_to_depot(peer, argument);
  if (service == Service::relayed) return accept_relayed(peer, argument);
  return std::unexpected("this request needs a direct connection to the agent");
}

Agent::Served Agent::relay(const Identity& peer, const std::string& to) {
  const Member* member = members_.list().named(to);
  if (!member) return std::unexpected("it is not a member of the constellation");
  // The shell tries up to four relays in turn, and `m31d status` waits for them all.
  constexpr std::uint64_t patience_ns = 1'500'000'000;
  if (Fd socket = neighbours_.open(member->key, Service::relayed, key_text(peer.key), patience_ns); socket.is_open())
    return socket;
  return std::unexpected("its agent is not connected to " + options_.name + ": run `m31d status` on that machine");
}

Agent::Served Agent::accept_relayed(const Key& relay, const std::string& from) {
  const auto key = parse_key(from);
  SocketPair sockets = make_socket_pair();
  if (!key || !sockets.ours.is_open()) return std::unexpected("the connection cannot be relayed");
  loop_.post([this, socket = std::move(sockets.ours), peer = Identity::relayed(*key, relay)]() mutable {
    network_.fds().adopt(std::move(socket), {}, peer);
  });
  return std::move(sockets.theirs);
}

Agent::Served Agent::serve_questions(const Identity& peer, const std::string& argument) {
  const auto to = codec::decode<services::Destination>(argument);
  if (!to) return std::unexpected("the request is malformed");
  services::Visitor visitor;
  for (const Key& key : {peer.key, peer.relay.value_or(own_key_)}) {
    const Identity party(key_text(key), own_key_);
    if (access_.roles_of(party).value_or(0) & login_role) continue;
    const Member* const member = members_.peer(key);
    visitor.without_login.push_back(
        {key_text(key), member ? member->name : key_text(key), caller_of(party).guests.empty()});
  }
  if (Fd socket = services::visit(*to, visitor); socket.is_open()) return socket;
  // An agent that was launched for one shell has the rights of its machine, as for the store.
  if (store_routes_ && access_.is_owner(peer))
    if (TunnelEnd end = store_routes_->agents().open(to->agent, Service::questions, argument); end.socket.is_open())
      return std::move(end.socket);
  return std::unexpected("its process is not running at " + options_.name);
}

// Members that share a secret can derive each other's keys, so whoever is logged in at one gains no right by this. The
// agent only serves this one shell, so it may block.
Agent::Served Agent::forward(const Forwarded& request) {
  if (!StandingInvitation::was_used() || !members_.self()) return codec::encode(std::vector<std::string>());
  if (!store_routes_) store_routes_ = std::make_unique<replication::Routes>();
  Constellation& members = store_routes_->agents();
  if (request.member.empty()) {
    members.await_agents();
    std::vector<std::string> names;
    for (const AgentInfo& agent : members.agents())
      if (agent.member && !agent.is_this_machine) names.push_back(agent.status.name);
    return codec::encode(names);
  }
  if (request.service == Service::sessions || request.service == Service::keep_session) {
    const auto answer = members.ask(request.member, request.service, request.argument);
    return answer ? Served(*answer) : std::unexpected(answer.error());
  }
  if (request.service != Service::attach) return std::unexpected("this request cannot be passed on to another member");
  TunnelEnd end = members.open(request.member, request.service, request.argument);
  return end.socket.is_open() ? Served(std::move(end.socket)) : std::unexpected(closing_or(end.closing, "").text);
}

Agent::Served Agent::log_in(const Identity& peer, Service service, const std::string& argument, const MapRequest& map,
                            std::span<const Fd> inlets) {
  const std::string who = access_.is_owner(peer) ? "this user" : "the key " + key_text(peer.key);
  if (!(access_.roles_of(peer).value_or(0) & login_role)) {
    log_("auth", "refused a login by " + who);
    return std::unexpected(access_.why_no_login(peer));
  }
  if (service == Service::sessions) return codec::encode(list_sessions(argument));
  if (service == Service::keep_session) return keep_session_ticket(argument);
  if (service == Service::session_log)
    return part_of_session_log(codec::decode<LogRequest>(argument).value_or(LogRequest()));
  const LoginOptions options = login_options();
  log_("login", who + (map.is_import                ? " imports files"
                       : service == Service::call   ? " uses programs and files"
                       : service == Service::map    ? " runs the splits of a flow"
                       : service == Service::attach ? " attaches a session"
                       : service == Service::top    ? " watches a session"
                                                    : " ends a session"));
  if (service == Service::call) return logins_.start_for_calls(argument, options);
  if (map.is_import) return logins_.start_for_import(options);
  if (service == Service::map) {
    const auto lender = map.reads_stored_files ? lend_blocks(peer) : Fd();
    return lender ? logins_.start_for_splits(options, *lender, inlets) : std::unexpected(lender.error());
  }
  if (service == Service::attach) return logins_.open_session(argument, options);
  if (service == Service::top) return top::connect_to_named_session(argument);
  return end_session(argument);
}

}  // namespace m31::agent
