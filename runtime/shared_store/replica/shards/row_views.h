// RowViews: the read transactions from which a backup, or a new holder, is fetching the rows of a store.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "runtime/shared_store/replica/host/tickets.h"
#include "store/lmdb/lmdb.h"

namespace m31::runtime::replication {

class RowViews {
 public:
  // The pages are read on this thread.
  RowViews(Host& host, const Tuning& tuning, Tickets& tickets, Host::Thread thread)
      : host_(host), tuning_(tuning), tickets_(tickets), thread_(thread), jobs_(host) {}

  enum class Rows : std::uint8_t { all, of_shard_for_backup, of_root_for_backup };
  void add(std::uint64_t id, std::shared_ptr<store::lmdb::Transaction> txn, Rows rows);
  void fetch(Ticket ticket, ViewRequest request);
  void tick();

 private:
  struct Reader {
    std::mutex mutex;  // A request may be repeated while the first one is being served.
    std::shared_ptr<store::lmdb::Transaction> txn;
    Rows rows{};
  };
  struct View {
    std::shared_ptr<Reader> reader;
    std::uint64_t ends_ns = 0;
  };

  Host& host_;
  const Tuning& tuning_;
  Tickets& tickets_;
  const Host::Thread thread_;
  Jobs jobs_;
  std::map<std::uint64_t, View> views_;
};

}  // namespace m31::runtime::replication
