// StageAudit: compares what enters a stage of an exchange with what leaves it, because a lost or repeated parcel would
// silently change the result. The numbers come from agents, so a difference is an error and not an assertion.
//
// A stage of encoded rows counts their bytes as its records.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "kernel/dataflow/exchange/shuffle_schedule.h"

namespace m31::dataflow {

class StageAudit {
 public:
  const std::string& failure() const { return failure_; }  // It is empty while all is well.
  void compare(std::uint64_t entered, std::uint64_t left, const char* unit) {
    if (entered == left || !failure_.empty()) return;
    failure_ = std::to_string(entered) + " " + unit + " entered a stage of the exchange, but " + std::to_string(left) +
               " left it, so the result would be wrong; run this again, and report the fault";
  }

  void placed(LotId lot, std::uint64_t bytes) { lots_[lot].bytes += bytes; }
  void sealed(LotId lot, std::uint64_t bytes, std::uint64_t records) {
    compare(lots_[lot].bytes, bytes, "bytes");
    lots_[lot].records = records;
  }
  // The ranges that are planned before the first task starts have each key once.
  void planned(KeySpan keys) {
    if (version_ == 0) ungathered_.emplace(keys.from, keys.to);
  }
  void started(const ShuffleSchedule& schedule) { version_ = version_ > 0 ? version_ : schedule.version(); }
  // A repeated task may deliver other candidates for `top`, so counts from before and after a loss cannot be added.
  void gathered(KeySpan keys, std::uint64_t records, const ShuffleSchedule& schedule) {
    if (schedule.version() != version_ || ungathered_.erase({keys.from, keys.to}) == 0) return;
    gathered_ += records;
    if (!ungathered_.empty()) return;
    std::uint64_t entered = 0;
    for (const auto& [lot, depot] : schedule.lots()) entered += lots_[lot].records;
    compare(entered, gathered_, "records");
  }

 private:
  struct Totals {
    std::uint64_t bytes = 0, records = 0;
  };
  std::map<LotId, Totals> lots_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> ungathered_;
  std::uint64_t version_ = 0, gathered_ = 0;
  std::string failure_;
};

}  // namespace m31::dataflow
