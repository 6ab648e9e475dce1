// The driver of the operations of a server, which share/m31/net.m31 declares. Each but `net.create` names its server
// by a random number, and only finds one of the caller's session.
//
// Thread: the public functions on any; the servers live on the I/O thread.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "runtime/base/io/io_thread.h"
#include "runtime/drivers/driver.h"
#include "runtime/drivers/publish/server_plan.h"

namespace m31::runtime::publish {

class Server;

class NetDriver final : public Driver {
 public:
  NetDriver(IoThread& io, bool is_durable, EndSandbox end_call)
      : io_(io), is_durable_(is_durable), end_call_(std::move(end_call)) {}
  ~NetDriver() override;

  std::string_view name() const override { return "net"; }
  void call(Call call, Answer answer) override;
  void cancel(std::uint64_t fibril) override;
  void retire(std::uint64_t session);  // Stops the servers of a session that ends.
  // Stops those that the cells with this id have created, waits until their ports are free, and returns their number.
  std::size_t stop_those_of(std::uint64_t session, std::string_view cell);

  // ---- for a durable session
  // A change is noted before its call is answered, so a checkpoint has at least what its fibrils have seen.
  ChangedPlans take_changed_plans();
  // `started` gets the URL, if the server had been started.
  void restore(std::int64_t id, ServerPlan plan, std::uint64_t session, std::uint64_t epoch, Answer started);

 private:
  struct Entry {
    std::shared_ptr<Server> server;
    std::uint64_t session = 0;
    std::set<std::uint64_t> keepers;  // The server stops if one of these fibrils is killed.
    ServerOrigin origin;
    bool has_started = false;
  };

  Entry& add(std::int64_t id, ServerPlan plan, std::uint64_t session);
  void create(const Call& call, const Answer& answer);
  void note_change(std::int64_t id);
  void stop(std::int64_t id);
  Reply end_of(std::int64_t id) const;
  void perform(Call& call, Answer answer);
  void control(Entry& entry, Call& call, Answer answer);

  IoThread& io_;
  const bool is_durable_;
  const EndSandbox end_call_;
  std::map<std::int64_t, Entry> servers_;
  std::map<std::int64_t, Failure> unrestored_;
  std::atomic<std::uint64_t> ids_after_{0};
  std::mutex mutex_;  // guards:
  ChangedPlans changed_plans_;
};

}  // namespace m31::runtime::publish
