#include "runtime/sessions/remote/call_server.h"

#include <poll.h>

#include <csignal>
#include <initializer_list>

#include "kernel/data/codec.h"
#include "kernel/shipping/received_code.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/cluster/constellation/remote_calls.h"
#include "runtime/cluster/offload/slice.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/cluster/wire/value_codec.h"
#include "runtime/drivers/store/fs.h"
#include "runtime/execution/inspect/error_places.h"
#include "runtime/execution/node/free_memory.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/sandbox_accounting.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/sessions/remote/call_answers.h"
#include "runtime/sessions/remote/call_reader.h"

namespace m31::runtime {

namespace {

// A time of 0 stands for never.
std::uint64_t earliest(std::initializer_list<std::uint64_t> times_ns) {
  std::uint64_t first_ns = 0;
  for (const std::uint64_t time_ns : times_ns)
    if (time_ns != 0 && (first_ns == 0 || time_ns < first_ns)) first_ns = time_ns;
  return first_ns;
}

// Returns null unless the call comes from a slice that has limits.
std::shared_ptr<Sandbox> sandbox_with(const std::vector<SliceLimit>& limits) {
  if (limits.size() != resource_count) return nullptr;
  std::array<std::int64_t, resource_count> amounts{};
  std::ranges::transform(limits, amounts.begin(), &SliceLimit::limit);
  const std::shared_ptr<Sandbox> sandbox(new Sandbox(nullptr, std::nullopt, amounts, monotonic_ns()),
                                         [](Sandbox* made) { made->drop(); });
  sandbox->set_slice(std::make_shared<Slice>(nullptr, std::size_t{0}));
  for (std::size_t i = 0; i < resource_count; ++i) sandbox->charge(static_cast<Resource>(i), limits[i].used);
  return sandbox;
}

class CallServer final : private CodeSource, private KeptRoots {
 public:
  CallServer(int socket, NodeOptions options) : socket_(socket), node_(std::move(options)) {
    state_.node = &node_;
    state_.fibril_limit.set(node_.options().fibrils_max, has_spare_memory);
    state_.incarnation_high = random_word();
    state_.incarnation_low = random_word();
    state_.code = this;
    state_.kept = this;
    state_.home = node_.scheduler().claim_processor();
    state_.errors = std::make_shared<UnreceivedErrors>(*state_.home);
    state_.home->enter();
  }

  ~CallServer() {
    state_.errors->close();
    if (Driver* const fs = node_.driver_if_made("fs"))
      static_cast<FsDriver*>(fs)->retire(state_.incarnation_high, state_.incarnation_low);
    state_.home->forget_session(state_);
    state_.home->leave();
    node_.scheduler().give_back(*state_.home);
  }

  void serve() {
    CallReader reader(socket_, state_);
    while (const auto request = reader.next_request()) {
      code_.add(request->code);
      code_.compile_all();
      const auto restored = vm::restore(request->state, shipping::ReceivedCode::find_in, &code_, {}, {});
      if (!restored) return;
      // A call may have waited for a slow login until the shell gave it up.
      if (pollfd hangup{.fd = socket_, .events = POLLRDHUP}; ::poll(&hangup, 1, 0) > 0) return vm::destroy(*restored);
      if (request->has_input) state_.stdin_fd = reader.input();
      state_.runs_program_of_login = request->kind != CallKind::library;
      state_.kept_variables = request->keeps_variables ? vm::KeptVariables::copies : vm::KeptVariables::none;
      if (request->kind == CallKind::resident) state_.inbox = &reader.inbox();
      state_.interrupted ? vm::destroy(*restored) : run(*restored, request->kind, sandbox_with(request->limits).get());
      state_.inbox = nullptr;
      if (request->has_input) reader.drop_input();
    }
    write_frame(socket_, codec::encode(CallBatch{.is_stopped = true}));
    write_frame(socket_, codec::encode(CallBatch{.errors = node_.io().jobs().await_stopped(), .is_stopped = true}));
  }

 private:
  const code::FnCode* find(std::string_view identity) override { return code_.find(identity); }
  std::string listing(std::string_view) override { return {}; }
  std::optional<std::string> exported_cell(std::size_t) override { return std::nullopt; }
  void each_kept(const std::function<void(vm::Fibril&)>&) override {}

  // A function of the program may spawn fibrils that fail, or that wait for ever. Returns when to look again, or 0.
  std::uint64_t watch_fibrils(Processor& processor) {
    state_.errors->tell(state_, processor.now_ns());
    if (state_.next_trouble) state_.fail_all(std::move(*std::exchange(state_.next_trouble, nullptr)));
    state_.reclaim.look_if_due(processor, state_);
    processor.is_idle() ? deadlocks_.look(processor, state_) : deadlocks_.forget();
    return earliest({deadlocks_.next_look_ns(), state_.reclaim.next_look_ns(), state_.errors->next_ns()});
  }

  void run(vm::Fibril* vm, CallKind kind, Sandbox* sandbox) {
    Processor& processor = *state_.home;
    const bool is_of_program = kind != CallKind::library;
    CallAnswers answers(socket_, kind, state_.inbox, sandbox);
    const EventSink sink = [&](const Event& event) { answers.add(event); };
    state_.sink = &sink;
    state_.lacks_store = is_of_program && !node_.options().uses_shared_store;
    cell_.generation = ++state_.generation;
    FibrilRecord& root = state_.make_root(vm, cell_);
    if (sandbox) SandboxAccounting(root).enter_as_root(*sandbox);
    processor.make_runnable(root);
    const auto is_running = [this] { return state_.root_state == SessionState::Root::running; };
    for (processor.run_once(); is_running(); processor.run_once()) {
      if (state_.interrupted) state_.kill_running_cell();
      answers.send_if_due(processor.now_ns(), processor.is_idle());
      const std::uint64_t look_ns = is_of_program && is_running() ? watch_fibrils(processor) : 0;
      if (is_running()) processor.idle(earliest({answers.due_ns(), look_ns}));
    }
    vm = state_.root->vm;
    std::string raised = error_of_root(*vm), exceeded = sandbox ? limit_that_ended(*vm, *sandbox) : "";
    std::string raised_at = raised.empty() ? "" : encode_places(vm::take_trace(*vm));
    state_.forget_root();
    if (is_of_program || state_.interrupted) end_other_fibrils();
    vm::destroy(vm);
    if (!are_all_jobs_stopped()) answers.send_last(std::move(raised), std::move(raised_at), std::move(exceeded));
    state_.sink = nullptr;
  }

  // Returns an empty string if the function has succeeded, and its last writes have too.
  std::string error_of_root(vm::Fibril& vm) const {
    if (state_.root_state == SessionState::Root::trapped) return encode_value(vm::error_datum(vm));
    if (state_.root_state != SessionState::Root::unflushed) return {};
    const vm::Slot error = vm::make_error(vm::heap_of(vm), state_.trouble->kind, state_.trouble->message);
    return encode_value(vm::read(types::basic(types::TypeKind::any), error));
  }

  // Returns the message of that limit, or an empty string. The number of the sandbox would mean nothing to the shell.
  std::string limit_that_ended(vm::Fibril& vm, const Sandbox& sandbox) const {
    if (state_.root_state != SessionState::Root::trapped || !vm::is_killed(vm)) return {};
    const data::Datum error = vm::error_datum(vm);
    for (std::size_t i = 0; i < resource_count; ++i)
      if (const std::string text = sandbox.describe(static_cast<Resource>(i));
          error.items.at(0).items.at(0).text.view() == text)
        return text.substr(0, text.find(" of the sandbox")) + " of the slice is used up";
    return {};
  }

  void end_other_fibrils() {
    state_.errors->tell_all(state_);
    state_.forget_trouble();
    state_.stop_all();
    state_.policies.clear();
    state_.forget_sandboxes();
  }

  const int socket_;
  Node node_;
  shipping::ReceivedCode code_;
  Cell cell_;
  SessionState state_;
  DeadlockWatch deadlocks_;
};

}  // namespace

void serve_calls(int socket, NodeOptions options) { CallServer(socket, std::move(options)).serve(); }

}  // namespace m31::runtime
