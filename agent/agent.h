// Agent: a Worker on its transports, the services that tunnels lead to (services.cc), and its part as a member
// (agent_membership.cc). One thread, and that of `peers_`.
#pragma once

#include <list>

#include "agent/access.h"
#include "agent/log.h"
#include "runtime/concurrency/random.h"
#include "runtime/constellation/constellation.h"
#include "runtime/constellation/worker.h"
#include "runtime/offload/turn_process.h"
#include "runtime/remote/login_process.h"
#include "runtime/wire/local_sockets.h"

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
};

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
    bool is_member = false, is_member_agent = false;
    std::list<runtime::TurnProcess> confined_mappers;
  };

  runtime::WorkerOptions worker_options();
  std::size_t slot_count() const { return std::size_t{runtime::slots_per_core} * options_.cores; }
  std::size_t bytes_per_slot() const;
  void watch_signals();
  std::expected<void, std::string> listen();
  runtime::Address public_address() const;
  void tick();
  void keep_local_socket();

  // ---- services.cc
  std::shared_ptr<runtime::Multiplexer> accept(std::string_view peer, const runtime::Link& link,
                                               runtime::Multiplexer::Send send);
  Served serve(const Identity& peer, runtime::Service service, const std::string& argument);
  Served relay(const Identity& peer, const std::string& to);
  Served accept_relayed(const runtime::Key& relay, const std::string& from);  // any thread
  Served log_in(const Identity& peer, runtime::Service service, const std::string& argument);
  Served start_mapper(Client& client);
  void reap_mappers();

  // ---- agent_membership.cc
  bool is_member() const { return options_.member_lock.is_open() && members_.self(); }
  void announce(Client& to);
  bool on_announcement(Client& from, std::string_view bytes);
  void follow_members();
  std::expected<void, std::string> describe_self();
  void correct_address();
  Served invite(const InviteRequest& request);
  Served join(const Identity& peer, const std::string& line);

  AgentOptions options_;
  AgentLog log_;
  runtime::Key own_key_{};
  runtime::Address listens_at_;
  std::string member_address_;
  runtime::MemberFile members_;
  runtime::Membership logged_members_;
  Access access_{members_, own_key_};
  runtime::EventLoop loop_;
  runtime::Network network_;
  std::list<Client> clients_;
  runtime::Worker worker_;
  std::unique_ptr<runtime::Constellation> peers_;  // the members that it dials
  runtime::LoginProcesses logins_;
  runtime::Fd signals_;
  bool is_stopping_ = false;
  const std::uint64_t instance_ = runtime::random_word() | 1;
  std::uint64_t ticks_ = 0;
};

}  // namespace m31::agent
