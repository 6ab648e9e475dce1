// A simulated constellation. It runs the real Replica, with the real Raft library and real LMDB files in memory, on one
// thread and one clock. The network and the disks are late, and machines can be killed, paused and cut off. Everything
// follows from the seed.
#pragma once

#include <deque>
#include <map>
#include <random>
#include <set>

#include "runtime/shared_store/client/client.h"
#include "runtime/shared_store/replica/replica.h"

namespace m31::tests {

using namespace runtime::replication;

class World;

class Machine final : public Host {
 public:
  Machine(World& world, std::string name);

  void start();
  void kill();  // Jobs that have not run are lost.
  // It is killed and gets a new boot. A write to the log that was waiting is torn, and the watermark may fall behind.
  void lose_power();
  void wipe();
  std::string log_path() const { return directory + "/replica/log/1"; }
  std::string watermark_path() const { return directory + "/replica/watermark"; }
  bool is_up() const { return replica != nullptr; }
  // The task runs unless the machine is killed before. While it is paused, the task waits.
  void after(std::uint64_t delay_ns, runtime::Task task);

  const std::string name, directory;
  std::unique_ptr<Replica> replica;
  Tuning tuning;
  std::uint64_t disk_bytes_max = UINT64_MAX;
  std::vector<std::string> labels;
  std::uint64_t paused_until_ns = 0, slow_until_ns = 0;
  std::uint64_t commit_ns = 0;  // The end of a job on the state is reported so much later than its verdicts.
  std::int64_t clock_offset_ns = 0;
  bool is_gone = false;
  bool may_stop = false;  // Its disk was damaged on purpose.
  unsigned boots = 1;

 private:
  std::uint64_t now_ns() override;
  std::uint64_t wall_ns() override;
  std::uint64_t random() override;
  DiskSpace disk_space(const std::string&) override;
  void log(const std::string& line) override;
  bool send(const MemberId& to, Lane lane, std::string frame) override;
  void respond(ConnectionNumber to, std::string frame) override;
  void run(Thread thread, runtime::Task job) override;
  void post(runtime::Task task) override { posted_.push_back(std::move(task)); }
  void drain() override;
  void run_next(Thread thread);
  void tick();
  void tear_next_write();

  World& world_;
  std::uint64_t life_ = 0;
  std::string watermark_before_, watermark_after_;  // the last write to the log
  std::map<Thread, std::deque<runtime::Task>> jobs_;
  std::map<Thread, std::uint64_t> busy_until_ns_;
  std::vector<runtime::Task> posted_;
  std::map<std::pair<MemberId, Lane>, std::uint64_t> last_arrival_ns_;
};

// The real Client on the simulated network.
class User {
 public:
  explicit User(World& world, Caller caller = {}) : world_(world), caller_(std::move(caller)) {}

  using Answered = std::function<void(store::Result<std::string>)>;
  void ask(Question question, Answered answered);
  store::Result<std::string> await(Question question);  // It runs the world until the answer has come.
  void came(std::string_view frame);
  GenerationId generation() const { return client_.generation(); }
  void stay_with(Machine& machine) {
    only = &machine;
    at_ = nullptr;
  }
  Machine* only = nullptr;  // If it is set, the user talks to no other machine.

 private:
  void step();

  World& world_;
  const Caller caller_;
  Client client_;
  Answered answered_;
  Machine* at_ = nullptr;
  ConnectionNumber connection_ = 0;
  std::uint64_t steps_ = 0;
};

class World {
 public:
  World(std::uint64_t seed, std::size_t machine_count, const Tuning& tuning);
  ~World();

  std::uint64_t now_ns() const { return now_ns_; }
  std::uint64_t below(std::uint64_t end) { return random() % end; }
  bool one_in(std::uint64_t count) { return below(count) == 0; }
  std::uint64_t network_delay_ns();
  void at(std::uint64_t time_ns, runtime::Task task) { events_.emplace(time_ns, std::move(task)); }
  void run_for(std::uint64_t time_ns);
  // Returns whether the condition came to hold in time.
  bool run_until(const std::function<bool()>& holds, std::uint64_t patience_ns = 30 * second_ns);

  void create_store();
  Machine& named(std::string_view name);
  Machine* leader();  // the one with the highest term, or null
  // Returns whether every replica in the leader's configuration works, has no doubt about its log, and has applied as
  // much as the leader.
  bool is_calm();

  void note(const std::string& line);
  void violate(const std::string& what);

  std::mt19937_64 random;
  const std::string directory;
  std::deque<Machine> machines;
  std::set<std::pair<std::string, std::string>> cuts;                    // from, to
  std::function<bool(const Machine& from)> is_cut;                       // If it is set, it decides in addition.
  std::function<bool(const Machine& to, std::string_view frame)> loses;  // So does this.
  std::uint64_t loses_one_in = 0;                                        // of all frames; 0: none
  std::uint64_t disks_lost = 0;                                          // by a wipe, or because a member has left
  bool may_replicas_stop = false;
  std::function<void(const Machine& from, const Machine& to, std::string_view frame)> overhear;
  std::map<ConnectionNumber, User*> users;
  ConnectionNumber last_connection = 0;

  std::string violation;  // the first one
  std::string trace;
  std::map<std::pair<GenerationId, std::uint64_t>, std::uint64_t> digests;  // by index

 private:
  std::uint64_t now_ns_ = second_ns;
  std::multimap<std::uint64_t, runtime::Task> events_;
};

}  // namespace m31::tests
