// StoreProcess: the Host of a real replica, in the process m31-store. It has one event loop, a thread for the log, one
// for the state, one for copies, and a few for reads and for blocks.
#pragma once

#include "runtime/base/io/blocking_pool.h"
#include "runtime/shared_store/replica/process/peer_tunnels.h"
#include "runtime/shared_store/replica/replica.h"

namespace m31::runtime::replication {

class StoreProcess final : private Host {
 public:
  explicit StoreProcess(const HelperStart& start);
  void run();  // until the agent asks it to end

 private:
  std::uint64_t now_ns() override;
  std::uint64_t wall_ns() override;
  std::uint64_t random() override;
  DiskSpace disk_space(const std::string& directory) override;
  void log(const std::string& line) override;
  bool send(const MemberId& to, Lane lane, std::string frame) override { return tunnels_.send(to, lane, frame); }
  void respond(ConnectionNumber to, std::string frame) override;
  void run(Thread thread, Task job) override;
  void post(Task task) override { loop_.post(std::move(task)); }
  void drain() override {
    std::erase_if(pools_, [](const auto& pool) { return pool.first < Thread::blocks; });
  }

  void hear_agent();
  void admit(const Visitor& visitor, Fd socket);
  void admit_mapper(const Caller& caller, Fd socket);
  void drop(ConnectionNumber connection);
  void bound_guests();
  void tick();

  EventLoop loop_;
  PeerTunnels tunnels_;
  std::map<Thread, BlockingPool> pools_;
  std::map<ConnectionNumber, std::unique_ptr<FrameStream>> connections_;
  std::set<ConnectionNumber> guests_;
  std::map<int, Fd> mappers_;
  ConnectionNumber last_connection_ = 0;
  std::uint64_t ends_ns_ = UINT64_MAX;
  Replica replica_;
};

}  // namespace m31::runtime::replication
