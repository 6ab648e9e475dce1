// NodeLedger: gives the cores and the memory of nodes to tasks, in the order in which they ask. A task that has to wait
// keeps later ones off its nodes, so that small tasks cannot starve a large one.
//
// It is pure, and is used by one thread.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <vector>

namespace m31::runtime {

class NodeLedger {
 public:
  struct Share {
    std::string node;
    std::int64_t cores = 0, memory_bytes = 0;
    auto operator<=>(const Share&) const = default;
  };
  struct Request {
    std::string task;
    std::int64_t cores = 0, memory_bytes = 0;
    std::vector<Share> nodes;  // Each has all that there is on a node where the task may run.
  };

  // A task that asks again keeps its place. Both functions return the tasks that have got a node through the call.
  std::vector<std::string> ask(Request request);
  std::vector<std::string> release(const std::string& task);
  std::string node_of(const std::string& task) const;  // It is empty while the task waits.

 private:
  std::vector<std::string> grant();
  void add_demand(const Request& request, int count);
  void stop_waiting(const std::string& task);

  std::list<Request> waiting_;
  std::map<std::string, std::list<Request>::iterator> places_;
  std::map<std::string, int> demand_;               // So many waiting tasks could run on each node.
  std::map<std::string, Share> by_task_, by_node_;  // These have what is in use.
};

}  // namespace m31::runtime
