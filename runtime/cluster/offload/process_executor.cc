#include "runtime/cluster/offload/process_executor.h"

#include <algorithm>

#include "runtime/cluster/offload/turn_call.h"

namespace m31::runtime {

namespace {
constexpr auto withdrawal_grace = std::chrono::milliseconds(50), warm_up_delay = std::chrono::milliseconds(1000);
constexpr std::size_t bundle_overhead_bytes = 256;
}  // namespace

ProcessExecutor::~ProcessExecutor() { loop_.cancel_timer(warm_up_timer_); }

void ProcessExecutor::handle(ToWorker message) {
  std::visit([this](auto& body) { on(body); }, message);
}

std::size_t ProcessExecutor::turns() const {
  return waiting_.size() +
         std::ranges::count_if(processes_, [](const Process& each) { return each.is_busy && !each.is_withdrawn; });
}

std::size_t ProcessExecutor::held_bytes() const {
  std::size_t bytes = bundle_bytes_ + calls_.held_bytes();
  for (const TurnOrder& order : waiting_) bytes += order.state_bytes();
  for (const Process& process : processes_)
    if (const FrameStream* frames = process.child.frames()) bytes += frames->held_bytes();
  return bytes;
}

void ProcessExecutor::on(AddCode& added) {
  std::vector<std::string>& bundles = bundles_[added.session];
  bundle_bytes_ += bundles.emplace_back(encode(std::move(added))).size() + bundle_overhead_bytes;
  // A process is made ready for turns, but not for a short program that only makes calls on many nodes.
  if (processes_.empty() && warm_up_timer_.second == 0)
    warm_up_timer_ = loop_.add_timer(deadline_after(warm_up_delay), [this] {
      warm_up_timer_ = {};
      if (processes_.empty()) start_process();
    });
  for (Process& process : processes_) send_bundles(process);
}

void ProcessExecutor::on(ForgetSession& ended) {
  for (const std::string& bundle : bundles_[ended.session]) bundle_bytes_ -= bundle.size() + bundle_overhead_bytes;
  bundles_.erase(ended.session);
  for (Process& process : processes_) send_bundles(process);
}

void ProcessExecutor::on(TurnOrder& order) {
  waiting_.push_back(std::move(order));
  start_turns();
}

void ProcessExecutor::on(RecallTurn& recall) {
  Process* process = running(recall.id);
  if (!process || std::exchange(process->is_recalled, true)) return;
  process->child.frames()->send(encode(recall));
  calls_.cancel(process->call);
}

void ProcessExecutor::on(WithdrawTurn& withdrawal) {
  std::erase_if(waiting_, [&](const TurnOrder& order) { return order.id == withdrawal.id; });
  Process* process = running(withdrawal.id);
  if (!process) return;
  process->is_withdrawn = true;
  process->child.frames()->send(encode(withdrawal));
  calls_.cancel(process->call);
  process->child.abandon_after(withdrawal_grace);
}

ProcessExecutor::Process* ProcessExecutor::running(TurnId turn) {
  for (Process& process : processes_)
    if (process.is_busy && !process.is_withdrawn && process.turn == turn) return &process;
  return nullptr;
}

ProcessExecutor::Process* ProcessExecutor::start_process() {
  Process& process = processes_.emplace_back();
  const auto started = process.child.supervise(
      loop_, turn_command(options_.program, options_.process_bytes_max, true),
      {turn_message_bytes_max, [this, &process](std::string_view frame) { on_frame(process, frame); },
       [this, &process](int wait_status) { remove(process, wait_status); }});
  if (!started) {
    options_.log("turn", "cannot start a process: " + options_.program + ": " + system_message(started.error()));
    processes_.pop_back();
    return nullptr;
  }
  send_bundles(process);
  return &process;
}

void ProcessExecutor::send_bundles(Process& process) {
  if (process.is_busy) return;
  std::erase_if(process.bundles, [&](const auto& each) {
    if (!bundles_.contains(each.first)) process.child.frames()->send(encode(ForgetSession{each.first}));
    return !bundles_.contains(each.first);
  });
  for (const auto& [session, bundles] : bundles_)
    for (std::size_t& sent = process.bundles[session]; sent < bundles.size(); ++sent)
      process.child.frames()->send(bundles[sent]);
}

void ProcessExecutor::start_turns() {
  for (; !waiting_.empty(); waiting_.pop_front()) {
    const auto idle = std::ranges::find(processes_, false, &Process::is_busy);
    if (idle == processes_.end() && processes_.size() >= options_.processes_max) return;
    if (Process* process = idle == processes_.end() ? start_process() : &*idle) {
      process->is_busy = true;
      process->turn = waiting_.front().id;
      process->child.frames()->send(encode(std::move(waiting_.front())));
    } else {
      done_({waiting_.front().id, TurnEnd::crashed});
    }
  }
}

// A process has one call at a time, so one that has been taken over cannot pile them up.
void ProcessExecutor::on_call(Process& process, std::string_view call) {
  calls_.cancel(process.call);
  const bool is_wanted = process.is_busy && !process.is_recalled && !process.is_withdrawn;
  process.call = calls_.ask(is_wanted ? call : "", [&process](std::string_view answer) {
    if (FrameStream* frames = process.child.frames()) frames->send(turn_answer_tag + std::string(answer));
  });
}

void ProcessExecutor::on_frame(Process& process, std::string_view frame) {
  if (frame.starts_with(turn_call_tag)) return on_call(process, frame.substr(1));
  auto result = decode_result(frame);
  if (!result || !process.is_busy || result->id != process.turn) return process.child.abandon();
  if (result->end == TurnEnd::unreadable || result->end == TurnEnd::too_large)
    options_.log("turn", "refused a turn: " + std::string(describe(result->end)));
  process.child.cancel_timer();
  process.is_busy = process.is_recalled = false;
  if (!std::exchange(process.is_withdrawn, false)) done_(std::move(*result));
  send_bundles(process);
  start_turns();
}

void ProcessExecutor::remove(Process& process, int wait_status) {
  calls_.cancel(process.call);
  if (!process.is_withdrawn) {
    options_.log("turn", "a process " + ending_text(wait_status));
    if (process.is_busy) done_({process.turn, TurnEnd::crashed});
  }
  processes_.remove_if([&](const Process& each) { return &each == &process; });
  start_turns();
}

}  // namespace m31::runtime
