#include "runtime/cluster/constellation/remote_calls.h"

#include <algorithm>
#include <csignal>

#include "kernel/data/codec.h"
#include "kernel/vm/state_code.h"
#include "runtime/base/io/descriptor_limit.h"

namespace m31::runtime {

namespace {
// On one node. A call that has begun to answer is a flow, whose reader may wait for a later call: it does not count.
constexpr int unanswered_calls_max = 64, idle_processes_max = 4;
constexpr std::size_t batches_ahead = 4, unsent_input_bytes_max = std::size_t{256} << 10, descriptors_per_call = 5;
constexpr std::chrono::seconds idle_time_max{20};
// A node that is silent must not delay Ctrl-C. Its programs get SIGHUP when it notices that the tunnel is closed.
constexpr std::chrono::milliseconds signal_answer_within{500};

std::string signal_frame(int signal) { return {static_cast<char>(CallFrame::signal), static_cast<char>(signal)}; }
}  // namespace

std::string RemoteCalls::choose_node(std::span<const Constellation::Candidate> candidates) {
  const std::lock_guard lock(busy_mutex_);
  const auto load = [this](const Constellation::Candidate& node) {
    return static_cast<double>(busy_[node.name]) / node.cores;
  };
  const std::string& name = std::ranges::min_element(candidates, {}, load)->name;
  ++busy_[name];
  return name;
}

std::map<std::string, unsigned> RemoteCalls::open_calls() {
  const std::lock_guard lock(busy_mutex_);
  return busy_;
}

RemoteCalls::CallId RemoteCalls::start(std::string node, Order order) {
  const CallId id = ++last_id_;
  io_.post([this, id, node = std::move(node), order = std::move(order)]() mutable {
    OpenCall& call = calls_[id] = {node, std::move(order)};
    if (call.order.limit.count() > 0)
      call.timer = io_.loop().add_timer(
          deadline_after(std::chrono::ceil<std::chrono::milliseconds>(call.order.limit)), [this, &call] {
            const std::string limit =
                data::show(types::basic(types::TypeKind::duration), data::Datum::of_int(call.order.limit.count()));
            fail(call, {ErrorKind::timeout, "the call did not end within " + limit + ", and was stopped"}, SIGTERM);
          });
    raise_descriptor_limit(descriptors_per_call * (processes_.size() + 1));
    waiting_[node].push_back(id);
    start_waiting(node);
  });
  return id;
}

void RemoteCalls::send(CallId id, std::string text, std::function<void(bool)> done) {
  io_.post([this, id, text = std::move(text), done = std::move(done)]() mutable {
    const auto call = calls_.find(id);
    if (call == calls_.end() || !call->second.process) return done(false);
    if (call->second.order.kind == CallKind::resident) return send_to_resident(call->second, text, std::move(done));
    call->second.process->stream->send(static_cast<char>(text.empty() ? CallFrame::end : CallFrame::message) + text);
    await_room(id, std::move(done));
  });
}

void RemoteCalls::send_to_resident(OpenCall& call, const std::string& frame, std::function<void(bool)> done) {
  constexpr std::size_t small_frame_bytes = 4096;
  const Process& process = *call.process;
  // A small frame goes straight to the link, which saves waking the thread that reads the tunnel.
  std::string small;
  if (frame.size() < small_frame_bytes && process.stream->unsent_bytes() == 0) append_frame(frame, small);
  if (small.empty() || !process.send_now(small)) process.stream->send(frame);
  if (frame.starts_with(static_cast<char>(CallFrame::message))) ++call.untaken;
  if (call.untaken < resident_messages_max) return done(true);
  call.senders.push_back(std::move(done));
}

void RemoteCalls::await_room(CallId id, std::function<void(bool)> done) {
  const auto call = calls_.find(id);
  const Process* const process = call == calls_.end() ? nullptr : call->second.process;
  if (!process || process->stream->unsent_bytes() < unsent_input_bytes_max) return done(process != nullptr);
  io_.loop().add_timer(deadline_after(std::chrono::milliseconds(5)),
                       [this, id, done = std::move(done)] { await_room(id, done); });
}

void RemoteCalls::stop(CallId id, int signal) {
  io_.post([this, id, signal] {
    if (const auto call = calls_.find(id); call != calls_.end())
      fail(call->second, {ErrorKind::killed, "the call was stopped"}, signal);
  });
}

void RemoteCalls::note_end(OpenCall& call) {
  io_.loop().cancel_timer(call.timer);
  for (const auto& sender : std::exchange(call.senders, {})) sender(false);
  if (std::exchange(call.is_over, true)) return;
  const std::lock_guard lock(busy_mutex_);
  --busy_[call.node];
}

void RemoteCalls::fail(OpenCall& call, Failure failure, int signal) {
  if (call.is_over) return;
  note_end(call);
  if (Process* process = std::exchange(call.process, nullptr)) process->job->stop(signal);
  call.batches.emplace_back(std::unexpected(std::move(failure)));
  deliver(call);
}

void RemoteCalls::next(CallId id, std::function<void(Batch)> take) {
  io_.post([this, id, take = std::move(take)]() mutable {
    calls_.at(id).take = std::move(take);
    deliver(calls_.at(id));
  });
}

void RemoteCalls::end(CallId id) {
  io_.post([this, id] {
    const auto call = calls_.extract(id);
    note_end(call.mapped());
    if (call.mapped().process) call.mapped().process->job->stop(SIGPIPE);
  });
}

void RemoteCalls::forget(SessionId session) {
  if (last_id_ == 0) return;
  io_.post([this, session] {
    for (auto next = processes_.begin(); next != processes_.end();)
      if (Process& process = *next++; process.session == session && !process.job) remove(process);
  });
}

void RemoteCalls::start_waiting(const std::string& node) {
  const auto is_unanswered = [&](const Process& each) { return each.node == node && !each.has_answered; };
  for (auto& queue = waiting_[node]; !queue.empty(); queue.pop_front()) {
    if (std::ranges::count_if(processes_, is_unanswered) >= unanswered_calls_max) return;
    if (!calls_.contains(queue.front()) || calls_[queue.front()].is_over) continue;
    if (are_all_jobs_stopped() && !calls_[queue.front()].order.owner.is_cleanup) return;
    OpenCall& call = calls_[queue.front()];
    if (const auto found = process_for(call)) {
      Process& process = *(call.process = *found);
      const std::vector<std::string> identities = vm::identities_in_state(call.order.state);
      const CallRequest request{constellation_.code_for(call.order.session, identities, process.code),
                                std::move(call.order.state),
                                call.order.has_input,
                                call.order.kind,
                                call.order.limits,
                                call.order.keeps_variables};
      io_.loop().cancel_timer(process.timer);
      process.call = queue.front();
      process.job = std::make_unique<Job>(io_.jobs(), call.order.owner,
                                          [this, &process](int signal) { on_stop(process, signal); });
      process.has_answered = false;
      process.stream->send(codec::encode(request));
    } else {
      fail(call, found.error(), SIGHUP);
    }
  }
}

std::expected<RemoteCalls::Process*, Failure> RemoteCalls::process_for(const OpenCall& call) {
  for (Process& process : processes_)
    if (!process.job && process.session == call.order.session && process.node == call.node) return &process;
  TunnelEnd end = constellation_.open(call.node, Service::call, codec::encode(call.order.store));
  if (!end.socket.is_open())
    return std::unexpected(
        Failure{ErrorKind::io_error, "the call was not started: " + end.closing.get().text, EHOSTUNREACH});
  Process& process = processes_.emplace_back(call.order.session, call.node, end.closing, end.send_now);
  FrameStream::Handlers handlers{[this, &process](std::string_view frame) { on_frame(process, frame); },
                                 [this, &process](const std::string& why) { on_end(process, why); }};
  process.stream = std::make_unique<FrameStream>(io_.loop(), std::move(end.socket), Fd(), call_message_bytes_max,
                                                 std::move(handlers));
  return &process;
}

void RemoteCalls::on_frame(Process& process, std::string_view frame) {
  auto batch = codec::decode<CallBatch>(frame);
  if (batch && process.is_stopped()) {
    process.has_got_signal |= batch->is_stopped;
    if (batch->is_stopped) process.job->add_errors(batch->errors);
    return;
  }
  if (!batch || !process.call) return on_end(process, "a malformed answer");
  OpenCall& call = calls_.at(process.call);
  process.has_answered = true;
  if (batch->is_last) {
    process.call = 0;
    process.job.reset();
    process.stream->pause(false);
    call.process = nullptr;
    note_end(call);
  }
  call.untaken -= std::min(call.untaken, batch->taken);
  if (call.untaken < resident_messages_max)
    for (const auto& sender : std::exchange(call.senders, {})) sender(true);
  if (!batch->is_empty()) call.batches.emplace_back(std::move(*batch));
  deliver(call);
  if (!process.call && (call.order.has_input || call.order.kind == CallKind::resident)) return remove(process);
  start_waiting(call.node);
  if (process.call) return;
  const auto is_idle = [&](const Process& each) { return each.node == call.node && !each.job; };
  // Each core may keep one too, because its Python workers take seconds to start.
  if (const auto idle = std::ranges::count_if(processes_, is_idle); idle > idle_processes_max) {
    const auto nodes = constellation_.candidates(call.node);
    if (!nodes || idle > nodes->front().cores) return remove(process);
  }
  // An open tunnel keeps a link on its relay.
  process.timer = io_.loop().add_timer(deadline_after(idle_time_max), [this, &process] { remove(process); });
}

void RemoteCalls::on_end(Process& process, const std::string& why) {
  if (!process.call) return remove(process);
  const TunnelClosing closing = closing_or(process.closing, why);
  const std::string reason =
      closing.kind == TunnelClosing::Kind::done ? "its process on that node has died" : closing.text;
  OpenCall& call = calls_.at(process.call);
  call.process = nullptr;
  remove(process);
  fail(call,
       closing.kind == TunnelClosing::Kind::refused
           ? Failure{ErrorKind::denied, reason}
           : Failure{ErrorKind::unknown,
                     "no reply was received, so the call may have run completely, in part or not at all: " + reason},
       SIGHUP);
}

void RemoteCalls::on_stop(Process& process, int signal) {
  if (const auto call = calls_.find(std::exchange(process.call, 0)); call != calls_.end())
    fail(call->second, {ErrorKind::killed, "the call was stopped"}, signal);
  process.stream->send(signal_frame(signal));
  process.stream->pause(false);
  await_exit(process);
}

void RemoteCalls::await_exit(Process& process) {
  process.timer = io_.loop().add_timer(deadline_after(cleanup_look_every), [this, &process] {
    const auto patience = process.has_got_signal ? cleanup_time + signal_answer_within : signal_answer_within;
    if (process.job->time_since_stop() >= patience) return remove(process);
    if (process.job->was_ctrl_c_pressed_again()) process.stream->send(signal_frame(SIGKILL));
    await_exit(process);
  });
}

void RemoteCalls::remove(Process& process) {
  io_.loop().cancel_timer(process.timer);
  io_.loop().defer([this, node = process.node] { start_waiting(node); });
  processes_.remove_if([&](const Process& each) { return &each == &process; });
}

void RemoteCalls::deliver(OpenCall& call) {
  if (call.take && !call.batches.empty()) {
    std::exchange(call.take, nullptr)(std::move(call.batches.front()));
    call.batches.pop_front();
  }
  if (call.process) call.process->stream->pause(call.batches.size() >= batches_ahead);
}

}  // namespace m31::runtime
