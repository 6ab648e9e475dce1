#include "runtime/remote/call_server.h"

#include <poll.h>

#include <ranges>

#include "kernel/data/codec.h"
#include "runtime/constellation/remote_calls.h"
#include "runtime/node/node.h"
#include "runtime/offload/code_cache.h"
#include "runtime/offload/turn_state.h"
#include "runtime/scheduler/session_state.h"
#include "runtime/wire/value_codec.h"

namespace m31::runtime {

namespace {

constexpr std::size_t call_batch_bytes = std::size_t{64} << 10;
constexpr std::uint64_t call_batch_ns = 10'000'000;

class CallServer final : private CodeSource, private KeptRoots {
 public:
  CallServer(int socket, NodeOptions options) : socket_(socket), node_(std::move(options)) {
    state_.node = &node_;
    state_.fibrils_max = node_.options().fibrils_max;
    state_.code = this;
    state_.kept = this;
    state_.sink = &sink_;
    state_.home = node_.scheduler().claim_processor();
    state_.errors = std::make_shared<UnreceivedErrors>(*state_.home);
    state_.home->enter();
    watcher_ = start_quiet_thread([this] { interrupt_at_hangup(); });
  }

  ~CallServer() {
    ::shutdown(socket_, SHUT_RDWR);
    watcher_.join();
    state_.errors->close();
    state_.home->forget_session(state_);
    state_.home->leave();
    node_.scheduler().give_back(*state_.home);
  }

  void serve() {
    FrameReader reader(call_message_bytes_max);
    while (const auto frame = await_frame(socket_, reader)) {
      const auto request = codec::decode<CallRequest>(*frame);
      if (!request) return;
      for (const std::string& cell : request->cells) code_.add(cell);
      const auto restored = vm::restore(request->state, CodeCache::find_in, &code_, {}, {});
      if (!restored) return;
      // A call may have waited for a slow login until the shell gave it up.
      if (pollfd hangup{.fd = socket_, .events = POLLRDHUP}; ::poll(&hangup, 1, 0) > 0) return vm::destroy(*restored);
      if (request->has_input) return run_with_input(*restored, reader);
      run(*restored);
    }
  }

 private:
  const code::FnCode* find(std::string_view identity) override { return CodeCache::find_in(&code_, identity, 0); }
  std::string listing(std::string_view) override { return {}; }
  std::optional<std::string> exported_cell(std::size_t) override { return std::nullopt; }
  void each_kept(const std::function<void(vm::Fibril&)>&) override {}

  void interrupt_at_hangup() {
    for (pollfd hangup{.fd = socket_, .events = POLLRDHUP}; ::poll(&hangup, 1, -1) <= 0;) continue;
    state_.interrupted.store(true);
    state_.home->interrupt();
  }

  void run(vm::Fibril* vm) {
    Processor& processor = *state_.home;
    cell_.generation = ++state_.generation;
    processor.make_runnable(state_.make_root(vm, cell_));
    for (processor.run_once(); state_.root_state == SessionState::Root::running; processor.run_once()) {
      if (state_.interrupted) state_.kill_running_cell();
      if (due_ns_ && processor.now_ns() >= due_ns_) send_batch();
      if (state_.root_state == SessionState::Root::running) processor.idle(due_ns_);
    }
    vm = state_.root->vm;
    if (state_.root_state == SessionState::Root::trapped) batch_.raised = encode_value(vm::error_datum(*vm));
    state_.forget_root();
    vm::destroy(vm);
    batch_.is_last = true;
    if (!state_.interrupted) send_batch();
  }

  void run_with_input(vm::Fibril* vm, FrameReader& reader) {
    input_ = make_socket_pair();
    state_.stdin_fd = input_.theirs.get();
    std::thread pump = start_quiet_thread([&] {
      while (const auto frame = await_frame(socket_, reader))
        if (frame->empty() || !write_all(input_.ours.get(), *frame)) break;
      ::shutdown(input_.ours.get(), SHUT_WR);
    });
    run(vm);
    // Closing a socket with unread input would lose the last answer, so the shell closes first.
    ::shutdown(input_.ours.get(), SHUT_RDWR);
    pump.join();
    while (await_frame(socket_, reader)) continue;
  }

  void on_event(const Event& event) {
    if (event.kind == Event::Kind::value) items_.write(event.value);
    for (const syntax::Diagnostic& warning : event.diagnostics) batch_.warnings.push_back(warning.message);
    // This is the standard error of a program.
    if (event.kind == Event::Kind::note)
      for (const auto line : std::views::split(event.text, '\n') | std::views::take(ToldWarnings::told_max + 1))
        if (!line.empty()) batch_.warnings.emplace_back(line.begin(), line.end());
    if (due_ns_ == 0) due_ns_ = monotonic_ns() + call_batch_ns;
    if (items_.size() >= call_batch_bytes) send_batch();
  }

  void send_batch() {
    batch_.items = items_.take();
    write_frame(socket_, codec::encode(std::exchange(batch_, {})));
    due_ns_ = 0;
  }

  const int socket_;
  SocketPair input_;
  Node node_;
  CodeCache code_;
  Cell cell_;
  SessionState state_;
  const EventSink sink_ = [this](const Event& event) { on_event(event); };
  CallBatch batch_;
  ValueWriter items_;
  std::uint64_t due_ns_ = 0;  // of the batch; 0: it is empty
  std::thread watcher_;
};

}  // namespace

void serve_calls(int socket, NodeOptions options) { CallServer(socket, std::move(options)).serve(); }

}  // namespace m31::runtime
