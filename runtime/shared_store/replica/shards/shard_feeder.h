// ShardFeeder: the leader's visits to the holders. Each visit has the holder's orders and the rows that its copies
// lack, and is answered with its reports. Only rows of the committed state are sent, so a deposed leader does no harm.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "runtime/shared_store/placement/shard_view.h"
#include "runtime/shared_store/replica/shards/root_access.h"

namespace m31::runtime::replication {

class ShardFeeder {
 public:
  explicit ShardFeeder(const RootAccess& root) : root_(root), jobs_(root.host) {}

  ShardView view() const { return {root_.map(), *root_.disks, sightings_}; }
  std::uint64_t reports_heard() const { return reports_heard_; }
  // Damage in the queues. The replica has to stop for it.
  const std::optional<store::Error>& failure() const { return failure_; }

  // A hold lasts as long as somebody has it. It may be released on any thread.
  struct Limit {
    ShardId shard;
    store::DiskId disk = 0;
    std::uint64_t stamp = 0;
  };
  using Hold = std::shared_ptr<const Limit>;
  // The copy gets the rows up to this stamp at once, and no later ones.
  // REQUIRES: the stamp was read from the committed state just now, so that no later row has been sent.
  Hold stop_at(ShardId shard, store::DiskId disk, std::uint64_t stamp);
  // The queue keeps the rows after this stamp.
  Hold keep_after(ShardId shard, std::uint64_t stamp);
  std::uint64_t trim_limit_of(ShardId shard) const;

  void stir() { is_stirred_ = true; }  // The orders have changed, or a hold has ended.
  void set_urgent(bool is_urgent) { is_stirred_ |= std::exchange(is_urgent_, is_urgent) != is_urgent; }
  void tick();
  void settle();

 private:
  struct Link {
    explicit Link(Loopback& loopback) : line(loopback) {}
    Loopback::Line line;
    std::uint64_t visits = 0, visited_ns = 0, orders_mark = 0;
    bool is_reading = false, has_failed = false;
  };
  struct Wanted {
    ShardId shard;
    QueuePosition after;
    std::uint64_t up_to = 0, bytes_max = 0;
  };
  // What a holder has coming.
  struct Agenda {
    std::vector<Wanted> wanted;
    std::uint64_t orders_mark = 0;  // It changes with the orders.
    bool is_listed = false, is_awaited = false, is_unsettled = false;
  };

  std::optional<std::uint64_t> stop_of(ShardId shard, store::DiskId disk) const;
  void add_to_agenda(ShardId shard, const ShardRow& row, const ShardCopy& copy, Agenda& agenda) const;
  bool is_due(const Link& link, const Agenda& agenda, store::DiskId disk) const;
  std::vector<CopyOrder> orders_for(store::DiskId disk) const;
  void begin_visit(const Holder& holder, Agenda agenda);
  void send_visit(const Holder& holder, std::vector<Feed> feeds);
  void take_reports(store::DiskId disk, const std::vector<CopyReport>& reports);

  const RootAccess root_;
  Jobs jobs_;
  std::map<store::DiskId, Link> links_;
  Sightings sightings_;
  std::vector<std::weak_ptr<const Limit>> stops_, kept_;
  std::uint64_t reports_heard_ = 0, ticked_ns_ = root_.host.now_ns(), last_visit_ = 0;
  bool is_stirred_ = true, is_urgent_ = false;
  std::optional<store::Error> failure_;
};

}  // namespace m31::runtime::replication
