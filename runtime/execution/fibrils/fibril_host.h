// FibrilHost: the mantle's side of vm::Host: what a fibril that runs on a processor may ask of the
// world. Either answered at once, or the fibril is parked and the processor completes it later.
//
// Code by theme: host_channels.cc, host_spawn.cc, host_operations.cc, host_sandboxes.cc, host_callbacks.cc,
// host_inspect.cc, host_programs.cc, tracing.cc.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "kernel/code/operations.h"
#include "kernel/vm/host.h"
#include "runtime/drivers/sources/stream_source.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::core {
struct FnInstance;
}

namespace m31::runtime {

struct Call;
class Callback;
class Channel;
class Driver;
class Processor;
struct FibrilRecord;
struct Cell;
struct PendingCall;
struct SpawnOptions;
struct Waiter;

class FibrilHost final : public vm::Host {
 public:
  explicit FibrilHost(Processor& processor) : processor_(processor) {}

  vm::HostStatus make_channel(vm::HostCall& call, std::uint32_t capacity) override;
  vm::HostStatus send(vm::HostCall& call) override;
  vm::HostStatus receive(vm::HostCall& call) override;
  vm::HostStatus close(vm::HostCall& call) override;
  vm::HostStatus spawn(vm::HostCall& call, const code::FnCode* code) override;
  vm::HostStatus parent(vm::HostCall& call, bool receiver) override;
  vm::HostStatus select(vm::HostCall& call, std::uint32_t arm_count) override;
  vm::HostStatus operation(vm::HostCall& call, std::string_view name) override;
  bool is_slice_over() override;
  bool is_to_end(const vm::Fibril& fibril) override;
  void warn(const vm::Fibril& fibril, std::string_view message) override;
  data::MakeJsonParser json_parser_maker() override;
  vm::FlowThreads* flow_threads(const vm::Fibril& fibril) override;
  vm::FlowThreads* any_flow_threads(const vm::Fibril& fibril) override;
  std::shared_ptr<vm::MapperProxies> mapper_proxies(const vm::Fibril& fibril, const vm::ChunkSource& source) override;
  bool may_pack(const vm::Fibril& fibril) override { return any_flow_threads(fibril) != nullptr; }
  std::function<void()> wake_of(vm::Fibril& fibril) override;
  bool wake_after(vm::Fibril& fibril, std::chrono::milliseconds delay) override;
  std::shared_ptr<vm::Scratch> scratch(vm::Fibril& fibril) override;
  bool pauses_live_read(vm::Fibril& fibril) override;
  vm::Insight insight(const vm::Fibril& fibril) override;
  vm::KeptVariables kept_variables(const vm::Fibril& fibril) override;
  vm::ColumnSource* open_parquet(vm::Fibril& fibril, vm::ChunkSource& files) override;

  bool tell_failure(FibrilRecord& fibril);     // whether somebody had asked for it. REQUIRES: in a sandbox
  static std::string track_in(Sandbox* sandbox, FibrilRecord* parent);   // of a fibril that begins there; empty: nobody records or replays

 private:
  friend class ReplayHost;

  // Buffered writes go out before an act that others can see. True: the fibril waits, and will ask again.
  bool flush_first(vm::HostCall& call);
  vm::HostStatus write(vm::HostCall& call, std::string_view operation);
  // ---- host_transaction.cc
  vm::HostStatus begin_transaction(vm::HostCall& call);
  vm::HostStatus in_transaction(vm::HostCall& call, std::string_view operation);
  void refuse_in_transaction(FibrilRecord& fibril);
  vm::HostStatus pause_after_conflict(vm::HostCall& call);

  bool goes_home(FibrilRecord& fibril, Channel& channel);
  void park(FibrilRecord& fibril, Channel& channel);
  template <class Pack>
  void hand_over(const vm::HostCall& call, Waiter& receiver, Pack pack_message);
  vm::HostStatus raise_value(FibrilRecord& fibril, vm::Slot boxed);
  // Ends the fibril that goes over a limit of its sandbox, and nobody else; it cannot catch that.
  vm::HostStatus end_offender(vm::HostCall& call, std::string message);
  vm::HostStatus after_queueing(vm::HostCall& call);   // a message: one too large for what is left is the sender's end
  // ---- host_spawn.cc
  struct Child {
    const core::FnInstance* function;
    const Cell* cell;
    Sandbox* sandbox;
    Channel *in = nullptr, *out = nullptr;
  };
  // Charges the session and the sandbox with one more fibril. If it returns a status instead, the call ends with that.
  std::optional<vm::HostStatus> admit_child(vm::HostCall& call, Sandbox* sandbox, const core::FnInstance& function);
  vm::Slot make_parent_channels(vm::Heap& heap, Child& child);   // Returns the parent's pair of ends.
  void start_child(vm::HostCall& call, vm::Fibril* state, const Child& child, const SpawnOptions& options);
  // ---- host_clone.cc
  vm::HostStatus take_snapshot(vm::HostCall& call);
  vm::HostStatus start_clone(vm::HostCall& call);
  // ---- host_sandboxes.cc
  vm::HostStatus make_sandbox(vm::HostCall& call);
  vm::HostStatus put_sandbox(vm::HostCall& call, std::optional<std::vector<Grant>> granted,
                         std::span<const std::int64_t, resource_count> limits, Sandbox* around, std::shared_ptr<Tape> tape);
  vm::HostStatus sandbox_operation(vm::HostCall& call, std::string_view name);
  // Of a fibril in a sandbox. is_done: what it gives is the outcome; else the operation may be done.
  vm::HostStatus admit(vm::HostCall& call, std::string_view operation, bool& is_done);
  // ---- host_callbacks.cc
  void keep_callback(FibrilRecord& owner, Sandbox& sandbox, std::string name, std::shared_ptr<Callback> callback);
  FibrilRecord* start_callback(FibrilRecord& caller, Callback& callback, const std::function<void(vm::Fibril&)>& give);   // null: too many
  vm::HostStatus call_back(vm::HostCall& call, Callback& callback, std::string_view operation);
  vm::HostStatus call_back_any(vm::HostCall& call, Callback& callback, std::string_view operation);
  bool ask_to_spawn(vm::HostCall& call, Sandbox* sandbox, std::string_view what, vm::HostStatus& status);   // true: it has to wait, or may not
  vm::HostStatus begin_recording(vm::HostCall& call, Sandbox& sandbox, std::string_view operation);
  vm::HostStatus replay_from(vm::HostCall& call, Tape& tape, std::string_view operation);
  vm::HostStatus finish_recorded(vm::HostCall& call, vm::HostStatus status);
  vm::HostStatus do_operation(vm::HostCall& call, std::string_view name, code::OperationHandler handler, bool may_be_stale);   // that may be done
  vm::HostStatus inspect(vm::HostCall& call, std::string_view name);      // sys.fibrils, sys.kill, ..
  vm::HostStatus trace(vm::HostCall& call, std::string_view name);        // trace.begin, trace.enter, profile.end, ..
  vm::HostStatus remote(vm::HostCall& call, std::string_view name);       // `on:`
  vm::HostStatus own_operation(vm::HostCall& call, std::string_view name);   // host_fibril.cc
  vm::HostStatus scope_operation(vm::HostCall& call, std::string_view name);   // host_scopes.cc
  static void limit_call(FibrilRecord& fibril, const std::shared_ptr<PendingCall>& pending);   // likewise
  vm::HostStatus call_driver(vm::HostCall& call, std::string_view name, bool may_be_stale = false);
  vm::HostStatus after_output(vm::HostCall& call);
  vm::HostStatus sleep(vm::HostCall& call);
  vm::HostStatus show(vm::HostCall& call, std::string_view name);
  Call question_of(vm::HostCall& call, std::string_view name);   // without its arguments
  void ask_driver(Driver& driver, FibrilRecord& fibril, Call question);
  vm::HostStatus write_part(vm::HostCall& call);
  vm::HostStatus save_part(vm::HostCall& call, std::string_view name);   // host_saving.cc
  vm::HostStatus open_files(vm::HostCall& call);
  FlowOpened await_flow(vm::HostCall& call, std::string_view capability);   // The fibril waits until the result is called.
  vm::HostStatus open_stored(vm::HostCall& call);
  vm::HostStatus open_objects(vm::HostCall& call);
  vm::HostStatus open_space(vm::HostCall& call, std::string_view name, bool may_be_stale);
  vm::HostStatus import_files(vm::HostCall& call);
  // Programs of the machine (host_programs.cc). The first may move what the arguments of the call are.
  std::shared_ptr<Sandbox> sandbox_for_program(vm::HostCall& call);   // to which it is charged; null: none
  vm::HostStatus open_program(vm::HostCall& call, std::string_view operation);
  vm::HostStatus flow_through_program(vm::HostCall& call, std::string_view operation);
  vm::HostStatus stop_program(vm::HostCall& call);
  vm::HostStatus lines_of_program(vm::HostCall& call);
  vm::HostStatus write_to_program(vm::HostCall& call);
  vm::HostStatus close_program_input(vm::HostCall& call);
  vm::HostStatus status_of_program(vm::HostCall& call);
  vm::HostStatus keep_program(vm::HostCall& call);

  Processor& processor_;
};

}  // namespace m31::runtime
