// Worker: the end of the protocol that has cores, and no say. It keeps a Link and an Executor for each coordinator, and
// shares its slots among those that use them. Pure, but for its Transport and Executors.
//
// A coordinator is forgotten, with its turns and code, when it says bye, breaks the protocol or is silent too long.
// One of another build is accepted if it has the same wire version, but it gets no slots and may only use tunnels.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <random>

#include "runtime/base/machine/facts.h"
#include "runtime/cluster/constellation/endpoint.h"
#include "runtime/cluster/constellation/membership.h"
#include "runtime/cluster/offload/executor.h"

namespace m31::runtime {

inline constexpr unsigned slots_per_core = 2;  // one turn runs while the next is on its way
inline constexpr std::uint32_t usual_forget_after_s = 30;

struct WorkerOptions : EndpointOptions {
  unsigned cores = 1;
  std::size_t held_bytes_max = SIZE_MAX;  // of all messages and code
  std::function<std::unique_ptr<Executor>(std::string_view peer, Executor::Done)> make_executor;
  // Of a peer, as the transport names it. Nothing: it is refused.
  std::function<std::optional<Roles>(std::string_view peer)> roles_of = [](std::string_view) { return run_role; };
  // It is called when the link has got its first hello. The link outlives the multiplexer.
  std::function<std::shared_ptr<Multiplexer>(std::string_view peer, const Link&, Multiplexer::Send)> make_multiplexer;
  std::uint32_t forget_after_s = usual_forget_after_s;  // How long a coordinator may be silent.
  std::function<MachineFacts()> read_facts;             // Without it, the worker sends no reports.
  std::optional<TurnTerms> terms;
};

class Worker final : public Transport::Events {
 public:
  Worker(Transport& transport, WorkerOptions options)
      : transport_(transport), options_(std::move(options)), random_(options_.seed) {}

  void tick();
  void say_bye();
  void check_roles();  // forgets who has lost one
  void set_draining(bool is) { is_draining_ = is; }
  bool is_connected(const Multiplexer& client) const;
  std::size_t held_bytes() const;

  void opened(ConnectionId id, std::string_view peer) override;
  void came(ConnectionId id, std::string_view frame) override;
  void closed(ConnectionId id, std::string_view why) override;

 private:
  struct Client {  // a coordinator
    std::string key;
    std::uint64_t incarnation;
    Link link;
    std::unique_ptr<Executor> executor;
    ConnectionId connection = 0;
    std::shared_ptr<Multiplexer> multiplexer;
    Roles roles = 0;
    std::optional<unsigned> offered;
    std::uint64_t active_until_ns = 0;
    std::size_t held_bytes() const {
      return link.held_bytes() + executor->held_bytes() + (multiplexer ? multiplexer->held_bytes() : 0);
    }
    std::string text() const;
  };
  struct Connection {
    std::string key;
    std::uint64_t opened_ns = 0;
    Client* client = nullptr;  // after its hello
  };

  std::expected<Client*, std::string> greet(ConnectionId id, std::string_view hello);
  std::expected<void, LinkEnd> receive(Client& client, std::string_view frame);
  Multiplexer::Send sender_to(Client& client);
  void answer(Client& client, const AskReport& question);
  void report(Client& client);
  void share_slots();
  void flush(Client& client);
  void refuse(ConnectionId id, const std::string& why);
  void close(ConnectionId id);
  void forget(Client& client, const std::string& why);

  Transport& transport_;
  const WorkerOptions options_;
  std::mt19937_64 random_;
  PauseDetector pauses_;
  bool is_draining_ = false;
  std::list<Client> clients_;
  std::map<ConnectionId, Connection> connections_;
};

}  // namespace m31::runtime
