// Shuffle: one stage of an exchange, as its owner sees it. It takes parcels, has depots run tasks on ranges of their
// keys, and returns the results. It carries out the orders of a ShuffleSchedule.
#pragma once

#include <chrono>
#include <deque>
#include <memory>
#include <set>

#include "kernel/dataflow/exchange/exchange.h"
#include "kernel/dataflow/exchange/key_splitters.h"
#include "kernel/dataflow/exchange/stage_audit.h"
#include "kernel/vm/native.h"
#include "kernel/vm/scratch.h"

namespace m31::dataflow {

// Whatever has made the parcels of a stage, and can make lost ones again.
class ParcelSupplier {
 public:
  virtual ~ParcelSupplier() = default;
  virtual void repeat(std::vector<ParcelNumber> lost) = 0;
  virtual vm::NativeStatus supply(vm::NativeCall& call, Shuffle& to) = 0;  // It is done when it has put all of them.
};

class Shuffle {
 public:
  struct Purpose {
    depot::Arrangement arrangement;
    std::string function;                  // Errors begin with it.
    std::shared_ptr<vm::Scratch> scratch;  // The progress is shown through it.
  };
  Shuffle(std::shared_ptr<Exchange> exchange, std::shared_ptr<ParcelSupplier> supplier, Purpose purpose);
  ~Shuffle();
  Shuffle(const Shuffle&) = delete;
  const std::shared_ptr<Exchange>& exchange() const { return exchange_; }
  depot::StageId stage() const { return stage_; }
  vm::Scratch& scratch() const { return *scratch_; }
  vm::NativeStatus raise(vm::NativeCall& call, std::string_view why) const;
  std::function<void()> wake_of(vm::Fibril& fibril) const;
  vm::StageFigures& figures() const { return *figures_; }

  // ---- parcels. See depot::Commit.
  ParcelNumber new_parcel() { return next_parcel_++; }
  vm::NativeStatus make_room(vm::NativeCall& call);  // This has to be done before a part is added or put.
  void add(std::string_view part) { put(parcel_of_part(part).empty() ? 0 : new_parcel(), part); }
  void put(ParcelNumber number, std::string_view part);
  void put(ParcelNumber number, const Receipt& receipt);
  // These are parts without parcels.
  const std::set<std::string, std::less<>>& summaries() const { return summaries_; }
  struct Placed {
    vm::DepotId depot = 0;
    std::uint64_t bytes = 0;
    LotId lot = 0;
  };
  const std::vector<Placed>& placed() const { return placed_; }  // It has each parcel of rows, by its number.
  // A repeated parcel differs from the lost one, so earlier results may not fit later ones. All work is cancelled.
  void note_change();
  bool take_change() { return std::exchange(has_changed_, false); }
  vm::NativeStatus refuse_change(vm::NativeCall& call) const;  // It raises an error if there was one.
  // Ends the first round, unless that was done. Returns into how many tasks the keys should be divided.
  std::uint64_t end_input(std::uint64_t task_bytes);

  // ---- for a stage without tasks, whose parcels are read as they are
  bool is_whole() const { return schedule_.is_whole(); }
  vm::NativeStatus make_whole(vm::NativeCall& call);  // It is done when all parcels can be read.
  depot::Source source_of(const Placed& at) const { return {at.lot, at.depot, depots_.at(at.depot).route}; }

  // ---- tasks
  void assign(std::string job);
  void add_work(ShuffleSchedule::Work work, std::optional<vm::DepotId> near = {}) {
    audit_.planned(work.keys);
    schedule_.add(work, near);
  }
  void set_permit(KeySpan parcels, std::string permit) { permits_[parcels.from] = {std::move(permit)}; }
  bool has_sent_permit(KeySpan parcels) const { return permits_.at(parcels.from).is_sent; }
  void cancel_work();
  // It is done when there is a result, or no work is left. If no depot can do the work, that is an error unless it
  // `may_get_stuck`.
  vm::NativeStatus await_result(vm::NativeCall& call, bool may_get_stuck = false);
  bool is_stuck() const { return schedule_.is_stuck(); }
  struct Result : depot::Result {
    vm::DepotId depot = 0;
    KeySpan keys;
  };
  std::optional<Result> take_result();
  void show_progress(vm::Fibril& owner, std::uint64_t done, std::uint64_t total) const;

  // ---- for the Exchange
  void add_depot(vm::DepotId depot, unsigned cores) { schedule_.add_depot(depot, cores); }
  void remove_depot(vm::DepotId depot) { schedule_.remove_depot(depot); }
  void hear(vm::DepotId from, depot::Kept kept);
  void hear(vm::DepotId from, depot::Sealed sealed);
  void hear(vm::DepotId from, depot::Gathered gathered);
  void hear(vm::DepotId from, depot::Result result);
  void hear(vm::DepotId from, depot::Ended ended) { schedule_.ended(from, ended.task, ended.how); }

 private:
  struct Permit {
    std::string text;
    bool is_sent = false;
  };
  struct Informed {
    std::string route;
    std::uint64_t lots_version = 0, job_version = 0;
  };
  void send(vm::DepotId to, decltype(depot::Order::what) order) const;
  void carry_out(const ShuffleSchedule::Seal& order) const;
  void carry_out(const ShuffleSchedule::Cancel& order) const { send(order.depot, depot::Cancel{order.task}); }
  void carry_out(const ShuffleSchedule::Repeat& order);
  void carry_out(const ShuffleSchedule::Start& order);
  void commit(Placed placed, depot::Commit order);
  void count(ParcelNumber number, Placed placed);
  vm::NativeStatus catch_up(vm::NativeCall& call);
  vm::NativeStatus repeat_lost(vm::NativeCall& call);
  vm::NativeStatus wait(vm::NativeCall& call) const;

  const std::shared_ptr<Exchange> exchange_;
  const std::shared_ptr<ParcelSupplier> supplier_;
  const std::shared_ptr<vm::Scratch> scratch_;
  const std::string function_;
  const depot::Arrangement arrangement_;
  const std::shared_ptr<vm::StageFigures> figures_ = std::make_shared<vm::StageFigures>();
  const depot::StageId stage_;
  ShuffleSchedule schedule_;
  StageAudit audit_;
  std::map<vm::DepotId, Informed> depots_;
  std::set<std::string, std::less<>> summaries_;
  KeySplitters splitters_;
  std::vector<Placed> placed_;
  std::map<std::uint64_t, Permit> permits_;
  std::string job_;
  std::uint64_t job_version_ = 0, task_count_ = 0, unkept_bytes_ = 0;
  ParcelNumber next_parcel_ = 0;
  std::deque<Result> results_;
  std::optional<std::chrono::steady_clock::time_point> waits_since_;
  bool has_changed_ = false;
};

}  // namespace m31::dataflow
