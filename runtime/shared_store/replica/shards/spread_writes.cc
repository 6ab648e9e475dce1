#include "runtime/shared_store/replica/shards/spread_writes.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "kernel/base/ensure.h"
#include "kernel/data/codec.h"
#include "runtime/shared_store/protocol/deletions.h"
#include "runtime/shared_store/replica/shards/query_plans.h"
#include "runtime/shared_store/shards/bases.h"

namespace m31::runtime::replication {
namespace {

// The leader has one thread for this. A larger write is proposed as it is, and the root then says what it lacks.
constexpr std::size_t foreseen_write_bytes_max = 64 << 10;
constexpr std::size_t evidence_bytes_max = std::size_t{64} << 20;
constexpr unsigned evidence_attempts_max = 10;
// If the holders do not catch up at all, the limits of room decide.
constexpr std::uint64_t waits_for_holders_ns = 20 * second_ns;

std::vector<store::Change> changes_in(const Write& write) {
  return codec::decode<std::vector<store::Change>>(write.changes).value_or(std::vector<store::Change>());
}

std::set<std::uint32_t> spread_spaces_in(const ShardMap& map, const std::vector<store::Change>& changes) {
  std::set<std::uint32_t> spaces;
  for (const store::Change& change : changes) {
    for (const ShardId shard : shards_to_try(map, change)) spaces.insert(shard.space);
    for (const store::Batch& batch : batches_of(change))
      for (const store::Command& command : batch.commands)
        if (map.find(command.space)) spaces.insert(command.space);
  }
  return spaces;
}

}  // namespace

void SpreadWrites::take(Ticket ticket, Write write) {
  Waiting waiting{.ticket = ticket, .backed = {std::move(write)}, .since_ns = root_.host.now_ns()};
  if (!root_.map().spaces.empty() && waiting.backed.write.changes.size() <= foreseen_write_bytes_max) {
    const std::vector<store::Change> changes = changes_in(waiting.backed.write);
    waiting.spaces = spread_spaces_in(root_.map(), changes);
    waiting.wants = wants_of(root_.map(), changes);
  }
  if (root_.map().spaces.empty() || (waiting.spaces && waiting.spaces->empty()))
    return proposer_.admit(ticket, std::move(waiting.backed));
  waiting_.push_back(std::move(waiting));
}

void SpreadWrites::take_again(Ticket ticket, BackedWrite write, Wants wants) {
  root_.tickets.set_stage(ticket, Tickets::Stage::led);
  Waiting waiting{.ticket = ticket,
                  .backed = {std::move(write.write), {}, write.attempts + 1},
                  .wants = std::move(wants),
                  .since_ns = root_.host.now_ns()};
  if (waiting.backed.attempts < evidence_attempts_max) return waiting_.push_front(std::move(waiting));
  fail(waiting, {store::ErrorCode::unavailable, "the shards kept changing while they were asked about this write"});
}

void SpreadWrites::fail(const Waiting& waiting, store::Error error) {
  if (error.code == store::ErrorCode::unavailable) error.message += "; nothing was written";
  root_.tickets.fail(waiting.ticket, error);
}

std::optional<store::Error> SpreadWrites::lack_of_room(Waiting& waiting, const ShardRoom& room) const {
  const Write& write = waiting.backed.write;
  for (const auto& [id, space] : root_.map().spaces) {
    auto refusal =
        !waiting.spaces || waiting.spaces->contains(id) ? room.refusal(space, write.changes.size()) : std::nullopt;
    if (!refusal) continue;
    if (!waiting.spaces) waiting.spaces = spread_spaces_in(root_.map(), changes_in(write));
    if (waiting.spaces->contains(id)) return only_deletes(write) ? std::nullopt : refusal;
  }
  return std::nullopt;
}

// A look-up may be answered at once, which adds to the list.
void SpreadWrites::settle(const ShardRoom& room) {
  waits_for_holders_ = false;
  for (auto next = waiting_.begin(); next != waiting_.end() && !tried_;) {
    const auto at = next++;
    const bool is_backed = !at->backed.evidence.empty();
    if (!is_backed && room.must_wait(at->backed.write.changes.size(), proposer_.pending_bytes()) &&
        root_.host.now_ns() < at->since_ns + waits_for_holders_ns) {
      waits_for_holders_ = true;
      continue;
    }
    Waiting waiting = std::move(*at);
    waiting_.erase(at);
    if (const auto lack = is_backed ? std::nullopt : lack_of_room(waiting, room)) {
      fail(waiting, *lack);
    } else if (!waiting.wants.trials.empty()) {
      tried_ = std::move(waiting);
      tries_after_ = proposer_.mark();
    } else if (!waiting.wants.bases.empty()) {
      look_up(std::move(waiting));
    } else {
      proposer_.admit(waiting.ticket, std::move(waiting.backed));
    }
  }
  if (tries_after_ && proposer_.has_applied(*tries_after_)) try_first();
}

void SpreadWrites::look_up(Waiting waiting) {
  std::ranges::sort(waiting.wants.bases);
  std::map<ShardId, asks::LookUp> by_shard;
  for (WantedBase& wanted : std::exchange(waiting.wants.bases, {}))
    if (auto& all = by_shard[wanted.shard].wanted; all.empty() || all.back() != wanted)
      all.push_back(std::move(wanted));
  const auto calls = std::make_shared<std::vector<ShardCall>>();
  // A space that has been dropped is left to the root, which refuses the write.
  auto plan = [this, calls, by_shard = std::move(by_shard)] {
    calls->clear();
    for (const auto& [shard, ask] : by_shard)
      if (root_.map().find(shard)) calls->push_back({shard, ask});
    return *calls;
  };
  asker_.gather(std::move(plan), [this, calls, waiting = std::move(waiting)](std::vector<ShardAnswer> answers) mutable {
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < answers.size(); ++i) {
      auto bases = bases_in(answers[i].bytes, std::get<asks::LookUp>((*calls)[i].ask).wanted);
      if (!bases) return fail(waiting, bases.error());
      for (const Base& base : *bases) bytes += base.of.key.size() + base.of.branch.size() + base.stored.size();
      std::ranges::move(*bases, std::back_inserter(waiting.backed.evidence.bases));
      waiting.holds.push_back(std::move(answers[i].hold));
    }
    if (bytes > evidence_bytes_max)
      return fail(waiting, {store::ErrorCode::too_large,
                            "one write depends on too many large records of spread spaces; write fewer at a time"});
    waiting_.push_back(std::move(waiting));
  });
}

void SpreadWrites::try_first() {
  ENSURE(tried_.has_value());
  tries_after_.reset();
  const auto plan = [this, changes = changes_in(tried_->backed.write)] {
    std::vector<ShardCall> calls;
    if (const auto moment = RootMoment::open(*root_.environment, catalogue_); moment && changes.size() == 1)
      for (const ShardId shard : shards_to_try((*moment)->map, changes.front()))
        calls.push_back({shard, asks::Try{changes.front()}, (*moment)->map.find(shard)->last.stamp});
    return calls;
  };
  asker_.gather(plan, [this](const std::vector<ShardAnswer>& answers) {
    Waiting waiting = std::move(*tried_);
    tried_.reset();
    std::size_t bytes = 0;
    for (const ShardAnswer& answer : answers) {
      auto trial = decode_answer<Trial>(answer.bytes);
      if (!trial) return fail(waiting, trial.error());
      bytes += answer.bytes->size();
      if (bytes > evidence_bytes_max)
        return fail(waiting, {store::ErrorCode::too_large,
                              "the merge has too many conflicts to be listed; choose a side with `prefer`"});
      waiting.backed.evidence.trials.push_back(std::move(*trial));
    }
    proposer_.admit(waiting.ticket, std::move(waiting.backed));
  });
}

}  // namespace m31::runtime::replication
