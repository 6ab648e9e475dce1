#include "runtime/execution/inspect/holdings.h"

#include "kernel/vm/look.h"
#include "runtime/execution/inspect/census.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

namespace {

bool has_role(const vm::HostObject& object, vm::HandleRole role) { return object.role() == static_cast<std::uint8_t>(role); }

}  // namespace

ChannelState state_of(const Channel& channel) {
  return {channel.capacity(), channel.queued(), channel.count_of(true), channel.count_of(false), {}};
}

void Holdings::keep(Channel& channel) {
  Held& held = channels[&channel];
  if (held.watched > 0) return;
  channel.watch();
  held.watched = 1;
}

void Holdings::keep(Sandbox& sandbox) {
  if (sandboxes.try_emplace(&sandbox, 0).second) sandbox.retain();
}

void Holdings::keep_handles(const vm::Fibril& fibril, const Scope& scope) {
  vm::visit_handles(fibril, [&](vm::HostObject* object) {
    if (Channel* channel = channel_behind(object)) keep(*channel);
    if (!has_role(*object, vm::HandleRole::sandbox)) return;
    auto& sandbox = *static_cast<Sandbox*>(object);
    if (!scope.sandbox || sandbox.is_inside(*scope.sandbox)) keep(sandbox);
  });
}

Holdings Holdings::found_on(Processor& processor, Census& census) {
  const Scope& scope = census.scope();
  Holdings found;
  for (FibrilRecord* const fibril : census.new_fibrils_of(processor)) {
    if (!fibril->is_detached) {                    // what one has that runs meanwhile is not seen
      if (fibril->state != FibrilState::ending) vm::collect(vm::heap_of(*fibril->vm));
      found.keep_handles(*fibril->vm, scope);
    }
    if (fibril->in) found.keep(*fibril->in);
    if (fibril->out) found.keep(*fibril->out);
    const auto note = [&](const Waiter& waiter) {
      found.keep(*waiter.channel);
      found.channels[waiter.channel].waiting.push_back((fibril->is_root ? "the program" : name_of(*fibril)) + (waiter.sends ? " to send" : " to receive"));
    };
    if (fibril->state == FibrilState::at_channel) note(fibril->waiter);
    if (fibril->state == FibrilState::selecting)
      for (const Waiter& arm : fibril->extra_->select->arms) note(arm);
    for (Sandbox* sandbox = fibril->sandbox; sandbox && (!scope.sandbox || sandbox->is_inside(*scope.sandbox)); sandbox = sandbox->parent()) {
      found.keep(*sandbox);
      ++found.sandboxes[sandbox];
    }
  }
  if (scope.session->home == &processor && !scope.sandbox && scope.session->kept)
    scope.session->kept->each_kept([&](vm::Fibril& fibril) { found.keep_handles(fibril, scope); });
  return found;
}

void Holdings::add(Holdings&& others) {
  for (auto& [channel, held] : others.channels) {
    Held& all = channels[channel];
    all.watched += held.watched;
    all.waiting.insert(all.waiting.end(), held.waiting.begin(), held.waiting.end());
  }
  for (auto& [sandbox, fibrils] : others.sandboxes) {
    auto [at, is_new] = sandboxes.try_emplace(sandbox, fibrils);
    if (is_new) continue;
    at->second += fibrils;
    sandbox->drop();
  }
  others.channels.clear();
  others.sandboxes.clear();
}

void Holdings::let_go() {
  for (auto& [channel, held] : channels)
    for (std::uint32_t i = 0; i < held.watched; ++i) channel->unwatch();
  for (auto& [sandbox, fibrils] : sandboxes) sandbox->drop();
  channels.clear();
  sandboxes.clear();
}

}  // namespace m31::runtime
