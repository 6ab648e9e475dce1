#include "runtime/shared_store/replica/shards/shard_holder.h"

#include <algorithm>
#include <ranges>

#include "kernel/base/ensure.h"
#include "kernel/data/codec.h"

namespace m31::runtime::replication {
namespace {

constexpr std::ptrdiff_t shards_fetched_at_once_max = 2, shards_open_max = 256;
constexpr std::uint64_t arrival_retry_ns = 300 * millisecond_ns, idle_arrival_kept_ns = 60 * second_ns;
constexpr std::uint64_t between_reviews_of_former_ns = 2 * second_ns;
// The copies of a generation that has not begun are those of a restore, which may still be sending others.
constexpr std::uint64_t unbegun_kept_ns = day_ns;

}  // namespace

ShardHolder::ShardHolder(Host& host, const Tuning& tuning, const std::string& directory, store::DiskId disk,
                         Tickets& tickets, Loopback& loopback, bool is_suspect)
    : host_(host),
      tuning_(tuning),
      tickets_(tickets),
      loopback_(loopback),
      folder_(directory + "/shards", disk),
      views_(host, tuning, tickets, Host::Thread::blocks) {
  std::map<Key, ShardFolder::Place> latest;
  for (const ShardFolder::Place& place : folder_.list())
    if (const auto [at, is_new] = latest.try_emplace({place.generation, place.shard}, place); !is_new)
      ShardFolder::remove_all(folder_.path_of(std::exchange(at->second, place)));
  for (const auto& [key, place] : latest) hold(place, is_suspect);
}

bool ShardHolder::serves(const Question& question) {
  return std::holds_alternative<VisitHolder>(question) || std::holds_alternative<AskShard>(question) ||
         std::holds_alternative<FetchRows>(question) || std::holds_alternative<PutRows>(question);
}

void ShardHolder::serve(Ticket ticket, Question question) {
  if (auto* const visiting = std::get_if<VisitHolder>(&question)) return visit(ticket, std::move(*visiting));
  if (auto* const fetch = std::get_if<FetchRows>(&question)) return views_.fetch(ticket, std::move(fetch->request));
  if (auto* const put = std::get_if<PutRows>(&question)) return put_rows(ticket, std::move(*put));
  const AskShard& ask = std::get<AskShard>(question);
  const auto found = copies_.find({ask.generation, ask.shard});
  if (found == copies_.end() || found->second->place().name != ask.name)
    return tickets_.fail(ticket, {store::ErrorCode::stale, "it does not have that copy"});
  found->second->ask(ticket, ask);
}

void ShardHolder::hold(const ShardFolder::Place& place, bool is_suspect, std::string former_path) {
  copies_[{place.generation, place.shard}] = std::make_unique<HeldShard>(
      HeldShard::Parts{host_, tickets_, views_, folder_}, place, is_suspect, std::move(former_path));
}

// Returns false if a job is still using the copy.
bool ShardHolder::drop(Key key) {
  if (!copies_.at(key)->retire()) return false;
  const ShardFolder::Place place = copies_.extract(key).mapped()->place();
  host_.run(Host::Thread::shards, [path = folder_.set_aside(place, host_.random())] { ShardFolder::remove_all(path); });
  return true;
}

// The orders may be those of a deposed leader. They say nothing about a copy that was listed by a later entry.
void ShardHolder::drop_unlisted(const VisitHolder& visit) {
  const auto is_unlisted = [&](const ShardFolder::Place& place) {
    const auto order = std::ranges::lower_bound(visit.orders, place.shard, {}, &CopyOrder::shard);
    const bool is_listed = order != visit.orders.end() && order->shard == place.shard && order->name == place.name;
    return place.generation == visit.generation && !is_listed && place.name <= visit.index;
  };
  for (auto next = copies_.begin(); next != copies_.end();)
    if (const auto& [key, copy] = *next++; is_unlisted(copy->place())) drop(key);
  std::erase_if(arrivals_,
                [&](const auto& each) { return is_unlisted(each.second->place()) && !each.second->is_writing(); });
}

// Moving the copy also puts it out of the reach of the former generation's leader.
void ShardHolder::take_over(GenerationId generation, const CopyOrder& order) {
  for (const GenerationId former : order.former_generations | std::views::reverse) {
    const auto found = copies_.find({former, order.shard});
    if (found == copies_.end()) continue;
    if (found->second->report().health == CopyReport::Health::stopped || !found->second->retire()) return;
    std::string path = folder_.path_of(found->second->place());
    copies_.erase(found);
    return hold({generation, order.shard, order.name}, false, std::move(path));
  }
}

ShardArrival& ShardHolder::begin_arrival(const ShardFolder::Place& place) {
  const Key key{place.generation, place.shard};
  arrivals_[key] = std::make_unique<ShardArrival>(host_, loopback_, folder_, place, [this, key] { end_arrival(key); });
  return *arrivals_[key];
}

// One that has failed stays for a while, so that the leader hears of it, and the next attempt waits.
void ShardHolder::end_arrival(Key key) {
  const ShardArrival& arrival = *arrivals_.at(key);
  const auto& result = arrival.result();
  ENSURE(result.has_value());
  if (!*result) return host_.log("a copy of a shard has not arrived: " + result->error().message);
  hold(arrival.place());
  arrivals_.erase(key);
}

void ShardHolder::acquire(GenerationId generation, const CopyOrder& order) {
  std::vector<ShardCopy> sources = order.sources;
  if (const auto found = arrivals_.find({generation, order.shard}); found != arrivals_.end()) {
    const ShardArrival& arrival = *found->second;
    if (!arrival.result() || arrival.has_failed_on_disk() || host_.now_ns() < arrival.active_ns() + arrival_retry_ns)
      return;
    // The leader may hear a source that this member cannot reach, and each attempt there takes a whole timeout.
    if (const std::optional<Holder>& failed = arrival.source(); failed && sources.size() > 1)
      std::erase_if(sources, [&](const ShardCopy& each) { return each.holder.name == failed->name; });
    arrivals_.erase(found);
  }
  const ShardFolder::Place place{generation, order.shard, order.name};
  const auto fetching = std::ranges::count_if(arrivals_, [](const auto& each) { return each.second->is_fetching(); });
  if (order.begins_empty)
    begin_arrival(place).begin_empty();
  else if (!sources.empty() && fetching < shards_fetched_at_once_max)
    begin_arrival(place).fetch_from(sources[host_.random() % sources.size()]);
}

CopyReport ShardHolder::report_on(GenerationId generation, const CopyOrder& order) const {
  CopyReport report{order.shard, order.name};
  const auto is_awaited = [&](GenerationId former) {
    const auto found = copies_.find({former, order.shard});
    return found != copies_.end() && found->second->report().health != CopyReport::Health::stopped;
  };
  if (std::ranges::any_of(order.former_generations, is_awaited)) report.health = CopyReport::Health::opening;
  const auto found = arrivals_.find({generation, order.shard});
  if (found == arrivals_.end() || found->second->place().name != order.name) return report;
  if (found->second->has_failed_on_disk()) report.health = CopyReport::Health::stopped;
  report.used_bytes = found->second->used_bytes();
  return report;
}

void ShardHolder::visit(Ticket ticket, VisitHolder visit) {
  const GenerationId generation = visit.generation;
  if (std::exchange(present_, generation) != generation) folder_.note_present(generation);
  std::ranges::sort(visit.orders, {}, &CopyOrder::shard);
  drop_unlisted(visit);
  for (Feed& feed : visit.feeds)
    if (const auto found = copies_.find({generation, feed.shard}); found != copies_.end())
      found->second->take(std::move(feed.rows), visit.is_urgent);

  std::vector<CopyReport> reports;
  settled_ = generation;
  for (const CopyOrder& order : visit.orders) {
    const Key key{generation, order.shard};
    if (!order.former_generations.empty()) settled_ = 0;
    if (!copies_.contains(key) && !order.former_generations.empty()) take_over(generation, order);
    if (!copies_.contains(key) && !order.is_held) acquire(generation, order);
    if (const auto found = copies_.find(key); found != copies_.end())
      found->second->want_index(order.wants_index);
    else
      reports.push_back(report_on(generation, order));
  }
  for (const auto& [key, copy] : copies_)
    if (key.first == generation) reports.push_back(copy->report());
  tickets_.answer(ticket, Response::Status::done, codec::encode(reports));
}

void ShardHolder::put_rows(Ticket ticket, PutRows put) {
  const Key key{put.generation, put.shard};
  if (copies_.contains(key)) return tickets_.answer(ticket, Response::Status::done);
  if (!arrivals_.contains(key) && put.number == 0) begin_arrival({put.generation, put.shard, first_copy_name});
  const auto found = arrivals_.find(key);
  if (found == arrivals_.end() || put.number > found->second->pages())
    return tickets_.fail(ticket, {store::ErrorCode::stale, "it was restarted"});
  ShardArrival& arrival = *found->second;
  if (const auto& result = arrival.result())
    return *result ? tickets_.answer(ticket, Response::Status::done) : tickets_.fail(ticket, result->error());
  if (put.number < arrival.pages()) return tickets_.answer(ticket, Response::Status::done);
  if (arrival.is_writing()) return tickets_.answer(ticket, Response::Status::not_taken, "its disk is slow");
  arrival.write(std::move(put.page), [this, ticket](const store::Result<void>& written) {
    written ? tickets_.answer(ticket, Response::Status::done) : tickets_.fail(ticket, written.error());
  });
}

void ShardHolder::drop_former(const Report& leader, bool needs_room) {
  std::map<GenerationId, bool> is_due;
  for (auto next = copies_.begin(); next != copies_.end();) {
    const Key key = next++->first;
    if (key.first == leader.generation.id) continue;
    const auto [due, is_new] = is_due.try_emplace(key.first);
    if (is_new) {
      const bool was_replaced = std::ranges::count(leader.generation.replaces, key.first) > 0;
      const std::uint64_t kept_ns = !needs_room ? tuning_.former_blocks_kept_ns : was_replaced ? 0 : unbegun_kept_ns;
      due->second = host_.wall_ns() >= folder_.former_since_ns(key.first, host_.wall_ns()) + kept_ns;
    }
    if (due->second) drop(key);
  }
  for (const auto& [generation, was_due] : is_due)
    if (was_due) folder_.remove_if_empty(generation);
}

void ShardHolder::tick(const Report* leader, const HeldShard::Room& room) {
  const std::uint64_t now_ns = host_.now_ns();
  views_.tick();
  const auto open = std::ranges::count_if(copies_, [](const auto& each) { return each.second->is_open(); });
  for (const auto& [key, copy] : copies_) copy->tick(room, open > shards_open_max);
  std::erase_if(arrivals_, [&](const auto& each) {
    const ShardArrival& arrival = *each.second;
    return !arrival.is_writing() && !arrival.is_fetching() && now_ns >= arrival.active_ns() + idle_arrival_kept_ns;
  });
  if (!leader) return;
  if (std::exchange(present_, leader->generation.id) != leader->generation.id) folder_.note_present(present_);
  if (now_ns < reviews_former_ns_ || (leader->store_level >= shards_level && settled_ != present_)) return;
  reviews_former_ns_ = now_ns + between_reviews_of_former_ns;
  drop_former(*leader, room.on_disk_bytes == 0);
}

std::uint64_t ShardHolder::used_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& [key, copy] : copies_) bytes += key.first == present_ ? copy->report().used_bytes : 0;
  for (const auto& [key, arrival] : arrivals_) bytes += key.first == present_ ? arrival->used_bytes() : 0;
  return bytes;
}

std::vector<ShardsReport::Kept> ShardHolder::kept() const {
  std::vector<ShardsReport::Kept> all;
  all.reserve(copies_.size());
  for (const auto& [key, copy] : copies_) all.push_back({key.first, copy->report()});
  return all;
}

}  // namespace m31::runtime::replication
