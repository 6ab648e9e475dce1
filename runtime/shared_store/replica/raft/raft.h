// Raft: one node of etcd's Raft library (shim.go). It has no thread, clock or disk of its own. Inputs go in, and
// `take_ready` says what has to be written and sent. One thread at a time may use it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "runtime/shared_store/protocol/protocol.h"

namespace m31::runtime::replication {

inline constexpr std::size_t seats_max = 32;

struct HardState {
  std::uint64_t term = 0, vote = 0, commit = 0;
  auto fields() { return std::tie(term, vote, commit); }
};

// The end of a log. Of two logs, the one with the greater position is more up to date.
struct LogPosition {
  std::uint64_t term = 0, index = 0;
  auto operator<=>(const LogPosition&) const = default;
  auto fields() { return std::tie(term, index); }
};

struct LogEntry {
  std::uint64_t index = 0, term = 0;
  bool is_change = false;  // of the configuration
  std::string data;
};

struct SeatChange {
  bool removes = false;  // Otherwise the seat is added, or replaces the one with its id.
  Seat seat;
  bool operator==(const SeatChange&) const = default;

  std::string data() const;
  static std::optional<SeatChange> parse(std::string_view data);
};

// How far a state has been applied. This is row `a` of the store.
struct Applied {
  Generation generation;
  std::uint64_t index = 0, term = 0, digest = 0, clock_ns = 0;
  std::vector<Seat> seats;
  std::uint32_t level = 1;  // the highest of all entries
  auto fields() { return std::tie(generation, index, term, digest, clock_ns, seats, level); }
};

class Raft {
 public:
  class Storage {
   public:
    virtual const Applied& applied() const = 0;
    virtual std::pair<std::uint64_t, std::uint64_t> bounds()
        const = 0;                                           // The log is after the first, up to the second.
    virtual std::uint64_t term_at(std::uint64_t index) = 0;  // 0: it cannot be read
    virtual std::optional<LogEntry> entry_at(std::uint64_t index) = 0;

   protected:
    ~Storage() = default;
  };

  struct Message {
    ReplicaId to = 0;
    bool is_append = false;
    std::string bytes;
  };
  struct Ready {
    std::vector<Message> messages;
    std::vector<ReplicaId> need_snapshots;
    std::vector<LogEntry> entries;  // They replace the log from the first one's index on.
    HardState hard;
    std::vector<std::pair<std::string, std::uint64_t>> readable;  // contexts, and the indexes to wait for
    std::uint64_t committed = 0;                                  // 0: no more than before
    bool must_sync = false, sends_early = false, installs_snapshot = false;
  };
  struct Follower {
    ReplicaId id = 0;
    std::uint64_t match = 0;
    bool is_streaming = false;
  };

  Raft(Storage& storage, ReplicaId id, std::uint64_t seed, const HardState& hard);
  ~Raft();
  Raft(const Raft&) = delete;

  void tick();
  bool step(std::string_view message);  // It returns false for a malformed one.
  bool propose(std::string_view data);
  bool propose(const SeatChange& change);
  void read_index(std::string_view context);
  void transfer_to(ReplicaId successor);
  void campaign();
  // While the floor is not zero, the node does not campaign, and ignores the candidates whose logs end before it.
  void set_floor(LogPosition floor);
  void report_unreachable(ReplicaId follower);
  void report_snapshot(ReplicaId follower, bool has_arrived);
  void offer_snapshot(ReplicaId from, std::uint64_t term, const Applied& snapshot);

  // After a Ready, `advance` must come before the next one. Other inputs may come in between.
  std::optional<Ready> take_ready();
  void advance();

  std::vector<Follower> followers();  // A leader is among them itself.
  ReplicaId leader() const { return leader_; }
  std::uint64_t term() const { return term_; }
  // If the library has panicked, this says why, and all inputs are ignored.
  const std::string& failure() const { return failure_; }

  // A leader hands over before it loses its vote, but one that is elected with that change in its log cannot. The
  // library would let it lead on without taking proposals, so all inputs are ignored then too, and it has to be opened
  // again.
  bool is_unseated() const { return is_unseated_; }

  struct Callbacks;

 private:
  bool input(int kind, std::uint64_t a = 0, std::uint64_t b = 0, std::string_view bytes = {});

  Storage& storage_;
  std::uintptr_t node_ = 0;
  ReplicaId leader_ = 0;
  std::uint64_t term_ = 0;
  std::string failure_;
  std::optional<LogEntry> lent_;
  Ready ready_;
  bool has_ready_ = false, may_have_ready_ = true, is_unseated_ = false;
  std::vector<Follower> followers_;
};

}  // namespace m31::runtime::replication
