// TurnHost: the world of a fibril at a worker. It has no authority: what it answers comes from the order or from its
// agent (turn_call.h), and the fibril's writes, warnings and trace events go into the result. At any other call the
// turn ends, and the coordinator makes the call.
#pragma once

#include <functional>
#include <vector>

#include "kernel/vm/host.h"
#include "runtime/cluster/offload/turn_call.h"
#include "runtime/drivers/store/write_buffer.h"

namespace m31::runtime {

class TurnHost final : public vm::Host {
 public:
  using AskNode = std::function<std::string(const TurnCall&)>;                          // It waits for the answer.
  TurnHost(const TurnOrder& order, std::function<bool()> is_to_end, AskNode ask_node);  // the order outlives it

  const std::vector<vm::HostObject*>& handles() const { return handles_; }  // for those of the order
  void put_effects(const std::vector<vm::HostObject*>& held, TurnResult& result);

  vm::HostStatus make_channel(vm::HostCall&, std::uint32_t) override { return vm::HostStatus::blocked; }
  vm::HostStatus send(vm::HostCall&) override { return vm::HostStatus::blocked; }
  vm::HostStatus receive(vm::HostCall&) override { return vm::HostStatus::blocked; }
  vm::HostStatus close(vm::HostCall&) override { return vm::HostStatus::blocked; }
  vm::HostStatus spawn(vm::HostCall&, const code::FnCode*) override { return vm::HostStatus::blocked; }
  vm::HostStatus select(vm::HostCall&, std::uint32_t) override { return vm::HostStatus::blocked; }
  vm::HostStatus parent(vm::HostCall& call, bool receiver) override;
  vm::HostStatus operation(vm::HostCall& call, std::string_view name) override;
  bool is_to_end(const vm::Fibril&) override { return is_to_end_(); }
  void warn(const vm::Fibril&, std::string_view message) override;

 private:
  struct Proxy final : vm::HostObject, vm::ItemSource {
    RemoteHandle handle;
    void retain() override {}
    void drop() override {}
    std::uint64_t identity() const override { return handle.identity; }
    std::uint8_t role() const override { return handle.role; }
    vm::About about() const override;
    // Only the stand-in for the stream of a loop is asked for items (kernel/vm/loop_streams.h).
    vm::ItemSource* items() override { return this; }
    vm::NativeStatus next(vm::NativeCall&) override { return vm::NativeStatus::blocked; }
  };
  std::optional<vm::Slot> answer(vm::HostCall& call, std::string_view name);
  std::optional<vm::Slot> ask_node(vm::HostCall& call, std::string_view name);
  std::optional<vm::Slot> buffer_trace_event(const vm::HostCall& call, std::string_view name);

  const TurnOrder& order_;
  const std::function<bool()> is_to_end_;
  const AskNode ask_node_;
  const std::uint64_t began_ns_;
  std::uint64_t last_ticks_ns_ = 0;
  std::vector<Proxy> proxies_;
  std::vector<vm::HostObject*> handles_;
  WriteBuffer writes_;
  std::uint32_t first_write_line_ = 0;
  std::vector<std::string> warnings_;
  std::vector<TraceEvent> trace_events_;
  std::size_t traced_bytes_ = 0;
};

}  // namespace m31::runtime
