// ConnectionPool: lends Connections to the threads of one process, and keeps them open in between.
#pragma once

#include <map>
#include <mutex>

#include "runtime/shared_store/client/connection.h"

namespace m31::runtime::replication {

class ConnectionPool {
 public:
  explicit ConnectionPool(Routes& routes) : routes_(routes) {}

  struct Returner {
    ConnectionPool* pool;
    std::optional<std::string> holder;
    void operator()(Connection* connection) const;
  };
  using Lent = std::unique_ptr<Connection, Returner>;
  Lent to_leader() { return take(std::nullopt); }

  // It goes to the holder directly if its agent can be reached, and otherwise through any replica.
  store::Result<std::string> ask_holder(Question question);
  // Puts the holders that have just failed last. With `prefers_near`, the one on this machine comes first.
  void rank(std::vector<Holder>& holders, bool prefers_near);

 private:
  Lent take(std::optional<std::string> holder);

  Routes& routes_;
  std::mutex mutex_;  // guards:
  // The key is absent for the leader, and empty for a connection whose requests are passed on to holders.
  std::multimap<std::optional<std::string>, std::unique_ptr<Connection>> idle_;
  std::map<store::DiskId, std::uint64_t> failed_ns_;
};

}  // namespace m31::runtime::replication
