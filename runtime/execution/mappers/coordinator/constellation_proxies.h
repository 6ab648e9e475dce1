// ConstellationProxies: the MapperProxies of a flow whose session has agents. It passes each call on to a
// MapperConnections on the I/O thread.
#pragma once

#include <memory>

#include "kernel/vm/mapper_proxies.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/execution/mappers/coordinator/mapper_connections.h"

namespace m31::runtime {

class ConstellationProxies final : public vm::MapperProxies {
 public:
  struct Options {
    SessionId session = 0;
    CodeSource* code = nullptr;
    bool is_exclusive = false;
    unsigned cores_here = 1;  // The shell runs its own mappers on so many.
    FlowSharing::Bounds bounds;
    bool is_decoded_here = false;           // The files themselves are then of no use to agents.
    std::size_t (*free_bytes)() = nullptr;  // Returns how much more memory the shell could use.
  };
  ConstellationProxies(IoThread& io, Constellation& constellation, const FlowSource& source, const Options& options);
  ~ConstellationProxies() override;
  ConstellationProxies(const ConstellationProxies& other, const Options& options);  // See `another`.

  bool is_exclusive() const override { return options_.is_exclusive; }
  bool adds_cores() const override;
  const code::FnCode* find_code(std::string_view identity) override { return options_.code->find(identity); }
  const Holding& holding() const override;
  void require_logins() override { sharing_->require_logins(); }
  void require_parquet() override { sharing_->require_parquet(); }
  void begin(std::string job, std::weak_ptr<Events> events) override;
  void want(std::size_t mappers, bool sends_blocks) override;
  bool is_starting() const override { return connections_->is_starting(); }
  void send(MapperId mapper, Order order) override;
  void stop(MapperId mapper) override;
  void dismiss(MapperId mapper) override;
  bool favours_exchange() const override;
  std::shared_ptr<vm::DepotProxies> open_depots() override;
  void join_with(vm::DepotProxies& table) override;
  std::shared_ptr<MapperProxies> another() const override {
    return std::make_shared<ConstellationProxies>(*this, options_);
  }
  std::shared_ptr<MapperProxies> exclusive() const override;
  vm::ChunkSource* source_for(std::span<const KeptParcel> parcels) const override;
  void describe(std::function<void(std::string)> done) override;

 private:
  bool works_here() const { return !options_.is_exclusive && !sharing_->holders(); }
  bool uses_this_machine() const;
  void confine(std::shared_ptr<DepotConnections> depots) const;

  IoThread& io_;
  Constellation& constellation_;
  const Options options_;
  const std::shared_ptr<FlowSharing> sharing_;
  const std::shared_ptr<DepotConnections> depots_;
  const std::shared_ptr<MapperConnections> connections_ = std::make_shared<MapperConnections>(
      io_, constellation_, sharing_, depots_, options_.session, uses_this_machine());
  // These are about the last wish that was passed on. Only the owner of the flow uses them.
  std::size_t wanted_ = 0;
  bool sends_blocks_ = false, has_joined_ = false;
  SteadyTime repeat_at_;
};

}  // namespace m31::runtime
