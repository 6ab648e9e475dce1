// TurnHost: the world of a fibril at a worker. It has no authority: what it answers comes from the order or from its
// agent (turn_call.h), and the fibril's writes, warnings and trace events go into the result. At any other call the
// turn ends, and the coordinator makes the call.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "kernel/vm/host.h"
#include "runtime/cluster/offload/turn_call.h"
#include "runtime/drivers/store/write_buffer.h"

namespace m31::runtime {

// Each fibril of a turn buffers its own writes to the store.
struct TurnWrites {
  WorkerCalls calls = WorkerCalls::none;
  std::unique_ptr<WriteBuffer> buffer{};
  std::uint32_t first_line = 0;

  bool empty() const { return !buffer || buffer->empty(); }
  std::string encode() const { return empty() ? std::string() : buffer->encode(); }
};

class TurnHost final : public vm::Host {
 public:
  using AskNode = std::function<std::string(const TurnCall&)>;                          // It waits for the answer.
  TurnHost(const TurnOrder& order, std::function<bool()> is_to_end, AskNode ask_node);  // the order outlives it

  // These stand for the handles of the order.
  const std::vector<vm::HostObject*>& handles() const { return handles_; }
  bool is_proxy(const vm::HostObject* object) const {
    return !std::less<const void*>()(object, proxies_.data()) &&
           std::less<const void*>()(object, proxies_.data() + proxies_.size());
  }
  std::uint32_t index_of(const vm::HostObject* proxy) const {
    return static_cast<std::uint32_t>(static_cast<const Proxy*>(proxy) - proxies_.data());
  }
  std::uint64_t released_proxies() const { return released_proxies_; }  // Their last handle was dropped.

  TurnWrites& own_writes() { return own_writes_; }
  void put_effects(TurnResult& result);  // The writes are not among them.
  // This machine was started at another time, and its clock may be wrong.
  std::uint64_t ticks_at(std::uint64_t now_ns) const { return order_.ticks_ns + (now_ns - began_ns_); }
  std::uint64_t read_ticks();

  vm::HostStatus make_channel(vm::HostCall&, std::uint32_t) override { return vm::HostStatus::blocked; }
  vm::HostStatus send(vm::HostCall&) override { return vm::HostStatus::blocked; }
  vm::HostStatus receive(vm::HostCall&) override { return vm::HostStatus::blocked; }
  vm::HostStatus close(vm::HostCall&) override { return vm::HostStatus::blocked; }
  vm::HostStatus spawn(vm::HostCall&, const code::FnCode*) override { return vm::HostStatus::blocked; }
  vm::HostStatus select(vm::HostCall&, std::uint32_t) override { return vm::HostStatus::blocked; }
  vm::HostStatus parent(vm::HostCall& call, bool receiver) override;
  vm::HostStatus operation(vm::HostCall& call, std::string_view name) override {
    return operation(call, name, own_writes_);
  }
  vm::HostStatus operation(vm::HostCall& call, std::string_view name, TurnWrites& writes);
  bool is_to_end(const vm::Fibril&) override { return is_to_end_(); }
  void warn(const vm::Fibril&, std::string_view message) override;
  vm::KeptVariables kept_variables(const vm::Fibril&) override {
    return order_.keeps_variables ? vm::KeptVariables::copies : vm::KeptVariables::none;
  }

 private:
  struct Proxy final : vm::HostObject {
    RemoteHandle handle;
    std::uint64_t count = 0;
    std::uint64_t* released = nullptr;
    void retain() override { ++count; }
    void drop() override { *released += --count == 0 && handle.identity != 0; }
    std::uint64_t identity() const override { return handle.identity; }
    std::uint8_t role() const override { return handle.role; }
    vm::About about() const override;
  };
  std::optional<vm::Slot> answer(vm::HostCall& call, std::string_view name, TurnWrites& writes);
  std::optional<vm::Slot> ask_node(vm::HostCall& call, std::string_view name);
  void note_read(const vm::Fibril& fibril, const TurnCall& call, std::string_view contents);
  std::optional<vm::Slot> buffer_trace_event(const vm::HostCall& call, std::string_view name);

  const TurnOrder& order_;
  const std::function<bool()> is_to_end_;
  const AskNode ask_node_;
  const std::uint64_t began_ns_;
  std::uint64_t last_ticks_ns_ = 0, released_proxies_ = 0;
  std::vector<Proxy> proxies_;
  std::vector<vm::HostObject*> handles_;
  TurnWrites own_writes_;
  std::vector<std::string> warnings_;
  std::vector<TurnReads> reads_;
  std::vector<TraceEvent> trace_events_;
  std::size_t traced_bytes_ = 0;
};

}  // namespace m31::runtime
