#include "runtime/liveness/deadlock.h"

#include <algorithm>
#include <string>
#include <unordered_map>

#include "kernel/vm/look.h"
#include "runtime/channels/wait_graph.h"
#include "runtime/inspect/holdings.h"
#include "runtime/inspect/inspect.h"
#include "runtime/inspect/survey.h"
#include "runtime/scheduler/processor.h"
#include "runtime/scheduler/scheduler.h"
#include "runtime/scheduler/session_state.h"

namespace m31::runtime {

namespace {

constexpr std::size_t told_max = 5, seen_max = 10'000;
constexpr std::uint64_t first_pause_ns = 1'000'000, last_pause_ns = 500'000'000;

struct Waiting {
  std::uint64_t id = 0;
  bool is_root = false;
  std::string name, sentence;
  std::vector<std::pair<EndKey, bool>> needs;    // and whether that is a sender
  std::vector<EndKey> holds;
};

void add_holds(Waiting& waiting, const vm::Fibril& vm) {
  vm::visit_handles(
      vm,
      [](void* at, vm::HostObject* object) {
        if (Channel* channel = channel_behind(object))
          static_cast<Waiting*>(at)->holds.push_back(end_key(*channel, object->role() == static_cast<std::uint8_t>(vm::HandleRole::sender)));
      },
      &waiting);
}

Waiting describe(const FibrilRecord& fibril) {
  Waiting waiting{.id = fibril.id, .is_root = fibril.is_root, .name = fibril.is_root ? "the program" : name_of(fibril), .sentence = sentence_of(fibril)};
  const auto need = [&](const Waiter& waiter) { waiting.needs.emplace_back(end_key(*waiter.channel, !waiter.sends), !waiter.sends); };
  if (fibril.state == FibrilState::at_channel) need(fibril.waiter);
  if (fibril.state == FibrilState::selecting)
    for (const Waiter& arm : fibril.extra_->select->arms) need(arm);
  if (!fibril.is_detached) add_holds(waiting, *fibril.vm);
  if (fibril.in) waiting.holds.push_back(end_key(*fibril.in, false));
  if (fibril.out) waiting.holds.push_back(end_key(*fibril.out, true));
  return waiting;
}

std::vector<Waiting> waiting_on(Processor& processor, SessionState& session) {
  std::vector<Waiting> all;
  for (FibrilRecord* fibril = processor.first_of(session); fibril; fibril = fibril->next) {
    if (!fibril->is_root && all.size() >= seen_max) continue;
    all.push_back(describe(*fibril));
    if (fibril->is_root && session.kept) session.kept->each_kept([&](vm::Fibril& vm) { add_holds(all.back(), vm); });
  }
  return all;
}

// From the program along what each waits for, until somebody comes again or nobody is known; then the others.
std::string who_waits(const std::vector<Waiting>& all, std::uint64_t fibrils) {
  std::unordered_map<EndKey, std::vector<const Waiting*>> holders;
  for (const Waiting& each : all)
    for (EndKey end : each.holds)
      if (auto& of = holders[end]; of.empty() || of.back() != &each) of.push_back(&each);
  std::vector<const Waiting*> told;
  const auto is_told = [&](const Waiting* each) { return std::find(told.begin(), told.end(), each) != told.end(); };
  std::string text = "all fibrils are blocked: ";
  const auto tell = [&](const Waiting& each) -> const Waiting* {
    if (!told.empty()) text += "; ";
    told.push_back(&each);
    text += each.sentence;
    const Waiting* next = nullptr;
    if (each.needs.size() != 1) {
      for (const auto& [end, is_sender] : each.needs)
        for (const Waiting* holder : holders[end])
          if (!next && !is_told(holder)) next = holder;
      return next;
    }
    const auto& [end, is_sender] = each.needs[0];
    text += std::string(", whose ") + (is_sender ? "sender " : "receiver ");
    const std::vector<const Waiting*>& of = holders[end];
    for (const Waiting* holder : of)
      if (!next && !is_told(holder)) next = holder;
    if (of.empty()) text += "is not held by any fibril";
    else text += "is held by " + (next ? next : of[0])->name;
    if (of.size() > 1) text += " and " + std::to_string(of.size() - 1) + " more";
    return next;
  };
  const auto root = std::find_if(all.begin(), all.end(), [](const Waiting& each) { return each.is_root; });
  for (const Waiting* each = root == all.end() ? nullptr : &*root; each && told.size() < told_max;) each = tell(*each);
  for (const Waiting& each : all)
    if (told.size() < told_max && !is_told(&each)) tell(each);
  if (fibrils > told.size()) text += "; and " + std::to_string(fibrils - told.size()) + (fibrils - told.size() == 1 ? " more fibril" : " more fibrils");
  return text;
}

}  // namespace

void tell_deadlock(Processor& home, SessionState& session) {
  if (!session.root) return;
  const std::uint64_t id = session.root->id;
  const std::uint32_t slices = session.root->slices;
  survey<std::vector<Waiting>>(
      home, session, [&session](Processor& processor) { return waiting_on(processor, session); },
      [&session, id, slices](std::vector<std::vector<Waiting>> answers) {
        if (!session.root || session.root->id != id || session.root->slices != slices) return;
        std::vector<Waiting> all;
        for (std::vector<Waiting>& answer : answers) std::move(answer.begin(), answer.end(), std::back_inserter(all));
        session.fail_all({ErrorKind::deadlock, who_waits(all, session.fibrils.load())});
      });
}

void DeadlockWatch::look(Processor& home, SessionState& session) {
  if (home.part_of(session).outside > 0) return forget();
  const std::uint64_t now_ns = monotonic_ns();
  if (next_ns_ == 0) {                           // others may yet send something
    pause_ns_ = first_pause_ns;
    next_ns_ = home.scheduler().has_workers() ? now_ns + pause_ns_ : now_ns;
    session.quiescence.forget();
  }
  if (now_ns < next_ns_) return;
  session.quiescence.ask(home, session);
  if (session.quiescence.is_proven()) {
    session.quiescence.forget();
    tell_deadlock(home, session);
    return forget();
  }
  pause_ns_ = std::min(pause_ns_ * 2, last_pause_ns);
  next_ns_ = now_ns + pause_ns_;
}

}  // namespace m31::runtime
