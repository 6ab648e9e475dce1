#include "runtime/shared_store/replica/shards/shard_feeder.h"

#include <algorithm>
#include <utility>

#include "runtime/shared_store/shards/queue.h"

namespace m31::runtime::replication {
namespace {

constexpr std::uint64_t visit_bytes = 4 << 20, unsynced_bytes_max = 8 << 20;  // The second is for each copy.
// Less than a tick, so that each tick makes a visit due.
constexpr std::uint64_t between_busy_visits_ns = replica_tick_ns / 2;
constexpr std::uint64_t between_idle_visits_ns = second_ns, between_visits_of_others_ns = 60 * second_ns;

template <class Wanted>
store::Result<std::vector<Feed>> read_feeds(store::lmdb::Environment& root, const std::vector<Wanted>& all) {
  auto txn = root.read();
  if (!txn) return std::unexpected(txn.error());
  store::Tables tables(*txn);
  std::vector<Feed> feeds;
  std::uint64_t total_bytes = 0;
  for (const Wanted& wanted : all) {
    if (total_bytes >= visit_bytes) break;
    Feed& feed = feeds.emplace_back(wanted.shard);
    std::uint64_t bytes = 0;
    read_queue(tables, wanted.shard, wanted.after.stamp, [&](const QueueRow& row, std::string_view whole) {
      if (row.end.stamp > wanted.up_to) return false;
      feed.rows.emplace_back(whole);
      return (bytes += whole.size()) < std::min(wanted.bytes_max, visit_bytes);
    });
    total_bytes += bytes;
  }
  return tables.checked<std::vector<Feed>>(std::move(feeds));
}

}  // namespace

ShardFeeder::Hold ShardFeeder::stop_at(ShardId shard, store::DiskId disk, std::uint64_t stamp) {
  auto hold = std::make_shared<const Limit>(shard, disk, stamp);
  stops_.emplace_back(hold);
  is_stirred_ = true;
  return hold;
}

ShardFeeder::Hold ShardFeeder::keep_after(ShardId shard, std::uint64_t stamp) {
  auto hold = std::make_shared<const Limit>(shard, 0, stamp);
  kept_.emplace_back(hold);
  return hold;
}

std::uint64_t ShardFeeder::trim_limit_of(ShardId shard) const {
  std::uint64_t stamp = UINT64_MAX;
  for (const auto& each : kept_)
    if (const Hold hold = each.lock(); hold && hold->shard == shard) stamp = std::min(stamp, hold->stamp);
  return stamp;
}

std::optional<std::uint64_t> ShardFeeder::stop_of(ShardId shard, store::DiskId disk) const {
  std::optional<std::uint64_t> stamp;
  for (const auto& each : stops_)
    if (const Hold hold = each.lock(); hold && hold->shard == shard && hold->disk == disk)
      stamp = std::min(stamp.value_or(UINT64_MAX), hold->stamp);
  return stamp;
}

void ShardFeeder::tick() {
  const std::uint64_t passed_ns = root_.host.now_ns() - std::exchange(ticked_ns_, root_.host.now_ns());
  for (auto& [disk, seen] : sightings_)
    for (auto& [shard, each] : seen)
      if (each.report.received != each.report.synced) each.stalled_ns += passed_ns;
  std::erase_if(kept_, [](const auto& each) { return each.expired(); });
  std::erase_if(links_, [&](const auto& each) {
    const KnownDisk* const disk = root_.disks->find(each.first);
    return !disk || !disk->answers;
  });
  is_stirred_ = true;
}

void ShardFeeder::add_to_agenda(ShardId shard, const ShardRow& row, const ShardCopy& copy, Agenda& agenda) const {
  agenda.is_listed = true;
  agenda.orders_mark += row.revision + 1;
  const Sighting* const seen = view().usable(shard, row, copy);
  agenda.is_unsettled |= !copy.is_held || !view().sighting_of(shard, copy);
  if (!seen) return;
  const CopyReport& report = seen->report;
  agenda.is_unsettled |= report.received != report.synced;
  const std::optional<std::uint64_t> stop = stop_of(shard, copy.holder.disk);
  const std::uint64_t up_to = stop.value_or(row.last.stamp),
                      unsynced_bytes = report.received.bytes - report.synced.bytes;
  if (report.received.stamp >= up_to || unsynced_bytes >= unsynced_bytes_max) return;
  // Those that a query waits for come first, because a visit may not have room for all.
  const Wanted wanted{shard, report.received, up_to, unsynced_bytes_max - unsynced_bytes};
  const auto place = stop ? 0 : root_.host.random() % (agenda.wanted.size() + 1);
  agenda.wanted.insert(
      agenda.is_awaited && !stop ? agenda.wanted.end() : agenda.wanted.begin() + static_cast<std::ptrdiff_t>(place),
      wanted);
  agenda.is_awaited |= stop || is_urgent_ || row.last.bytes >= report.received.bytes + visit_bytes;
}

// A member that has no copy is visited now and then, in case it has one that was dropped while it was away.
bool ShardFeeder::is_due(const Link& link, const Agenda& agenda, store::DiskId disk) const {
  if (link.is_reading || link.line.is_busy()) return false;
  if (link.visits == 0 || (!link.has_failed && (agenda.is_awaited || agenda.orders_mark != link.orders_mark)))
    return true;
  const auto seen = sightings_.find(disk);
  const bool is_involved = agenda.is_listed || seen == sightings_.end() || !seen->second.empty();
  const std::uint64_t pause_ns = agenda.is_unsettled || !agenda.wanted.empty() ? between_busy_visits_ns
                                 : is_involved                                 ? between_idle_visits_ns
                                                                               : between_visits_of_others_ns;
  return root_.host.now_ns() >= link.visited_ns + pause_ns;
}

void ShardFeeder::settle() {
  if (!std::exchange(is_stirred_, false)) return;
  std::erase_if(stops_, [](const auto& each) { return each.expired(); });
  std::map<store::DiskId, Agenda> agendas;
  bool is_recovering = false;
  root_.map().each_shard([&](ShardId shard, const ShardRow& row, const SpreadSpace&) {
    is_recovering |= row.is_recovering();
    if (!row.is_recovering())
      for (const ShardCopy& copy : row.copies) add_to_agenda(shard, row, copy, agendas[copy.holder.disk]);
  });
  for (const KnownDisk& disk : root_.disks->all) {
    if (!disk.answers) continue;
    Agenda& agenda = agendas[disk.holder.disk];
    agenda.is_unsettled |= is_recovering;
    if (is_due(links_.try_emplace(disk.holder.disk, root_.loopback).first->second, agenda, disk.holder.disk))
      begin_visit(disk.holder, std::move(agenda));
  }
}

// Any member may have a copy from before a recovery, whatever the root says.
std::vector<CopyOrder> ShardFeeder::orders_for(store::DiskId disk) const {
  std::vector<CopyOrder> orders;
  root_.map().each_shard([&](ShardId shard, const ShardRow& row, const SpreadSpace&) {
    if (row.is_recovering())
      return orders.push_back(
          {.shard = shard, .name = first_copy_name, .is_held = true, .former_generations = row.former_generations});
    const auto own = std::ranges::find(row.copies, disk, [](const ShardCopy& copy) { return copy.holder.disk; });
    if (own == row.copies.end()) return;
    CopyOrder order{.shard = shard, .name = own->name, .is_held = own->is_held, .begins_empty = row.trimmed.stamp == 0};
    for (const ShardCopy& copy : row.copies) {
      const Sighting* const seen = &copy == &*own ? nullptr : view().usable(shard, row, copy);
      order.wants_index |= seen && seen->report.has_index;
      if (seen && !own->is_held && copy.is_held && seen->report.health != CopyReport::Health::damaged)
        order.sources.push_back({view().answering_disk(copy)->holder, copy.name, true});
    }
    orders.push_back(std::move(order));
  });
  return orders;
}

void ShardFeeder::begin_visit(const Holder& holder, Agenda agenda) {
  Link& link = links_.at(holder.disk);
  link.visits = ++last_visit_;
  link.visited_ns = root_.host.now_ns();
  link.orders_mark = agenda.orders_mark;
  if (agenda.wanted.empty()) return send_visit(holder, {});
  link.is_reading = true;
  jobs_.run(
      Host::Thread::feeds,
      [root = root_.environment, wanted = std::move(agenda.wanted)] { return read_feeds(*root, wanted); },
      [this, holder, visit = link.visits](store::Result<std::vector<Feed>> feeds) {
        const auto found = links_.find(holder.disk);
        if (found == links_.end() || found->second.visits != visit) return;
        found->second.is_reading = false;
        if (!feeds && feeds.error().code == store::ErrorCode::damaged) failure_ = feeds.error();
        send_visit(holder, std::move(feeds).value_or(std::vector<Feed>()));
      });
}

// A visit that has moved no copy on is not repeated before the next tick, so that nothing spins.
void ShardFeeder::send_visit(const Holder& holder, std::vector<Feed> feeds) {
  std::map<ShardId, std::uint64_t> received;
  for (const Feed& feed : feeds) received[feed.shard] = sightings_[holder.disk][feed.shard].report.received.stamp;
  VisitHolder visit{holder,     root_.generation(),      root_.state.applied.index,
                    is_urgent_, orders_for(holder.disk), std::move(feeds)};
  links_.at(holder.disk).line.ask(std::move(visit), [this, disk = holder.disk, received](const auto& answer) {
    auto reports = decode_answer<std::vector<CopyReport>>(answer);
    const auto has_moved = [&](const CopyReport& report) {
      return received.contains(report.shard) && report.received.stamp > received.at(report.shard);
    };
    links_.at(disk).has_failed = !reports || (!received.empty() && std::ranges::none_of(*reports, has_moved));
    if (reports) take_reports(disk, *reports);
  });
}

void ShardFeeder::take_reports(store::DiskId disk, const std::vector<CopyReport>& reports) {
  std::map<ShardId, Sighting> before = std::exchange(sightings_[disk], {});
  for (const CopyReport& report : reports) {
    const Sighting& earlier = before[report.shard];
    const bool is_stalled = earlier.report.synced == report.synced && report.received != report.synced;
    sightings_[disk][report.shard] = {report, is_stalled ? earlier.stalled_ns : 0};
  }
  ++reports_heard_;
  is_stirred_ = true;
}

}  // namespace m31::runtime::replication
