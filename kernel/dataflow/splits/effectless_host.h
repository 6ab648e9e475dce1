// EffectlessHost: the host of a fibril that works ahead for another one, and that no scheduler knows. It has no
// capabilities. Whatever it cannot do is left to that other fibril, the owner.
#pragma once

#include <span>
#include <string_view>
#include <utility>

#include "kernel/vm/fibril.h"
#include "kernel/vm/message.h"
#include "kernel/vm/native.h"

namespace m31::dataflow {

class EffectlessHost : public vm::Host {
 public:
  // Unlike an error, this cannot be caught by the program.
  vm::NativeStatus give_up() {
    has_given_up_ = true;
    return vm::NativeStatus::blocked;
  }

 protected:
  ~EffectlessHost() = default;
  bool has_just_given_up() { return std::exchange(has_given_up_, false); }

 private:
  static vm::HostStatus refuse(vm::HostCall& call) { return call.raise(ErrorKind::denied, "a mapper has no effects"); }
  vm::HostStatus make_channel(vm::HostCall& call, std::uint32_t) override { return refuse(call); }
  vm::HostStatus send(vm::HostCall& call) override { return refuse(call); }
  vm::HostStatus receive(vm::HostCall& call) override { return refuse(call); }
  vm::HostStatus close(vm::HostCall& call) override { return refuse(call); }
  vm::HostStatus spawn(vm::HostCall& call, const code::FnCode*) override { return refuse(call); }
  vm::HostStatus parent(vm::HostCall& call, bool) override { return refuse(call); }
  vm::HostStatus select(vm::HostCall& call, std::uint32_t) override { return refuse(call); }
  vm::HostStatus operation(vm::HostCall& call, std::string_view) override { return refuse(call); }

  bool has_given_up_ = false;
};

// A cell shows far fewer different warnings than this, so later ones cannot matter.
inline constexpr std::size_t kept_warnings_max = 64;

// Returns what such a fibril needs of the owner's values to run `function`. `values` are its first variables.
vm::ValueSize size_of_values(vm::Fibril& owner, const core::FnInstance& function, std::span<const vm::Slot> values);
// It cannot use the owner's streams and channels.
std::size_t handle_count(const vm::Heap& heap);

}  // namespace m31::dataflow
