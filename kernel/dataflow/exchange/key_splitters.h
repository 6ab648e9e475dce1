// KeySplitters: divides the keys of a sort among its tasks, by samples that each stand for the same number of bytes.
#pragma once

#include <algorithm>
#include <map>

#include "kernel/dataflow/exchange/depot_orders.h"

namespace m31::dataflow {

class KeySplitters {
 public:
  static constexpr std::uint64_t samples_per_task = 32;

  void add(LotId lot, std::vector<std::string> samples) {
    if (firsts_.empty()) samples_[lot] = std::move(samples);
  }

  // The first call decides all bounds, from the samples of these lots. A task that is repeated gets the same ones.
  depot::KeyBounds bounds(std::uint64_t task, std::uint64_t task_count, const std::map<LotId, vm::DepotId>& lots) {
    if (firsts_.empty()) {
      std::vector<std::string> all(1);
      for (const auto& [lot, depot] : lots) std::ranges::move(samples_[lot], std::back_inserter(all));
      samples_.clear();
      std::ranges::sort(all);
      for (std::uint64_t i = 0; i < task_count; ++i) firsts_.push_back(all[i * all.size() / task_count]);
    }
    return {firsts_[task], task + 1 < task_count ? std::optional(firsts_[task + 1]) : std::nullopt};
  }

 private:
  std::map<LotId, std::vector<std::string>> samples_;
  std::vector<std::string> firsts_;
};

}  // namespace m31::dataflow
