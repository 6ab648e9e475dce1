#include "runtime/shared_store/replica/raft/raft.h"

#include <bit>

#include "kernel/data/codec.h"
#include "runtime/shared_store/replica/raft/shim.h"

namespace m31::runtime::replication {
namespace {

static_assert(seats_max == RAFT_SEATS_MAX);
constexpr std::size_t change_head_bytes = 9;

RaftApplied for_shim(const Applied& applied) {
  RaftApplied to{.index = applied.index, .term = applied.term, .count = std::min(applied.seats.size(), seats_max)};
  for (std::size_t i = 0; i < to.count; ++i) {
    to.ids[i] = applied.seats[i].id;
    to.votes[i] = applied.seats[i].votes;
  }
  return to;
}

}  // namespace

std::string SeatChange::data() const {
  std::string bytes(1, static_cast<char>(removes ? RAFT_REMOVE : seat.votes ? RAFT_ADD_VOTER : RAFT_ADD_LEARNER));
  for (int shift = 0; shift < 64; shift += 8) bytes += static_cast<char>(seat.id >> shift);
  codec::write(seat, bytes);
  return bytes;
}

std::optional<SeatChange> SeatChange::parse(std::string_view data) {
  auto seat = data.size() > change_head_bytes ? codec::decode<Seat>(data.substr(change_head_bytes)) : std::nullopt;
  if (!seat) return std::nullopt;
  SeatChange change{data[0] == RAFT_REMOVE, std::move(*seat)};
  return change.data() == data ? std::optional(std::move(change)) : std::nullopt;
}

struct Raft::Callbacks {
  static Raft& of(std::uintptr_t host) { return *std::bit_cast<Raft*>(host); }
  static Storage& storage(std::uintptr_t host) { return of(host).storage_; }

  static RaftLogged entry(Raft& raft, std::uint64_t index) {
    raft.lent_ = raft.storage_.entry_at(index);
    if (!raft.lent_) return {};
    return {raft.lent_->term, raft.lent_->is_change, raft.lent_->data.data(), raft.lent_->data.size()};
  }

  static void event(Raft& raft, int kind, std::uint64_t a, std::uint64_t b, std::uint64_t c, std::string_view bytes) {
    Ready& ready = raft.ready_;
    switch (kind) {
      case RAFT_SEND:
        return ready.messages.push_back({a, b != 0, std::string(bytes)});
      case RAFT_SEND_SNAPSHOT:
        return ready.need_snapshots.push_back(a);
      case RAFT_APPEND:
        return ready.entries.push_back({a, b, c != 0, std::string(bytes)});
      case RAFT_FOLLOWER:
        return raft.followers_.push_back({a, b, c != 0});
      case RAFT_HARD_STATE:
        ready.hard = {a, b, c};
        return;
      case RAFT_READABLE:
        ready.readable.emplace_back(bytes, a);
        return;
      case RAFT_INSTALL:
        ready.installs_snapshot = true;
        return;
      case RAFT_PLAN:
        ready.must_sync = a != 0;
        ready.sends_early = b != 0;
        ready.committed = c;
        raft.has_ready_ = true;
        return;
      case RAFT_LEADER:
        raft.leader_ = a;
        raft.term_ = b;
        return;
      case RAFT_UNSEATED:
        raft.is_unseated_ = true;
        raft.leader_ = 0;
        return;
      default:
        raft.failure_ = bytes.empty() ? "it has failed" : bytes;
        raft.leader_ = 0;
    }
  }
};

Raft::Raft(Storage& storage, ReplicaId id, std::uint64_t seed, const HardState& hard)
    : storage_(storage), term_(hard.term) {
  node_ = m31_raft_open(std::bit_cast<std::uintptr_t>(this), id, seed, hard.term, hard.vote, hard.commit);
}

Raft::~Raft() {
  if (node_ != 0) m31_raft_close(node_);
}

bool Raft::input(int kind, std::uint64_t a, std::uint64_t b, std::string_view bytes) {
  if (!failure_.empty() || is_unseated_) return false;
  const int flags = m31_raft_input(node_, kind, a, b, const_cast<char*>(bytes.data()), bytes.size());
  may_have_ready_ = (flags & RAFT_HAS_READY) != 0;
  lent_.reset();
  return (flags & RAFT_TAKEN) != 0;
}

void Raft::tick() { input(RAFT_TICK); }
bool Raft::step(std::string_view message) {
  return input(RAFT_STEP, 0, 0, message) || !failure_.empty() || is_unseated_;
}
bool Raft::propose(std::string_view data) { return input(RAFT_PROPOSE, 0, 0, data); }
bool Raft::propose(const SeatChange& change) { return input(RAFT_CHANGE, 0, 0, change.data()); }
void Raft::read_index(std::string_view context) { input(RAFT_READ, 0, 0, context); }
void Raft::transfer_to(ReplicaId successor) { input(RAFT_TRANSFER, successor); }
void Raft::campaign() { input(RAFT_CAMPAIGN); }
void Raft::set_floor(LogPosition floor) { input(RAFT_FLOOR, floor.term, floor.index); }
void Raft::report_unreachable(ReplicaId follower) { input(RAFT_UNREACHABLE, follower); }
void Raft::report_snapshot(ReplicaId follower, bool has_arrived) { input(RAFT_SNAPSHOT_SENT, follower, has_arrived); }
void Raft::advance() { input(RAFT_ADVANCE); }

void Raft::offer_snapshot(ReplicaId from, std::uint64_t term, const Applied& snapshot) {
  const RaftApplied applied = for_shim(snapshot);
  input(RAFT_SNAPSHOT_CAME, from, term, {reinterpret_cast<const char*>(&applied), sizeof applied});
}

std::optional<Raft::Ready> Raft::take_ready() {
  if (may_have_ready_) input(RAFT_READY);
  if (!std::exchange(has_ready_, false) || !failure_.empty()) return std::nullopt;
  return std::exchange(ready_, {});
}

std::vector<Raft::Follower> Raft::followers() {
  input(RAFT_PROGRESS);
  return std::exchange(followers_, {});
}

}  // namespace m31::runtime::replication

using Callbacks = m31::runtime::replication::Raft::Callbacks;

RaftBounds m31_raft_bounds(uintptr_t host) {
  const auto [base, last] = Callbacks::storage(host).bounds();
  return {base, last};
}

void m31_raft_applied(uintptr_t host, RaftApplied* to) {
  *to = m31::runtime::replication::for_shim(Callbacks::storage(host).applied());
}

uint64_t m31_raft_term(uintptr_t host, uint64_t index) { return Callbacks::storage(host).term_at(index); }
RaftLogged m31_raft_entry(uintptr_t host, uint64_t index) { return Callbacks::entry(Callbacks::of(host), index); }

void m31_raft_event(uintptr_t host, int event, uint64_t a, uint64_t b, uint64_t c, void* bytes, size_t size) {
  Callbacks::event(Callbacks::of(host), event, a, b, c, {static_cast<const char*>(bytes), size});
}
