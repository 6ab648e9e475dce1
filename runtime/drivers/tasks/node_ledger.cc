#include "runtime/drivers/tasks/node_ledger.h"

#include <set>

namespace m31::runtime {

void NodeLedger::add_demand(const Request& request, int count) {
  for (const Share& all : request.nodes) {
    demand_[all.node] += count;
    if (demand_[all.node] == 0) demand_.erase(all.node);
  }
}

void NodeLedger::stop_waiting(const std::string& task) {
  const auto place = places_.extract(task);
  if (!place) return;
  add_demand(*place.mapped(), -1);
  waiting_.erase(place.mapped());
}

std::vector<std::string> NodeLedger::ask(Request request) {
  if (by_task_.contains(request.task)) return {};
  const auto [place, is_new] = places_.try_emplace(request.task);
  if (is_new) place->second = waiting_.emplace(waiting_.end());
  add_demand(*place->second, -1);
  add_demand(request, 1);
  *place->second = std::move(request);
  return grant();
}

std::vector<std::string> NodeLedger::release(const std::string& task) {
  stop_waiting(task);
  if (const auto share = by_task_.extract(task)) {
    by_node_[share.mapped().node].cores -= share.mapped().cores;
    by_node_[share.mapped().node].memory_bytes -= share.mapped().memory_bytes;
  }
  return grant();
}

std::string NodeLedger::node_of(const std::string& task) const {
  return by_task_.contains(task) ? by_task_.at(task).node : "";
}

std::vector<std::string> NodeLedger::grant() {
  std::vector<std::string> granted;
  std::set<std::string_view> awaited;
  for (auto next = waiting_.begin(); next != waiting_.end() && awaited.size() < demand_.size();) {
    const Request& request = *next++;
    const Share* best = nullptr;
    const auto free_cores = [&](const Share& all) { return all.cores - by_node_[all.node].cores; };
    for (const Share& all : request.nodes) {
      const bool fits = !awaited.contains(all.node) && free_cores(all) >= request.cores &&
                        all.memory_bytes - by_node_[all.node].memory_bytes >= request.memory_bytes;
      if (fits && (!best || free_cores(all) > free_cores(*best))) best = &all;
    }
    if (!best) {
      for (const Share& all : request.nodes) awaited.insert(all.node);
      continue;
    }
    by_task_[request.task] = {best->node, request.cores, request.memory_bytes};
    by_node_[best->node].cores += request.cores;
    by_node_[best->node].memory_bytes += request.memory_bytes;
    granted.push_back(request.task);
    stop_waiting(granted.back());
  }
  return granted;
}

}  // namespace m31::runtime
