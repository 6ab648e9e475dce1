// Registry: finds services by their names, in the shell's own store and then in the shared store, and connects to them.
//
// Thread: one at a time, apart from `interrupt`. The functions block.
#pragma once

#include <mutex>

#include "runtime/cluster/wire/tunnels.h"
#include "runtime/drivers/driver.h"
#include "runtime/drivers/store/store_source.h"
#include "runtime/shared_store/client/routes.h"

namespace m31::runtime::services {

class Registry {
 public:
  // `local` is null if the shell uses the shared store.
  Registry(std::shared_ptr<StoreSource> local, std::unique_ptr<replication::Routes> routes);

  std::expected<store::NamedService, Failure> find(const std::string& name);  // It fails as Stale if that has ended.
  std::expected<std::vector<store::NamedService>, Failure> running();
  TunnelEnd connect(const store::NamedService& service);
  void interrupt();

 private:
  struct Place {
    std::shared_ptr<StoreSource> source;
    std::unique_ptr<store::Store> store;
  };
  store::Result<std::vector<store::NamedService>> read(Place& place, const std::string& name);
  store::Result<std::vector<store::NamedService>> read_both(const std::string& name);

  // Agents of `m31d --local` would create a shared store at the first look, so only a member searches it unasked.
  const bool searches_shared_;
  replication::Routes& routes_;  // The source of `shared_` owns them.
  std::mutex mutex_;             // It guards the opening of a store.
  Place local_, shared_;
};

}  // namespace m31::runtime::services
