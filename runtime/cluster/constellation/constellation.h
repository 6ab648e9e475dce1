// Constellation: the agents that a process is connected to, as its processors see them: a Coordinator on real
// transports, with a thread of its own so that no driver delays a heartbeat.
//
// Thread: any. One mutex guards it all, so a processor sends an order itself, without waking that thread. Callbacks run
// with the mutex held, and only post to a mailbox.
#pragma once

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "runtime/cluster/constellation/directory.h"
#include "runtime/cluster/offload/slot_queue.h"

namespace m31::runtime {

struct AgentInfo {
  WorkerStatus status;
  WorkerLoad load;
  std::uint64_t turns_run = 0;
  std::vector<std::string> labels;
  std::optional<Key> member;
  std::shared_ptr<const Membership> told;
  bool is_this_machine = false, is_draining = false;  // of a member
  bool is_requested = false;
  AgentFigures figures;

  std::string state_text() const {
    return is_draining && status.state == WorkerStatus::State::ready ? "draining" : status.text();
  }
};

class Constellation {
 public:
  explicit Constellation(const DirectoryOptions& options);
  ~Constellation();
  void add(std::span<const Address> addresses);  // It returns when they are being dialled.

  // Waits until each agent was tried once, but at most 10 s after the first has answered, and only for `patience` for
  // members that were not named. Unless one `is_needed`, the 10 s begin now. Returns a sentence for each that is not
  // ready.
  std::vector<std::string> await_agents(std::chrono::milliseconds patience = std::chrono::seconds(1),
                                        bool is_needed = true);
  void await_each(const std::function<bool(const AgentInfo&)>& holds, std::chrono::milliseconds at_most);
  bool has_agents();
  std::vector<AgentInfo> agents();
  std::size_t working_agents();
  std::string name_of(WorkerId worker);
  // As they were a moment ago; without the mutex.
  std::size_t slots() const { return slots_.load(std::memory_order_relaxed); }
  bool has_free_slot() const { return has_free_slot_.load(std::memory_order_relaxed); }
  bool has_untrusted_agents() const { return has_untrusted_agents_.load(std::memory_order_relaxed); }

  // `node` is a name or a label; empty: the first that was named.
  // An agent that was launched on a machine of `m31d --join-file` leads to the sessions of the other members there.
  // This blocks to learn their names, which `open` and `ask` then accept too.
  void learn_members_behind(const std::string& agent);
  std::vector<std::string> members_behind();
  TunnelEnd open(std::string_view node, Service service, std::string_view argument);
  std::expected<std::string, std::string> ask(std::string_view node, Service service,
                                              std::string_view argument);  // waits
  // Returns the nodes that may serve a call on this name or label, which are at least one.
  struct Candidate {
    std::string name;
    unsigned cores = 1;
  };
  std::expected<std::vector<Candidate>, std::string> candidates(std::string_view node);
  // Measures the bandwidth to a node. `done` gets its name when the echo has come, or the node is not ready any more.
  using Probed = std::function<void(const std::string& name)>;
  std::expected<void, std::string> probe(std::string_view node, Probed done);
  // Returns the agents that take any turn now, and could therefore run the mappers of a flow.
  struct Working {
    WorkerId worker = 0;
    std::string name;
    unsigned cores = 0;
    bool gives_login = false, is_on_this_machine = false;
    std::vector<std::string> labels;
    // The place is a name or a label.
    bool is_at(const std::string& place) const { return place == name || std::ranges::count(labels, place) > 0; }
  };
  std::vector<Working> working(const std::shared_ptr<Slice>& slice);  // The slice may be null.
  TunnelEnd open(WorkerId worker, Service service, std::string_view argument = {});
  void log(std::string_view category, const std::string& line) const { log_(category, line); }

  // As the Dispatcher's.
  // Returns the code that a process which has `sent` lacks for these functions.
  std::string code_for(SessionId session, std::span<const std::string> identities, shipping::SentPieces& sent);
  void add_cell(SessionId session, shipping::PackedCell cell);
  void forget(SessionId session);
  std::optional<Reservation> reserve(SessionId session, const TurnCost& cost, std::span<const WorkerId> among);
  void start(TurnOrder order, Dispatcher::Done done);
  std::optional<TurnId> hold(SessionId session, WorkerId worker, Dispatcher::Done lost);
  void recall(TurnId id);
  void withdraw(TurnId id);
  void refuse(WorkerId worker);

  NodeChoice choose(const Steering& steering);
  bool is_untrusted(WorkerId worker);
  bool is_on_this_machine(WorkerId worker);
  std::vector<std::string> names_in(Slice& slice);
  // These two are as the SlotQueue's.
  void reserve_later(const Steering& steering, SlotRequest request);
  void release_requests(SessionId session);

  // For --trace=nodes: turns that were to go to an agent.
  struct {
    std::atomic<std::uint64_t> ran{0}, held_stream{0}, stayed{0}, lost{0};
  } turn_counts;
  void log_counts();

 private:
  class Update;  // holds the mutex, and ends with `settle`

  std::expected<WorkerId, std::string> find(std::string_view node);
  NodeViews node_views();
  bool shares_machine(WorkerId worker) const;
  std::optional<NodeChoice> choose_quickly(const Steering& steering) const;
  void note_special_agents();
  bool is_any(WorkerStatus::State state, bool counts_members) const;
  std::vector<std::string> awaited(bool only_jobs) const;
  bool await_named(std::unique_lock<std::mutex>& lock, bool is_needed);
  void tick();
  void settle();

  const Log log_;
  std::mutex mutex_;
  std::condition_variable changed_;
  EventLoop loop_;
  Network network_;
  Coordinator coordinator_;
  Directory directory_;
  bool is_stopping_ = false;
  SlotQueue waiting_;
  std::vector<std::pair<WorkerId, Probed>> probes_;
  std::atomic<std::size_t> slots_{0};
  std::atomic<bool> has_free_slot_{false}, has_untrusted_agents_{false}, has_dedicated_agents_{false};
  std::thread thread_;
  std::string gateway_;
  std::vector<std::string> behind_gateway_;
};

}  // namespace m31::runtime
