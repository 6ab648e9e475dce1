#include "runtime/execution/liveness/blocked_fibrils.h"

#include <unordered_set>

#include "kernel/vm/look.h"
#include "runtime/execution/inspect/error_report.h"
#include "runtime/execution/inspect/holdings.h"
#include "runtime/execution/inspect/inspect.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

namespace {

std::optional<EndKey> end_behind(vm::HostObject* object) {
  const Channel* channel = channel_behind(object);
  if (!channel) return std::nullopt;
  return end_key(*channel, object->role() == static_cast<std::uint8_t>(vm::HandleRole::sender));
}

void add_ends(BlockedFibril& blocked, const vm::Fibril& vm, bool finds_variables) {
  const std::size_t before = blocked.holds.size();
  vm::visit_handles(vm, [&](vm::HostObject* object) {
    if (const auto end = end_behind(object)) blocked.holds.push_back(*end);
  });
  if (!finds_variables || blocked.is_muted || blocked.holds.size() == before) return;
  for (vm::NamedHandle& handle : vm::named_handles(vm))
    if (const auto end = end_behind(handle.object))
      blocked.variables.push_back({*end, std::move(handle.name), handle.is_exact});
}

void add_wait(BlockedFibril& blocked, const Waiter& waiter) {
  Channel& channel = *waiter.channel;
  blocked.waits.push_back({&channel, end_key(channel, !waiter.sends), waiter.sends, channel.has_closed_sender()});
}

// The frames are innermost first, so the last function that the user named is the one that was spawned.
void add_place(BlockedFibril& blocked, const vm::Fibril& vm) {
  for (const vm::FrameInfo& frame : vm::trace(vm)) {
    if (!frame.function || !is_users(*frame.function)) continue;
    if (!blocked.source) {
      blocked.source = frame.function->source;
      blocked.span = {frame.offset, frame.offset + 1};
    }
    if (!frame.function->is_hidden && !frame.function->name.contains('<')) blocked.function = frame.function->name;
  }
}

}  // namespace

BlockedFibril describe_blocked(const FibrilRecord& fibril, bool finds_variables) {
  BlockedFibril blocked{.id = fibril.id,
                        .parent = fibril.parent,
                        .is_root = fibril.is_root,
                        .is_paused = fibril.is_paused,
                        .is_muted = !fibril.is_root && is_muted(fibril)};
  if (fibril.state == FibrilState::at_channel) add_wait(blocked, fibril.waiter);
  if (fibril.state == FibrilState::selecting) {
    blocked.has_ended_arm = fibril.extra_->select->has_ended_arm;
    for (const Waiter& arm : fibril.extra_->select->arms)
      if (arm.is_linked()) add_wait(blocked, arm);
  }
  if (fibril.in) blocked.holds.push_back(end_key(*fibril.in, false));
  if (fibril.out) blocked.holds.push_back(blocked.result.emplace(end_key(*fibril.out, true)));
  if (fibril.is_detached) return blocked;
  if (!blocked.is_muted) add_place(blocked, *fibril.vm);
  add_ends(blocked, *fibril.vm, finds_variables);
  if (KeptRoots* kept = fibril.part->session->kept; kept && fibril.is_root)
    kept->each_kept([&](const vm::Fibril& vm) { add_ends(blocked, vm, finds_variables); });
  return blocked;
}

BlockedFibrils::BlockedFibrils(std::vector<BlockedFibril> fibrils) : fibrils_(std::move(fibrils)) {
  for (const BlockedFibril& fibril : fibrils_) {
    const auto add = [&](std::vector<const BlockedFibril*>& list) {
      if (list.empty() || list.back() != &fibril) list.push_back(&fibril);
    };
    for (const EndKey end : fibril.holds) add(holders_[end]);
    for (const BlockedFibril::Wait& wait : fibril.waits) add(waiters_[wait.needed]);
    by_id_.emplace(fibril.id, &fibril);
    involved_.push_back(&fibril);
    if (fibril.is_root) root_ = &fibril;
  }
  if (root_) follow_waits_of_root();
}

void BlockedFibrils::follow_waits_of_root() {
  involved_ = {root_};
  std::unordered_set<const BlockedFibril*> seen{root_};
  std::unordered_set<EndKey> followed;
  for (std::size_t i = 0; i < involved_.size(); ++i)
    for (const BlockedFibril::Wait& wait : involved_[i]->waits) {
      if (!followed.insert(wait.needed).second) continue;
      for (const BlockedFibril* holder : holders_of(wait.needed))
        if (seen.insert(holder).second) involved_.push_back(holder);
    }
}

const BlockedFibril* BlockedFibrils::with_id(std::uint64_t id) const {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

BlockedFibrils::List BlockedFibrils::list_in(const Index& index, EndKey end) {
  const auto found = index.find(end);
  return found == index.end() ? List() : List(found->second);
}

}  // namespace m31::runtime
