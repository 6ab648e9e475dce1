// DurableHost: stands between the fibrils of a durable session and the processor's host. It reports each interaction to
// the checkpoints, and lets no call leave that cannot be repeated until a checkpoint has recorded it.
// Other sessions call the processor's host directly, and so pay nothing for this.
#pragma once

#include "kernel/code/flows/repeatable_flows.h"
#include "kernel/code/operations.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/sessions/durable/checkpoints.h"

namespace m31::runtime {

class DurableHost final : public vm::Host {
 public:
  // This gets the operations `service.*` first, and returns nothing for those that the host has to answer.
  using Serve = std::function<std::optional<vm::HostStatus>(vm::HostCall&, std::string_view)>;
  DurableHost(FibrilHost& host, Checkpoints& checkpoints, Serve serve)
      : host_(host), checkpoints_(checkpoints), serve_(std::move(serve)) {}

  // For tests: stops the session at the first checkpoint after so many calls (Checkpoints::stop_after_next).
  void stop_after(std::uint64_t calls, std::function<void()> then);

  vm::HostStatus make_channel(vm::HostCall& call, std::uint32_t capacity) override {
    return host_.make_channel(call, capacity);
  }
  vm::HostStatus send(vm::HostCall& call) override;
  vm::HostStatus receive(vm::HostCall& call) override;
  vm::HostStatus close(vm::HostCall& call) override;
  vm::HostStatus spawn(vm::HostCall& call, const code::FnCode* code) override;
  vm::HostStatus parent(vm::HostCall& call, bool receiver) override { return host_.parent(call, receiver); }
  vm::HostStatus select(vm::HostCall& call, std::uint32_t arm_count) override;
  vm::HostStatus operation(vm::HostCall& call, std::string_view name) override;
  bool is_slice_over() override { return host_.is_slice_over(); }
  bool is_to_end(const vm::Fibril& fibril) override { return host_.is_to_end(fibril); }
  void warn(const vm::Fibril& fibril, std::string_view message) override { host_.warn(fibril, message); }
  data::MakeJsonParser json_parser_maker() override { return host_.json_parser_maker(); }
  vm::FlowThreads* flow_threads(const vm::Fibril& fibril) override { return host_.flow_threads(fibril); }
  vm::FlowThreads* any_flow_threads(const vm::Fibril& fibril) override { return host_.any_flow_threads(fibril); }
  std::shared_ptr<vm::MapperProxies> mapper_proxies(const vm::Fibril& fibril, const vm::ChunkSource& source) override {
    return host_.mapper_proxies(fibril, source);
  }
  vm::Insight insight(const vm::Fibril& fibril) override { return host_.insight(fibril); }
  vm::KeptVariables kept_variables(const vm::Fibril& fibril) override { return host_.kept_variables(fibril); }
  bool pauses_live_read(vm::Fibril& fibril) override { return host_.pauses_live_read(fibril); }
  bool takes_checkpoints() const override { return true; }
  // A checkpoint can only save data that is in the heap.
  bool must_stay_savable(const vm::Fibril& fibril) override;
  void before_flow(vm::Fibril& fibril) override;
  bool may_pack(const vm::Fibril& fibril) override { return host_.may_pack(fibril) && !must_stay_savable(fibril); }
  std::function<void()> wake_of(vm::Fibril& fibril) override { return host_.wake_of(fibril); }
  bool wake_after(vm::Fibril& fibril, std::chrono::milliseconds delay) override {
    return host_.wake_after(fibril, delay);
  }
  std::shared_ptr<vm::Scratch> scratch(vm::Fibril& fibril) override {
    return must_stay_savable(fibril) ? nullptr : host_.scratch(fibril);
  }
  std::shared_ptr<vm::Scratch> last_resort_scratch(vm::Fibril& fibril) override { return host_.scratch(fibril); }
  vm::ColumnSource* open_parquet(vm::Fibril& fibril, vm::ChunkSource& files) override {
    return host_.open_parquet(fibril, files);
  }

 private:
  bool is_stopped_for_test(FibrilRecord& fibril);
  bool may_interact(FibrilRecord& fibril);  // If not, the fibril has been parked.
  void use_end(vm::Slot handle);
  template <class Forward>
  vm::HostStatus with_children(FibrilRecord& fibril, Forward forward);
  void prepare(const vm::HostCall& call, std::string_view name, code::AfterRestart kind);
  vm::HostStatus after_checkpoint(vm::HostCall& call, std::string_view name, code::AfterRestart kind);
  vm::HostStatus write_part(vm::HostCall& call, std::string_view name);
  void save_before_flow(FibrilRecord& fibril, bool is_urgent);

  FibrilHost& host_;
  Checkpoints& checkpoints_;
  const Serve serve_;
  code::RepeatableFlows flows_;
  std::uint64_t paid_until_ns_ = 0;  // The time that save_before_flow has taken is a small part of that until then.
  std::uint64_t calls_before_stop_ = 0;
  std::function<void()> stop_;
};

}  // namespace m31::runtime
