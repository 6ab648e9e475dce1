// The services for flows (services.cc): the processes of mappers, and the depots of exchanges.
#include <ranges>

#include "agent/agent.h"
#include "kernel/data/codec.h"
#include "runtime/execution/mappers/agent/split_server.h"

namespace m31::agent {

using namespace runtime;

// Each persisted table has a depot for as long as it lives.
constexpr std::size_t depots_max = 32, inlets_max = 1 + vm::distant_tables_max;
constexpr std::uint64_t peer_patience_ns = std::chrono::nanoseconds(depot::longest_silence_of_peer).count();

Agent::Served Agent::serve_flow(Client& client, Service service, const std::string& argument) {
  if (!(access_.roles_of(client.identity).value_or(0) & run_role))
    return std::unexpected("the key of this machine does not have the run role");
  reap_flows();
  if (service == Service::depot) return start_depot(client, argument);
  const std::optional<MapRequest> request = codec::decode<MapRequest>(argument);
  if (!request || request->flows.size() > inlets_max) return std::unexpected("the request is malformed");
  std::vector<Fd> inlets;
  for (const std::string& flow : request->flows)
    if (!inlets.emplace_back(client.depots.make_inlet(flow)).is_open())
      return std::unexpected("the agent has too many open files");
  return start_mapper(client, *request, inlets);
}

Agent::Served Agent::start_mapper(Client& client, const MapRequest& request, std::span<const Fd> inlets) {
  const bool may_log_in = access_.roles_of(client.identity).value_or(0) & login_role;
  if (request.reads_stored_files ? request.runs_programs : may_log_in)
    return log_in(client.identity, Service::map, {}, request, inlets);
  if (client.confined_mappers.size() >= slot_count())
    return std::unexpected("the agent has no free slot for another mapper");
  std::expected<Fd, std::string> lender;
  if (request.reads_stored_files) lender = lend_blocks(client.identity);
  if (!lender) return std::unexpected(lender.error());
  HelperCommand command = turn_command("/proc/self/exe", bytes_per_slot(), true, confined_mapper_flag);
  command.process.arguments.emplace_back(request.reads_stored_files ? "1" : "0");
  command.process.descriptors[lender_fd] = lender->get();
  depot::pass_inlets(inlets, command.process.descriptors);
  auto socket = client.confined_mappers.emplace_back().start(std::move(command));
  if (!socket) return std::unexpected("cannot start a process: " + system_message(socket.error()));
  return std::move(*socket);
}

// Two members without a port have no link between them.
bool Agent::needs_exchange_port() const {
  const auto lacks_port = [](const Member& member) {
    return member.works() && !member.is_untrusted() && member.address.empty();
  };
  return options_.opens_exchange_port && is_member() && lacks_port(*members_.self()) &&
         std::ranges::count_if(members_.list().all() | std::views::values, lacks_port) > 1;
}

// A launched agent opens a port, since whoever has launched it could do that anyway. A port dials the addresses that
// the shell names, so a member opens none for a shell that only has the role `run`.
Agent::Served Agent::start_depot(Client& client, const std::string& argument) {
  std::optional<depot::Opening> opening = codec::decode<depot::Opening>(argument);
  if (!opening) return std::unexpected("the request is malformed");
  if (client.depots.count() >= depots_max) return std::unexpected("this shell has too many exchanges on the agent");
  std::uint64_t rights = (access_.roles_of(client.identity).value_or(0) & login_role ? depot::may_log_in : 0) |
                         (caller_of(client.identity).guests.empty() ? depot::may_use_store : 0);
  if (rights != 0 && needs_exchange_port()) rights |= depot::may_open_port;
  const depot::Means means{options_.cores, options_.memory_bytes_max, options_.scratch_bytes_max,
                           is_member() ? key_text(own_key_) : std::string(options_.local ? "" : depot::by_port),
                           rights};
  const auto dial = [this](const std::string& key, const std::string& token) {
    const Member* const member = is_member() ? members_.peer(parse_key(key).value_or(Key{})) : nullptr;
    return member && !member->is_untrusted() ? neighbours_.open(member->key, Service::parcels, token, peer_patience_ns)
                                             : Fd();
  };
  auto socket = client.depots.start(loop_, std::move(*opening), means, dial);
  if (!socket) return std::unexpected("cannot start a process: " + system_message(socket.error()));
  return std::move(*socket);
}

// With a wrong token, the tunnel is closed at once.
Agent::Served Agent::admit_to_depot(const Key& peer, const std::string& token) {
  SocketPair sockets = make_socket_pair();
  if (!sockets.ours.is_open()) return std::unexpected("the agent has too many open files");
  if (const Member* const member = members_.peer(peer); member && !member->is_untrusted())
    for (const Client& client : clients_) client.depots.admit(token, sockets.ours);
  return std::move(sockets.theirs);
}

void Agent::reap_flows() {
  for (Client& client : clients_) {
    client.confined_mappers.remove_if(
        [&](ChildProcess& process) { return client.tunnels.expired() || process.has_ended(); });
    client.depots.reap();
  }
}

}  // namespace m31::agent
