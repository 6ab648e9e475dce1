#include "runtime/drivers/tasks/node_ledger.h"

#include <algorithm>
#include <set>

namespace m31::runtime {

std::vector<std::string> NodeLedger::ask(Request request) {
  if (by_task_.contains(request.task)) return {};
  const auto known = std::ranges::find(waiting_, request.task, &Request::task);
  (known == waiting_.end() ? waiting_.emplace_back() : *known) = std::move(request);
  return grant();
}

std::vector<std::string> NodeLedger::release(const std::string& task) {
  waiting_.remove_if([&](const Request& each) { return each.task == task; });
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
  waiting_.remove_if([&](const Request& request) {
    const Share* best = nullptr;
    const auto free_cores = [&](const Share& all) { return all.cores - by_node_[all.node].cores; };
    for (const Share& all : request.nodes) {
      const bool fits = !awaited.contains(all.node) && free_cores(all) >= request.cores &&
                        all.memory_bytes - by_node_[all.node].memory_bytes >= request.memory_bytes;
      if (fits && (!best || free_cores(all) > free_cores(*best))) best = &all;
    }
    if (!best) {
      for (const Share& all : request.nodes) awaited.insert(all.node);
      return false;
    }
    by_task_[request.task] = {best->node, request.cores, request.memory_bytes};
    by_node_[best->node].cores += request.cores;
    by_node_[best->node].memory_bytes += request.memory_bytes;
    granted.push_back(request.task);
    return true;
  });
  return granted;
}

}  // namespace m31::runtime
