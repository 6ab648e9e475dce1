#include "runtime/constellation/remote_calls.h"

#include <algorithm>

#include "runtime/wire/codec.h"

namespace m31::runtime {

namespace {
// On one node. A call that has begun to answer is a flow, whose reader may wait for a later call: it does not count.
constexpr int unanswered_calls_max = 64, idle_processes_max = 4;
constexpr std::size_t batches_ahead = 4;
}  // namespace

RemoteCalls::CallId RemoteCalls::start(SessionId session, std::string node, std::string state) {
  const CallId id = ++last_id_;
  io_.post([this, id, session, node = std::move(node), state = std::move(state)]() mutable {
    calls_[id] = {session, node, std::move(state)};
    waiting_[node].push_back(id);
    start_waiting(node);
  });
  return id;
}

void RemoteCalls::next(CallId id, std::function<void(Batch)> take) {
  io_.post([this, id, take = std::move(take)]() mutable {
    calls_.at(id).take = std::move(take);
    deliver(calls_.at(id));
  });
}

void RemoteCalls::end(CallId id) {
  io_.post([this, id] {
    if (Process* process = calls_.extract(id).mapped().process) remove(*process);
  });
}

void RemoteCalls::forget(SessionId session) {
  if (last_id_ == 0) return;
  io_.post([this, session] {
    processes_.remove_if([&](const Process& each) { return each.session == session && !each.call; });
  });
}

void RemoteCalls::start_waiting(const std::string& node) {
  const auto is_unanswered = [&](const Process& each) { return each.node == node && !each.has_answered; };
  for (auto& queue = waiting_[node]; !queue.empty(); queue.pop_front()) {
    if (std::ranges::count_if(processes_, is_unanswered) >= unanswered_calls_max) return;
    if (!calls_.contains(queue.front())) continue;
    OpenCall& call = calls_[queue.front()];
    if (const auto found = process_for(call)) {
      Process& process = *(call.process = *found);
      const CallRequest request{constellation_.cells(call.session, process.cells), std::move(call.state)};
      process.call = queue.front();
      process.has_answered = false;
      process.cells += request.cells.size();
      process.stream->send(codec::encode(request));
    } else {
      call.batches.emplace_back(std::unexpected(found.error()));
      deliver(call);
    }
  }
}

std::expected<RemoteCalls::Process*, Failure> RemoteCalls::process_for(const OpenCall& call) {
  for (Process& process : processes_)
    if (!process.call && process.session == call.session && process.node == call.node) return &process;
  TunnelEnd end = constellation_.open(call.node, Service::call, {});
  if (!end.socket.is_open())
    return std::unexpected(
        Failure{ErrorKind::io_error, "nothing was done, for " + end.closing.get().text, EHOSTUNREACH});
  Process& process = processes_.emplace_back(call.session, call.node, end.closing);
  FrameStream::Handlers handlers{[this, &process](std::string_view frame) { on_frame(process, frame); },
                                 [this, &process](const std::string& why) { on_end(process, why); }};
  process.stream = std::make_unique<FrameStream>(io_.loop(), std::move(end.socket), Fd(), call_message_bytes_max,
                                                 std::move(handlers));
  return &process;
}

void RemoteCalls::on_frame(Process& process, std::string_view frame) {
  auto batch = codec::decode<CallBatch>(frame);
  if (!batch || !process.call) return on_end(process, "a malformed answer");
  OpenCall& call = calls_.at(process.call);
  process.has_answered = true;
  if (batch->is_last) {
    process.call = 0;
    process.stream->pause(false);
    call.process = nullptr;
  }
  call.batches.emplace_back(std::move(*batch));
  deliver(call);
  start_waiting(call.node);
  const auto is_idle = [&](const Process& each) { return each.node == call.node && !each.call; };
  if (!process.call && std::ranges::count_if(processes_, is_idle) > idle_processes_max) remove(process);
}

void RemoteCalls::on_end(Process& process, const std::string& why) {
  if (process.call) {
    const TunnelClosing closing = closing_or(process.closing, why);
    const std::string reason = closing.kind == TunnelClosing::Kind::done ? "its process there has died" : closing.text;
    OpenCall& call = calls_.at(process.call);
    call.process = nullptr;
    call.batches.emplace_back(std::unexpected(
        closing.kind == TunnelClosing::Kind::refused
            ? Failure{ErrorKind::denied, reason}
            : Failure{ErrorKind::unknown,
                      "no answer came, so it may have been done wholly, in part or not at all: " + reason}));
    deliver(call);
  }
  remove(process);
}

void RemoteCalls::remove(Process& process) {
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
