// Routes: through which agents a process reaches the shared store. Any of them will do, because replicas pass requests
// on to the leader. Nothing is dialled before the first use.
//
// Thread: any.
#pragma once

#include <memory>
#include <mutex>

#include "runtime/cluster/constellation/constellation.h"
#include "runtime/shared_store/client/client.h"

namespace m31::runtime::replication {

class Routes {
 public:
  // `first` is the first agent of --connect. Without one, the store is that of this machine's constellation, or else of
  // its `--local` agents. An agent that was launched is reached through `launched`, so that it is not launched twice.
  explicit Routes(std::optional<Address> first = {}, Constellation* launched = nullptr)
      : first_(first == Address{} ? std::nullopt : std::move(first)), launched_(launched) {}

  struct Failure {
    Client::Loss loss;
    std::string why;
  };
  // Returns the names of the agents that answer now.
  std::expected<std::vector<std::string>, Failure> names();
  TunnelEnd open(const std::string& name, std::string_view argument = {});
  // Waits until each agent has been tried once.
  void await_agents() { agents().await_agents(); }
  Constellation& agents();

 private:
  const std::optional<Address> first_;
  Constellation* const launched_;
  std::once_flag once_;
  std::unique_ptr<Constellation> own_;
  bool is_member_ = false;
};

}  // namespace m31::runtime::replication
