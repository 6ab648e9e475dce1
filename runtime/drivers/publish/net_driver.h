// The driver of the operations of a server, which share/m31/net.m31 declares. Each but `net.create` names its server
// by a random number, and only finds one of the caller's session.
//
// Thread: `call`, `cancel` and `retire` on any; the servers live on the I/O thread.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "runtime/base/io/io_thread.h"
#include "runtime/drivers/driver.h"

namespace m31::runtime::publish {

class Server;

class NetDriver final : public Driver {
 public:
  NetDriver(IoThread& io, EndSandbox end_call) : io_(io), end_call_(std::move(end_call)) {}
  ~NetDriver() override;

  std::string_view name() const override { return "net"; }
  void call(Call call, Answer answer) override;
  void cancel(std::uint64_t fibril) override;
  void retire(std::uint64_t session);  // Stops the servers of a session that ends.

 private:
  struct Entry {
    std::shared_ptr<Server> server;
    std::uint64_t session = 0;
    std::set<std::uint64_t> keepers;  // The server stops if one of these fibrils is killed.
  };

  void create(const Call& call, const Answer& answer);
  void perform(Call& call, Answer answer);
  void control(Entry& entry, Call& call, Answer answer);

  IoThread& io_;
  const EndSandbox end_call_;
  std::map<std::int64_t, Entry> servers_;
};

}  // namespace m31::runtime::publish
