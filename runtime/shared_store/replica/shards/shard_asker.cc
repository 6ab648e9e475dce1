#include "runtime/shared_store/replica/shards/shard_asker.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <tuple>

#include "kernel/data/codec.h"

namespace m31::runtime::replication {
namespace {

// It is long enough for a holder to be restarted, and leaves time to answer within ten seconds.
constexpr std::uint64_t holder_patience_ns = 5 * second_ns;
// A holder whose disk hangs still says that it is working. A query may rightly take long, but a look-up does not.
constexpr std::uint64_t look_up_patience_ns = 3 * second_ns, patience_per_key_ns = 10 * millisecond_ns;

}  // namespace

void ShardAsker::gather(Plan plan, Done done) {
  attempt(gatherings_.insert(gatherings_.end(), {std::move(plan), std::move(done)}));
}

// The time counts from the first trouble.
bool ShardAsker::is_patient(Gathering& gathering) const {
  gathering.gives_up_ns = std::min(gathering.gives_up_ns, root_.host.now_ns() + holder_patience_ns);
  return root_.host.now_ns() < gathering.gives_up_ns;
}

// The same copy is chosen each time while all are well, so that its pages stay in memory.
const ShardCopy* ShardAsker::choose(const Gathering& gathering, ShardId shard) const {
  const ShardRow* const row = root_.map().find(shard);
  if (!row || row->is_recovering()) return nullptr;
  const Sightings none;
  const ShardView view = feeder_ ? feeder_->view() : ShardView{root_.map(), *root_.disks, none};
  const ShardCopy* best = nullptr;
  std::tuple<bool, bool, bool, bool, bool> least;
  for (std::size_t i = 0; i < row->copies.size(); ++i) {
    const ShardCopy& copy = row->copies[(i + shard.number) % row->copies.size()];
    const Sighting* const seen = view.usable(shard, *row, copy);
    if (feeder_ ? !seen : !copy.is_held || !view.answering_disk(copy)) continue;
    const std::tuple rank(gathering.failures.contains({shard, copy.holder.disk}),
                          seen && seen->report.health != CopyReport::Health::sound,
                          seen && seen->stalled_ns >= stalled_after_ns / 2, !copy.is_held,
                          copy.holder.member != root_.member);
    if (!best || rank < least) best = &copy, least = rank;
  }
  return best;
}

store::Error ShardAsker::unavailable(const Gathering& gathering, ShardId shard) const {
  const SpreadSpace* const space = root_.map().find(shard.space);
  if (!space) return store::no_such_space(shard.space);
  std::vector<std::string> reasons;
  for (const ShardCopy& copy : space->shards[shard.number].copies) {
    const auto failure = gathering.failures.find({shard, copy.holder.disk});
    const KnownDisk* const disk = root_.disks->find(copy.holder.disk);
    reasons.push_back(!disk || !disk->answers               ? copy.holder.name + " does not answer"
                      : failure != gathering.failures.end() ? copy.holder.name + " says: " + failure->second.message
                                                            : copy.holder.name + " has no sound copy");
  }
  if (reasons.empty()) reasons.emplace_back("no member has room for it");
  return store::in_space(
      *space->known, store::ErrorCode::unavailable,
      fmt::format("shard {} is not available ({}); see `m31d store status`", shard.number, fmt::join(reasons, "; ")));
}

void ShardAsker::call_off(Gathering& gathering) {
  gathering.askings.clear();
  gathering.answers.clear();
  gathering.open = 0;
  if (feeder_) feeder_->stir();
}

void ShardAsker::attempt(Place place) {
  Gathering& gathering = *place;
  const std::vector<ShardCall> calls = gathering.plan();
  std::vector<const ShardCopy*> copies;
  for (const ShardCall& call : calls) {
    copies.push_back(choose(gathering, call.shard));
    if (!copies.back() && !call.is_optional && is_patient(gathering)) return;
  }
  gathering.askings.resize(calls.size());
  gathering.answers.resize(calls.size());
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (copies[i])
      ask(place, i, calls[i], *copies[i]);
    else
      gathering.answers[i].bytes = std::unexpected(unavailable(gathering, calls[i].shard));
  }
  if (gathering.open == 0) finish(place);
}

void ShardAsker::ask(Place place, std::size_t number, const ShardCall& call, const ShardCopy& copy) {
  const ShardRow& row = *root_.map().find(call.shard);
  const auto* const look_up = std::get_if<asks::LookUp>(&call.ask);
  const bool is_exact = feeder_ && !look_up;
  Asking& asking = place->askings[number];
  ShardAnswer& answer = place->answers[number];
  asking = {call.shard, call.is_optional, std::make_unique<Loopback::Line>(root_.loopback), nullptr, UINT64_MAX};
  answer.holder = root_.disks->find(copy.holder.disk)->holder;
  if (is_exact) asking.stop = feeder_->stop_at(call.shard, copy.holder.disk, call.stamp);
  if (feeder_ && look_up) {
    const std::uint64_t synced = feeder_->view().sighting_of(call.shard, copy)->report.synced.stamp;
    answer.hold = feeder_->keep_after(call.shard, synced);
    if (synced < row.barrier)
      asking.stop = feeder_->stop_at(call.shard, copy.holder.disk, row.last.stamp);
    else
      asking.overdue_ns = root_.host.now_ns() + look_up_patience_ns + look_up->wanted.size() * patience_per_key_ns;
  }
  ++place->open;
  asking.line->ask(
      AskShard{answer.holder, root_.generation(), call.shard, copy.name,
               is_exact ? call.stamp : std::max(row.barrier, row.trimmed.stamp), is_exact, codec::encode(call.ask)},
      [this, place, number](store::Result<std::string> given) { take(place, number, std::move(given)); });
}

void ShardAsker::take(Place place, std::size_t number, store::Result<std::string> answer) {
  Gathering& gathering = *place;
  Asking& asking = gathering.askings[number];
  asking.line.reset();
  if (std::exchange(asking.stop, nullptr)) feeder_->stir();
  const store::ErrorCode code = answer ? store::ErrorCode::too_large : answer.error().code;
  if (code != store::ErrorCode::too_large) {
    const std::pair copy(asking.shard, gathering.answers[number].holder.disk);
    const bool is_first = gathering.failures.insert_or_assign(copy, answer.error()).second;
    // A copy that has failed is only asked again if no other is left, so damage that it meets twice is final.
    const bool is_final = asking.is_optional || (code == store::ErrorCode::damaged && !is_first);
    if (!is_final && is_patient(gathering)) {
      call_off(gathering);
      return is_first ? attempt(place) : void();
    }
    if (code != store::ErrorCode::damaged) answer = std::unexpected(unavailable(gathering, asking.shard));
  }
  gathering.answers[number].bytes = std::move(answer);
  if (--gathering.open == 0) finish(place);
}

void ShardAsker::finish(Place place) {
  Gathering gathering = std::move(*place);
  gatherings_.erase(place);
  gathering.done(std::move(gathering.answers));
}

void ShardAsker::attempt_waiting() {
  std::vector<Place> waiting;
  for (auto place = gatherings_.begin(); place != gatherings_.end(); ++place)
    if (place->open == 0) waiting.push_back(place);
  for (const Place place : waiting) attempt(place);
}

void ShardAsker::tick() {
  for (auto next = gatherings_.begin(); next != gatherings_.end();) {
    const Place place = next++;
    for (std::size_t i = 0; i < place->askings.size(); ++i) {
      const KnownDisk* const disk = root_.disks->find(place->answers[i].holder.disk);
      if (!place->askings[i].line || (disk && disk->answers && root_.host.now_ns() < place->askings[i].overdue_ns))
        continue;
      take(place, i, std::unexpected(store::Error{store::ErrorCode::unavailable, "its disk does not answer"}));
      break;
    }
  }
  attempt_waiting();
}

// Only one that has had no failure is tried at each report, which may be the first of a new copy.
void ShardAsker::settle() {
  if (!feeder_ || std::exchange(reports_heard_, feeder_->reports_heard()) == feeder_->reports_heard()) return;
  for (auto next = gatherings_.begin(); next != gatherings_.end();)
    if (const Place place = next++; place->open == 0 && place->failures.empty()) attempt(place);
}

}  // namespace m31::runtime::replication
