// Agent: a Worker on its transports, the services that tunnels lead to (services.cc, flow_services.cc), its part as a
// member (agent_membership.cc), and its part in the shared store (store_service.cc). It has one thread.
#pragma once

#include <list>

#include "agent/access.h"
#include "agent/client_depots.h"
#include "agent/log.h"
#include "agent/replica_process.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/base/io/local_sockets.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/cluster/constellation/neighbours.h"
#include "runtime/cluster/constellation/worker.h"
#include "runtime/cluster/offload/turn_process.h"
#include "runtime/execution/mappers/map_request.h"
#include "runtime/sessions/remote/login_process.h"
#include "runtime/shared_store/client/routes.h"

namespace m31::agent {

struct AgentOptions {
  std::string name;
  unsigned cores = 1;
  std::size_t memory_bytes_max = 0;  // of the turns of one shell together; of a session
  std::uint32_t forget_after_s = runtime::usual_forget_after_s;
  std::vector<std::string> labels;
  std::optional<runtime::LocalListener> local;  // nothing: it serves standard input and output, until they end
  std::optional<runtime::Address> listen;
  bool listens_by_default = false;  // then it takes any port if that one is in use, and an invitation opens it to all
  std::string advertise;            // HOST[:PORT] for other members, where that is not what it listens at
  runtime::Fd member_lock;          // open in the one agent that stands for this machine among members
  std::optional<runtime::Key> standing_invitation;
  bool is_local = false;       // It was started by --local.
  std::string data_directory;  // of its replica of the shared store
  std::uint64_t disk_bytes_max = UINT64_MAX;
  bool is_dedicated = false, opens_exchange_port = true;
  std::uint64_t scratch_bytes_max = 0;  // See depot::Means.
};

// This state file changes whenever the machine becomes a member of another constellation.
inline constexpr std::string_view constellation_file = "constellation";
inline std::expected<void, std::string> note_other_constellation() {
  return runtime::write_state_file(constellation_file, std::to_string(runtime::random_word()));
}

struct InviteRequest {
  runtime::Roles roles = 0;
  std::uint32_t seconds = 0;
  std::string advertise;
  auto fields() { return std::tie(roles, seconds, advertise); }
};

class Agent {
 public:
  explicit Agent(AgentOptions options);
  ~Agent();
  std::expected<void, std::string> run();  // until SIGINT or SIGTERM. An error: it could not begin

 private:
  using Served = runtime::Tunnels::Served;
  struct Client {
    Identity identity;
    std::weak_ptr<runtime::Tunnels> tunnels;
    runtime::Gossip::Contact* contact = nullptr;  // It is valid as long as the tunnels are.
    std::list<runtime::ChildProcess> confined_mappers;
    ClientDepots depots;
  };

  runtime::WorkerOptions worker_options();
  std::size_t slot_count() const { return std::size_t{runtime::slots_per_core} * options_.cores; }
  std::size_t bytes_per_slot() const;
  void watch_signals();
  std::expected<void, std::string> listen();
  runtime::Address public_address() const;
  void tick();
  void settle();
  bool has_work() const;
  void plan_tick();
  void keep_local_socket();
  void make_room_for_descriptors() const;

  // ---- services.cc
  std::shared_ptr<runtime::Multiplexer> accept(std::string_view peer, const runtime::Link& link,
                                               runtime::Multiplexer::Send send);
  Served serve(const Identity& peer, runtime::Service service, const std::string& argument);
  Served serve_neighbour(const runtime::Key& peer, runtime::Service service, const std::string& argument);
  Served relay(const Identity& peer, const std::string& to);
  Served accept_relayed(const runtime::Key& relay, const std::string& from);
  Served log_in(const Identity& peer, runtime::Service service, const std::string& argument,
                const runtime::MapRequest& map = {}, std::span<const runtime::Fd> inlets = {});
  Served forward(const runtime::Forwarded& request);
  Served serve_questions(const Identity& peer, const std::string& argument);
  runtime::LoginOptions login_options() const { return {options_.name, options_.memory_bytes_max, is_member()}; }

  // ---- flow_services.cc
  Served serve_flow(Client& client, runtime::Service service, const std::string& argument);
  Served start_mapper(Client& client, const runtime::MapRequest& request, std::span<const runtime::Fd> inlets);
  bool needs_exchange_port() const;
  Served start_depot(Client& client, const std::string& argument);
  Served admit_to_depot(const runtime::Key& peer, const std::string& token);
  void reap_flows();

  // ---- agent_membership.cc
  bool is_member() const { return options_.member_lock.is_open() && members_.self(); }
  runtime::NeighbourOptions neighbour_options();
  runtime::Announcement announcement_for(const Identity& peer) const;
  void follow_members();
  std::expected<void, std::string> describe_self();
  std::expected<void, std::string> found_constellation();
  void correct_address();
  Served invite(const InviteRequest& request);
  Served join(const Identity& peer, const std::string& line);

  // ---- store_service.cc
  bool keeps_store() const;
  void tend_store();
  runtime::replication::Caller caller_of(const Identity& peer) const;
  Served serve_store(const Identity& peer, const std::string& argument);
  Served serve_replica(const Identity& peer, const std::string& argument);
  unsigned call_rights(const Identity& peer) const;
  std::expected<runtime::Fd, std::string> lend_blocks(const Identity& peer);
  Served admit_to_store(const runtime::replication::Visitor& visitor);
  Served pass_on_store(const std::string& argument);

  AgentOptions options_;
  AgentLog log_;
  runtime::Key own_key_{};
  runtime::Address listens_at_;
  std::string member_address_;
  runtime::MemberFile members_;
  runtime::SharedList logged_members_;
  Access access_{members_, own_key_};
  runtime::EventLoop loop_;
  runtime::Network network_;
  std::list<Client> clients_;
  runtime::Worker worker_;
  runtime::Neighbours neighbours_{loop_, outgoing_, members_, neighbour_options()};
  runtime::Network outgoing_{loop_, neighbours_.events()};
  runtime::LoginProcesses logins_;
  ReplicaProcess store_{loop_, std::ref(log_)};
  std::unique_ptr<runtime::replication::Routes> store_routes_;
  std::size_t passed_on_ = 0;
  std::string constellation_;  // the contents of the state file of that name
  runtime::FileVersion constellation_version_;
  runtime::Fd signals_;
  bool is_stopping_ = false;
  const std::uint64_t instance_ = runtime::random_word() | 1;
  runtime::EventLoop::TimerId timer_;
  std::uint64_t tick_at_ns_ = 0, busy_until_ns_ = 0, address_check_ns_ = 0, session_check_ns_ = 0;
};

}  // namespace m31::agent
