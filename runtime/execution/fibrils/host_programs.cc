// Programs of the machine that run on while fibrils speak with them (share/m31/sh.m31), as those fibrils see them: behind a handle.
#include "kernel/base/ensure.h"
#include "kernel/vm/lazy_stream.h"
#include "runtime/base/addresses/command_words.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/drivers/sh/masked_source.h"
#include "runtime/drivers/sh/open_program.h"
#include "runtime/drivers/sh/program_flow.h"
#include "runtime/drivers/sh/sh_driver.h"
#include "runtime/drivers/sources/stream_source.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/host_databases.h"
#include "runtime/execution/fibrils/host_streams.h"
#include "runtime/execution/fibrils/program_arguments.h"
#include "runtime/execution/node/node.h"
#include "runtime/isolation/sandbox/sandbox.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/sandbox_accounting.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

using vm::HostCall;
using vm::HostStatus;

namespace {

ProgramHandle& handle_of(HostCall& call) { return *static_cast<ProgramHandle*>(vm::as<vm::Handle>(call.args[0])->object); }
OpenProgram& program_of(HostCall& call) { return static_cast<ProgramHold&>(handle_of(call)).program(); }

// The answer to a question that is asked of a program itself.
Answer answer_to(Processor& processor, FibrilRecord& fibril) {
  auto pending = processor.open_call(fibril, FibrilState::calling);
  return [pending](Reply reply) {
    pending->processor->deliver([pending, reply = std::move(reply)] { pending->processor->on_reply(*pending, reply); });
  };
}

// Streams that are no longer referenced, as after `take`, must not count against the limit on running programs.
void collect_dropped_programs(const ShDriver& driver, HostCall& call) {
  if (driver.has_many_open()) vm::collect(vm::heap_of(call.fibril));
}

// The arguments of `sh` end in the command, its options, and whether it has a jail.
std::expected<ShCommand, Failure> program_command_of(const HostCall& call, std::string_view operation) {
  if (operation.starts_with("db.")) return database_command_of(call);
  auto options = program_options_of(call);
  if (!options) return std::unexpected(options.error());
  ShCommand command{std::string(vm::text_of(call.args[call.arg_count - 3])), call.args[call.arg_count - 1] != 0, std::move(*options)};
  if (!command.options.needs_shell) command.words = split_words(command.text).value_or(std::vector<std::string>());
  return command;
}

}  // namespace

// What the fibril does not use any more is room for the program and for what that gives.
std::shared_ptr<Sandbox> FibrilHost::sandbox_for_program(HostCall& call) {
  FibrilRecord& fibril = record_of(call.fibril);
  if (!fibril.sandbox) return nullptr;
  if (fibril.sandbox->least(Resource::memory) != INT64_MAX) {
    vm::collect(vm::heap_of(call.fibril));
    SandboxAccounting(fibril).charge_memory();
  }
  return hold(*fibril.sandbox);
}

// Result: the handle.
HostStatus FibrilHost::open_program(HostCall& call, std::string_view operation) {
  if (flush_first(call)) return HostStatus::blocked;
  auto& driver = static_cast<ShDriver&>(*node_of(record_of(call.fibril)).driver("sh"));
  auto command = program_command_of(call, operation);
  if (!command) return call.raise(command.error().kind, command.error().message);
  collect_dropped_programs(driver, call);
  std::shared_ptr<Sandbox> sandbox = sandbox_for_program(call);
  auto pending = processor_.open_call(record_of(call.fibril), FibrilState::calling);
  driver.open(std::move(*command), std::move(sandbox), [pending](std::expected<std::shared_ptr<OpenProgram>, Failure> opened) {
    if (opened && (*opened)->options().is_stream) (*opened)->collect_errors();
    pending->processor->deliver([pending, opened = std::move(opened)] {
      if (!opened) return pending->processor->on_reply(*pending, std::unexpected(opened.error()));
      auto* hold = new ProgramHold(*opened);
      FibrilRecord* waiting = pending->processor->close_call(*pending);
      if (!waiting) return hold->drop();
      pending->processor->resume(*waiting, vm::make_handle(vm::heap_of(*waiting->vm), hold));
    });
  });
  return HostStatus::blocked;
}

void show_errors(Processor& processor, const FibrilRecord& fibril, std::string text) {
  if (is_muted(fibril)) return;
  if (fibril.sandbox && fibril.sandbox->try_charge(Resource::output, static_cast<std::int64_t>(text.size()), nullptr)) return;
  processor.say(fibril, {.kind = Event::Kind::note, .text = std::move(text)});
}

void show_errors(vm::Fibril& vm, std::string_view text) {
  const AttachedSection attached;
  show_errors(*this_driver_thread.processor, record_of(vm), std::string(text));
}

// The first argument is a stream of text. Result: a stream.
HostStatus FibrilHost::flow_through_program(HostCall& call, std::string_view operation) {
  if (flush_first(call)) return HostStatus::blocked;
  words::TextStream* const stream = words::TextStream::behind(call.args[0]);
  if (!stream) return call.raise(ErrorKind::type_error, "sh: this is not a stream of strings");
  if (!stream->can_use()) return call.raise(ErrorKind::value_error, "this stream was used before: a stream can be used only once");
  auto& driver = static_cast<ShDriver&>(*node_of(record_of(call.fibril)).driver("sh"));
  auto command = program_command_of(call, operation);
  if (!command) return call.raise(command.error().kind, command.error().message);
  collect_dropped_programs(driver, call);
  auto input = std::make_shared<ProgramFlow::Input>(stream->stages(), stream->is_plain_text(), stream->hand_on());
  command->options.is_stream = true;
  if (command->is_database) record_of(call.fibril).part->session->reclaim.note_query();
  std::shared_ptr<Sandbox> sandbox = sandbox_for_program(call);
  auto pending = processor_.open_call(record_of(call.fibril), FibrilState::calling);
  driver.open(std::move(*command), std::move(sandbox),
              [pending, input](std::expected<std::shared_ptr<OpenProgram>, Failure> opened) {
    if (opened) (*opened)->collect_errors();
    pending->processor->deliver([pending, input, opened = std::move(opened)] {
      if (!opened) return pending->processor->on_reply(*pending, std::unexpected(opened.error()));
      FibrilRecord* waiting = pending->processor->close_call(*pending);
      if (!waiting) return (*opened)->stop(SIGTERM);
      auto* flow = new ProgramFlow(*opened, std::move(*input), make_wake, refusal_to_read, show_errors);
      vm::Fibril& reader = *waiting->vm;
      pending->processor->resume(*waiting, vm::make_stream_over(vm::heap_of(reader), vm::pending_args(reader)[0], flow));
    });
  });
  return HostStatus::blocked;
}

HostStatus output_of_program(HostCall& call) {
  auto* const flow = new ProgramFlow(program_of(call).shared_from_this(), {{}, true, words::ChunkReader(nullptr)}, make_wake, refusal_to_read, show_errors);
  return call.answer(vm::make_handle(vm::heap_of(call.fibril), flow));
}

// args: handle, and optionally a signal.
HostStatus FibrilHost::stop_program(HostCall& call) {
  if (flush_first(call)) return HostStatus::blocked;
  handle_of(call).stop(call.arg_count > 1 ? static_cast<int>(call.args[1]) : SIGKILL);
  return call.answer(0);
}

// args: handle, whether of standard error. Result: a stream of what it writes there.
HostStatus FibrilHost::lines_of_program(HostCall& call) {
  const bool is_errors = call.args[1] != 0;
  vm::ChunkSource* source = program_of(call).read_output(is_errors, make_wake, refusal_to_read);
  if (!source) return call.raise(ErrorKind::value_error, "sh: the output of a program can be read only once");
  if (SecretMask mask(program_of(call).options()); is_errors && !mask.is_empty()) source = new MaskedSource(source, std::move(mask));
  return call.answer(vm::make_handle(vm::heap_of(call.fibril), source));
}

// args: handle, and a string, or bytes that are sent as a frame. Waits until the program has taken it.
HostStatus FibrilHost::write_to_program(HostCall& call) {
  if (flush_first(call)) return HostStatus::blocked;
  OpenProgram& program = program_of(call);
  std::string text;
  if (call.types[1]->kind == types::TypeKind::bytes) append_frame(vm::text_of(call.args[1]), text);
  else text = vm::text_of(call.args[1]);
  program.write(data::Text(std::move(text)), answer_to(processor_, record_of(call.fibril)));
  return HostStatus::blocked;
}

// args: handle. A second argument closes an output instead of the input, and says whether that is standard error.
HostStatus FibrilHost::close_program_input(HostCall& call) {
  if (flush_first(call)) return HostStatus::blocked;
  call.arg_count == 1 ? program_of(call).close_input() : program_of(call).close_output(call.args[1] != 0);
  return call.answer(0);
}

// Waits until it has ended. Result: its exit status.
HostStatus FibrilHost::status_of_program(HostCall& call) {
  program_of(call).await_status(answer_to(processor_, record_of(call.fibril)));
  return HostStatus::blocked;
}

// args: handle, then ends of channels, which the caller holds. The program runs on as long as anybody holds one of them.
HostStatus FibrilHost::keep_program(HostCall& call) {
  auto* lifetime = new ProgramLifetime(handle_of(call));
  for (std::uint32_t i = 1; i < call.arg_count; ++i) {
    vm::HostObject* end = vm::as<vm::Handle>(call.args[i])->object;
    const bool is_sender = call.types[i]->kind == types::TypeKind::sender;
    Channel& channel = is_sender ? static_cast<SenderEnd*>(end)->channel() : static_cast<ReceiverEnd*>(end)->channel();
    lifetime->retain();
    if (channel.home() == &processor_) {
      channel.keep_while_held(is_sender, lifetime);
    } else {
      // It moved away since it was made. The end that is held here keeps it alive on the way.
      end->retain();
      processor_.attach_lifetime(channel, is_sender, lifetime);
    }
  }
  lifetime->drop();
  return call.answer(0);
}

}  // namespace m31::runtime
