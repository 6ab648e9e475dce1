// TypedHost: a host without a world, which aborts if a channel is used with another type than it was made with. It
// reads every argument by its type, so that a sanitizer sees a value that does not fit.
#pragma once

#include <chrono>
#include <deque>

#include "kernel/base/ensure.h"
#include "kernel/vm/fibril.h"

namespace m31::test {

class TypedHost final : public vm::Host {
 public:
  TypedHost() = default;
  TypedHost(const TypedHost&) = delete;
  TypedHost& operator=(const TypedHost&) = delete;
  virtual ~TypedHost() = default;

  // As on an agent, the next call ends the turn. It is made when the fibril runs again.
  void end_turn_at_next_call(bool ends) { ends_turn_ = ends; }
  void end_after(std::chrono::milliseconds time) { deadline_ = std::chrono::steady_clock::now() + time; }
  bool is_to_end(const vm::Fibril& /*fibril*/) override { return std::chrono::steady_clock::now() > deadline_; }

  vm::HostStatus make_channel(vm::HostCall& call, std::uint32_t /*capacity*/) override { return make_ends(call); }
  vm::HostStatus spawn(vm::HostCall& call, const code::FnCode* /*code*/) override { return make_ends(call); }
  vm::HostStatus send(vm::HostCall& call) override { return answer(call); }
  vm::HostStatus close(vm::HostCall& call) override { return answer(call); }
  vm::HostStatus receive(vm::HostCall& call) override { return answer(call, true); }
  vm::HostStatus parent(vm::HostCall& call, bool /*receiver*/) override { return answer(call, true); }
  vm::HostStatus operation(vm::HostCall& call, std::string_view /*name*/) override {
    return answer(call, call.result_type->is_ref);
  }
  vm::HostStatus select(vm::HostCall& call, std::uint32_t arm_count) override {
    for (std::size_t i = 0; i < 3 * std::size_t{arm_count}; i += 3) {
      if (call.args[i] == 2) continue;
      const End& end = end_in(call.args[i + 1]);
      ENSURE(end.type == call.types[i + 1] && (end.type->kind == types::TypeKind::sender) == (call.args[i] == 1));
    }
    return ends_turn_ ? vm::HostStatus::blocked : call.raise(ErrorKind::ended, "there is no message");
  }

 private:
  struct End final : vm::HostObject {
    explicit End(const types::Type* of) : type(of) {}
    void retain() override {}
    void drop() override {}
    std::uint64_t identity() const override { return 1; }
    std::uint8_t role() const override { return type->kind == types::TypeKind::receiver ? 1 : 0; }
    const types::Type* type;
  };

  static const End& end_in(vm::Slot handle) { return *static_cast<const End*>(vm::as<vm::Handle>(handle)->object); }

  static void read_arguments(const vm::HostCall& call) {
    for (std::uint32_t i = 0; i < call.arg_count; ++i) {
      const types::TypeKind kind = call.types[i]->kind;
      ENSURE((kind != types::TypeKind::sender && kind != types::TypeKind::receiver) ||
             end_in(call.args[i]).type == call.types[i]);
      data::show(call.types[i], vm::read(call.types[i], call.args[i]));
    }
  }

  vm::HostStatus answer(vm::HostCall& call, bool fails = false) const {
    if (ends_turn_) return vm::HostStatus::blocked;
    read_arguments(call);
    if (fails) return call.raise(ErrorKind::ended, "there is no answer");
    *call.result = 0;
    return vm::HostStatus::done;
  }

  vm::HostStatus make_ends(vm::HostCall& call) {
    if (ends_turn_) return vm::HostStatus::blocked;
    read_arguments(call);
    vm::Heap& heap = vm::heap_of(call.fibril);
    const vm::Root pair(heap, vm::make_fixed(heap, 2, 0b11));
    for (std::uint32_t i = 0; i < 2; ++i) {
      const vm::Slot end = vm::make_handle(heap, &ends_.emplace_back(call.result_type->args[i]));
      vm::field_slot(pair.get(), i) = end;
    }
    *call.result = pair.get();
    return vm::HostStatus::done;
  }

  std::deque<End> ends_;
  bool ends_turn_ = false;
  std::chrono::steady_clock::time_point deadline_ = std::chrono::steady_clock::time_point::max();
};

}  // namespace m31::test
