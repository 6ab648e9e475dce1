// Operations by name: a few are answered here, at once; all others go to the driver that serves them, and the fibril
// waits for the reply.
#include <unistd.h>

#include <algorithm>
#include <ctime>

#include <fmt/format.h>

#include "kernel/base/ensure.h"
#include "kernel/data/query_text.h"
#include "kernel/data/rows.h"
#include "kernel/data/secret_text.h"
#include "kernel/jit/jit.h"
#include "kernel/types/local_read.h"
#include "kernel/words/streams/text_stream.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/base/processes/beside.h"
#include "runtime/drivers/environment_variables.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/json_loader.h"
#include "runtime/drivers/objects/object_driver.h"
#include "runtime/drivers/sh/program_environment.h"
#include "runtime/drivers/store/authors.h"
#include "runtime/drivers/store/fs_call.h"
#include "runtime/drivers/store/fs_transaction.h"
#include "runtime/drivers/store/record_pages.h"
#include "runtime/drivers/store/store_write.h"
#include "runtime/drivers/store/stored_driver.h"
#include "runtime/drivers/sources/shared_input.h"
#include "runtime/drivers/sources/stream_source.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/host_lineage.h"
#include "runtime/execution/fibrils/host_names.h"
#include "runtime/execution/fibrils/host_observe.h"
#include "runtime/execution/fibrils/host_secrets.h"
#include "runtime/execution/fibrils/host_steering.h"
#include "runtime/execution/fibrils/host_streams.h"
#include "runtime/execution/fibrils/host_tasks.h"
#include "runtime/execution/fibrils/program_arguments.h"
#include "runtime/execution/fibrils/untyped_writes.h"
#include "runtime/execution/fibrils/unread_streams.h"
#include "runtime/cluster/launchers/build_id.h"
#include "runtime/execution/node/node.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/isolation/sandbox/attenuation.h"
#include "runtime/isolation/sandbox/sandbox.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

using vm::HostCall;
using vm::HostStatus;

namespace {

using Builtin = code::OperationHandler;

// Most operations are named after their driver, but these after their capability.
std::string_view driver_of(std::string_view operation) {
  if (operation == "host.sql") return "jam";
  if (operation == "sh.task") return "task";
  return operation == "sh.python" ? "python" : operation.substr(0, operation.find('.'));
}

// The input may stay open for ever, so a script does not wait for a fibril that reads it.
std::string refusal_to_read_stdin(vm::Fibril& vm, std::string_view capability) {
  record_of(vm).is_awaited = false;
  return refusal_to_read(vm, capability);
}

// The cells of a session count as one fibril.
// args: the name, the value, and whether it has one. Bash exports functions under names such as BASH_FUNC_f%%.
HostStatus set_variable(HostCall& call, const std::string& name) {
  const std::string_view value = vm::text_of(call.args[1]);
  if (!is_variable_name(name) && !(name.starts_with("BASH_FUNC_") && is_variable_value(name) && !name.contains('=')))
    return call.raise(ErrorKind::value_error, about_variable_name(name));
  if (!is_variable_value(value)) return call.raise(ErrorKind::value_error, "the value of " + name + " contains a NUL byte or is too long");
  change_variable(name, call.args[2] ? std::optional<std::string>(value) : std::nullopt);
  return call.answer(0);
}

std::uint64_t owner_of_reader(const vm::Fibril& vm) { return record_of(vm).is_root ? 0 : record_of(vm).id; }

bool prints_directly(SessionState& session, const Processor& processor, std::string_view line) {
  if (session.home != &processor || !session.sink || !session.takes_line || !session.takes_line(line)) return false;
  session.has_spoken = true;
  return true;
}

}  // namespace

std::function<void()> make_wake(vm::Fibril& vm) {
  const AttachedSection attached;
  FibrilRecord& fibril = record_of(vm);
  auto call = fibril.state == FibrilState::streaming ? fibril.extra().call : this_driver_thread.processor->open_call(fibril, FibrilState::streaming);
  return [call] {
    call->processor->mailbox().post([call] {
      FibrilRecord* fibril = call->processor->close_call(*call);
      if (!fibril) return;
      call->processor->resume_again(*fibril);
    });
  };
}

std::string refusal_to_read(vm::Fibril& vm, std::string_view capability) {
  const FibrilRecord& fibril = record_of(vm);
  return fibril.sandbox ? fibril.sandbox->refusal(capability) : std::string();
}

void FibrilHost::warn(const vm::Fibril& vm, std::string_view message) {
  const AttachedSection attached;
  const FibrilRecord& fibril = record_of(vm);
  if (is_muted(fibril)) message = "code in a sandbox caused a warning, which is shown only if the sandbox grants `print`";
  const ToldWarnings::Answer answer = fibril.part->session->warnings.ask(fibril.cell->generation, message);
  if (answer == ToldWarnings::Answer::keep) return;
  Event event{.kind = Event::Kind::diagnostics};
  syntax::Diagnostic& warning = event.diagnostics.emplace_back();
  warning.severity = syntax::Severity::warning;
  warning.message = answer == ToldWarnings::Answer::tell ? data::without_controls(message) : "there are more warnings like these, which are not shown";
  processor_.say(fibril, std::move(event));
}

data::MakeJsonParser FibrilHost::json_parser_maker() { return make_json_parser; }

HostStatus FibrilHost::operation(HostCall& call, std::string_view name) {
  const AttachedSection attached;
  if (const FibrilRecord& fibril = record_of(call.fibril); name == "print" && !fibril.sandbox) {
    if (flush_first(call)) return HostStatus::blocked;
    if (prints_directly(*fibril.part->session, processor_, vm::text_of(call.args[0]))) return call.answer(0);
  }
  const code::HostOperation* const declared = code::find_operation(name);
  if (!declared) return call.raise(ErrorKind::unknown, std::string(name) + ": this operation is not declared");
  if (record_of(call.fibril).part->session->lacks_store && declared->capability == "fs") [[unlikely]]
    return call.raise(ErrorKind::denied, "`fs` cannot be used on another node, where it would be another store: use `--store shared` and a member of its constellation, or store the results in the shell");
  const bool may_be_stale = core::is_local_read(name);
  name = core::without_consistency(name);
  if (record_of(call.fibril).sandbox && !declared->capability.empty()) [[unlikely]] {
    bool is_done = false;
    HostStatus status = admit(call, name, is_done);
    if (!is_done && status == HostStatus::done) status = do_operation(call, name, declared->handler, may_be_stale);
    return finish_recorded(call, status);
  }
  return do_operation(call, name, declared->handler, may_be_stale);
}

HostStatus FibrilHost::do_operation(HostCall& call, std::string_view name, Builtin handler, bool may_be_stale) {
  if (handler != Builtin::write) note_unversioned_input(call, name);
  // A transaction ignores `may_be_stale`, since it could not commit after a stale read.
  if (is_transacting(record_of(call.fibril)) && joins_transaction(name)) [[unlikely]] return in_transaction(call, name);
  if (name.starts_with("host.") || name.starts_with("stored.")) look_at_path(processor_, call, name);
  SessionState& session = *record_of(call.fibril).part->session;
  switch (handler) {
    case Builtin::net:
      if (flush_first(call)) return HostStatus::blocked;
      if (const auto status = name_operation(call, name)) return *status;
      if (const std::string_view why = refusal_of_network(record_of(call.fibril).sandbox, name); !why.empty())
        return call.raise(ErrorKind::denied, why);
      [[fallthrough]];
    case Builtin::instruction:
    case Builtin::driver: return buffer_untyped_write(call, name) ? call.answer(0) : call_driver(call, name, may_be_stale);
    case Builtin::sandbox: return sandbox_operation(call, name);
    case Builtin::remote: return remote(call, name);
    case Builtin::fibril: return own_operation(call, name);
    case Builtin::scope: return scope_operation(call, name);
    case Builtin::resident: return resident_operation(processor_, call, name);
    case Builtin::print:
      if (flush_first(call)) return HostStatus::blocked;
      processor_.say(record_of(call.fibril), {.kind = Event::Kind::output, .text = std::string(vm::text_of(call.args[0])) + "\n"});
      return after_output(call);
    case Builtin::cd: {
      const std::string given(vm::text_of(call.args[0]));
      if (name == "shell.setVariable") return set_variable(call, given);
      const std::lock_guard lock(session.face_mutex);
      const std::string folder = given == "-" ? session.last_folder : given, here = logical_folder();
      if (const int error = folder.empty() || folder.contains('\0') ? ENOENT : change_folder(folder)) {
        const Failure failure = file_failure("enter", folder, error);
        return call.raise(failure.kind, failure.message);
      }
      change_variable("OLDPWD", session.last_folder = here);
      return call.answer(0);
    }
    case Builtin::args: {
      std::vector<data::Datum> texts;
      const std::lock_guard lock(session.face_mutex);
      for (const std::string& each : session.arguments) texts.push_back(data::Datum::of_text(std::string_view(each)));
      return call.answer(vm::build(vm::heap_of(call.fibril), call.result_type, data::Datum::of_items(std::move(texts))));
    }
    case Builtin::duck: return call.answer(vm::make_string(vm::heap_of(call.fibril), beside_executable("m31-duck")));
    case Builtin::progress:
      session.counted.store(call.args[0], std::memory_order_relaxed);
      session.to_count.store(call.args[1], std::memory_order_relaxed);
      return call.answer(0);
    case Builtin::script: return call.answer(vm::make_string(vm::heap_of(call.fibril), record_of(call.fibril).cell->name));
    case Builtin::show: return show(call, name);
    case Builtin::variable:
      if (name == "variable.refresh") return call.answer(session.kept ? session.kept->refresh_view(record_of(call.fibril), call.args[0]) : 0);
      if (name == "variable.ofFrame")
        return record_of(call.fibril).is_root ? session.kept->read_frame_variable(call) : call.raise(ErrorKind::denied, "`:debug` is not open");
      if (name == "variable.keepStream") {
        keep_unread_stream(call.fibril, std::string(vm::text_of(call.args[0])), session, record_of(call.fibril).sandbox);
        return call.answer(0);
      }
      return call.answer(vm::make_string(vm::heap_of(call.fibril), record_of(call.fibril).is_root ? session.kept->size_of(vm::text_of(call.args[0])) : ""));
    case Builtin::bytecode: {
      // The session's own code is read by the thread that checks it.
      if (session.home != &processor_ || !record_of(call.fibril).is_root)
        return call.raise(ErrorKind::unknown, "shell.bytecode: only the program itself can ask for its code, not a fibril that it started");
      const std::string_view name = vm::text_of(call.args[0]);
      std::string listing = session.code->listing(name);
      if (listing.empty())
        listing = "`" + std::string(name) + "` has no bytecode: it is native, or it is generic and has not been called yet\n";
      processor_.say(record_of(call.fibril), {.kind = Event::Kind::output, .text = std::move(listing)});
      return call.answer(0);
    }
    case Builtin::exit: {
      if (flush_first(call)) return HostStatus::blocked;
      const auto status = static_cast<std::int64_t>(call.args[0]);
      if (status < 0 || status > 255)
        return call.raise(ErrorKind::value_error, "shell.exit: the status must be from 0 to 255, not " + std::to_string(status));
      processor_.report_trouble(session, {ErrorKind::killed, "the program has called shell.exit", static_cast<int>(status)});
      // It waits for its end.
      FibrilRecord& fibril = record_of(call.fibril);
      processor_.block_on_external(fibril, FibrilState::sleeping);
      processor_.set_timer(fibril, monotonic_ns() + std::uint64_t{3600} * 1'000'000'000);
      return HostStatus::blocked;
    }
    case Builtin::stop:
      if (!record_of(call.fibril).is_root || record_of(call.fibril).sandbox)
        return call.raise(ErrorKind::denied, "shell.stop cannot be called in a spawned fibril or in a sandbox: use `sys.kill` there");
      session.stops_all_after_cell = true;
      return call.answer(0);
    case Builtin::info: return call.answer(vm::make_string(vm::heap_of(call.fibril), fmt::format("m31 {}\n{}", build_id(), jit::status())));
    case Builtin::existed: return ask_whether_existed(processor_, call);
    case Builtin::inspect: return inspect(call, name);
    case Builtin::move: return flush_first(call) ? HostStatus::blocked : move_fibril(processor_, call, name);
    case Builtin::policy: return policy_operation(processor_, call, name);
    case Builtin::seal: return name != "secret.seal" && flush_first(call) ? HostStatus::blocked : seal_secret(processor_, call, name);
    case Builtin::secret: return secret_operation(processor_, call, name);
    case Builtin::snapshot: return take_snapshot(call);
    case Builtin::clone: return start_clone(call);
    case Builtin::observe: return flush_first(call) ? HostStatus::blocked : observe(processor_, call, name);
    case Builtin::task: return task_operation(call, name);
    case Builtin::trace: return trace(call, name);
    case Builtin::sleep:
      if (flush_first(call)) return HostStatus::blocked;
      return sleep(call);
    case Builtin::begin: return begin_transaction(call);
    case Builtin::pause: return pause_after_conflict(call);
    case Builtin::flush:
      if (!is_transacting(record_of(call.fibril)) && flush_first(call)) return HostStatus::blocked;
      return call.answer(0);
    case Builtin::write: return write(call, name);
    case Builtin::clock_now: return call.answer(time_of(CLOCK_REALTIME));
    case Builtin::clock_ticks: return call.answer(time_of(CLOCK_MONOTONIC) + session.ticks_offset_ns);
    case Builtin::random_float: return call.answer(vm::slot_of_float(random_fraction()));
    case Builtin::random_int: {
      const auto from = static_cast<std::int64_t>(call.args[0]), to = static_cast<std::int64_t>(call.args[1]);
      if (from >= to) return call.raise(ErrorKind::value_error, "random.int: the range from " + std::to_string(from) + " up to " + std::to_string(to) + " is empty");
      return call.answer(call.args[0] + random_below(call.args[1] - call.args[0]));
    }
    case Builtin::stdin_: {
      std::lock_guard lock(session.face_mutex);
      if (!session.stdin_stream) {
        const int fd = session.open_stdin ? session.open_stdin() : session.stdin_fd;
        FlowSource* const source = make_fd_source(node_of(record_of(call.fibril)).io(), fd, "standard input", make_wake);
        source->flow()->may_read_again = isatty(fd) == 1;
        session.watch(source->flow());
        session.stdin_stream = std::make_shared<SharedInput>(source, owner_of_reader);
      }
      FlowSource* const reader = make_next_reader(session.stdin_stream, make_wake);
      reader->ask(refusal_to_read_stdin, "stdin");
      return call.answer(vm::make_handle(vm::heap_of(call.fibril), reader));
    }
    case Builtin::files: return open_files(call);
    case Builtin::follow: return flush_first(call) ? HostStatus::blocked : follow_files(processor_, call);
    case Builtin::write_part: return write_part(call);
    case Builtin::save: return save_part(call, name);
    case Builtin::objects: return open_objects(call);
    case Builtin::records: return open_space(call, name, may_be_stale);
    case Builtin::stored_files: return open_stored(call);
    case Builtin::stored_import: return import_files(call);
    case Builtin::sh_start: return open_program(call, name);
    case Builtin::sh_flow: return flow_through_program(call, name);
    case Builtin::sh_map: return flush_first(call) ? HostStatus::blocked : map_through_program(call, sandbox_for_program(call));
    case Builtin::sh_stop: return stop_program(call);
    case Builtin::sh_lines: return lines_of_program(call);
    case Builtin::sh_output: return output_of_program(call);
    case Builtin::sh_write: return write_to_program(call);
    case Builtin::sh_close: return close_program_input(call);
    case Builtin::sh_status: return status_of_program(call);
    case Builtin::sh_keep: return keep_program(call);
  }
  return HostStatus::raised;
}

// What a face shows otherwise than as lines of text.
HostStatus FibrilHost::show(HostCall& call, std::string_view name) {
  if (name == "print.place") {
    return call.answer(vm::make_string(vm::heap_of(call.fibril), fmt::format("{:016x}{:016x}", random_word(), random_word())));
  }
  if (flush_first(call)) return HostStatus::blocked;
  Event event;
  if (name == "print.page")
    event = {.kind = Event::Kind::page, .text = std::string(vm::text_of(call.args[0]))};
  else if (name == "print.write")  // A second argument marks the text as data.
    event = {.kind = Event::Kind::output, .text = std::string(vm::text_of(call.args[0])), .done = call.arg_count == 1 && !record_of(call.fibril).sandbox};
  else if (name == "print.error")
    event = {.kind = Event::Kind::note, .text = std::string(vm::text_of(call.args[0]))};
  else if (name == "print.clear")
    event = {.kind = Event::Kind::clear, .done = call.args[0]};
  else if (name == "shell.setBinding")
    event = {.kind = Event::Kind::setting, .setting = setting::Binding{std::string(vm::text_of(call.args[0])), std::string(vm::text_of(call.args[1]))}};
  else if (name == "shell.setKeymap")
    event = {.kind = Event::Kind::setting, .setting = setting::Keymap{call.args[0] != 0}};
  else if (name == "shell.setTables")
    event = {.kind = Event::Kind::setting, .setting = data::TableSettings::of(call.args[0], static_cast<std::int64_t>(call.args[1]))};
  else if (name == "print.rows")
    event = {.kind = Event::Kind::rows, .text = std::string(vm::text_of(call.args[0])), .done = call.args[1]};
  else if (name == "print.row" || name == "print.preview")
    event = {.kind = name == "print.row" ? Event::Kind::value : Event::Kind::progress, .type = call.types[0], .value = vm::read(call.types[0], call.args[0])};
  else
    event = {.kind = Event::Kind::view, .text = std::string(vm::text_of(call.args[1])), .type = call.types[0], .value = vm::read(call.types[0], call.args[0])};
  processor_.say(record_of(call.fibril), std::move(event));
  return after_output(call);
}

// Backpressure: on another processor, a fibril may print faster than the session's shows it.
HostStatus FibrilHost::after_output(HostCall& call) {
  constexpr std::uint64_t backlog_max = 4096, wait_ns = 10'000'000;
  FibrilRecord& fibril = record_of(call.fibril);
  const SessionState& session = *fibril.part->session;
  *call.result = 0;
  if (session.home == &processor_ || session.messages_in_flight.load(std::memory_order_relaxed) < backlog_max) return HostStatus::done;
  processor_.block_on_external(fibril, FibrilState::sleeping);
  processor_.set_timer(fibril, monotonic_ns() + wait_ns);
  return HostStatus::blocked;
}

HostStatus FibrilHost::sleep(HostCall& call) {
  FibrilRecord& fibril = record_of(call.fibril);
  const auto wait_ns = static_cast<std::int64_t>(call.args[0]);
  processor_.block_on_external(fibril, FibrilState::sleeping);
  processor_.set_timer(fibril, monotonic_ns() + static_cast<std::uint64_t>(wait_ns > 0 ? wait_ns : 0));
  return HostStatus::blocked;
}

Call FibrilHost::question_of(HostCall& call, std::string_view name) {
  FibrilRecord& fibril = record_of(call.fibril);
  Call question;
  question.operation = name;
  question.types.assign(call.types.begin(), call.types.end());
  question.result_type = call.result_type;
  question.fibril = fibril.id;
  question.session_high = fibril.part->session->incarnation_high;
  question.session_low = fibril.part->session->incarnation_low;
  if (name.starts_with("fs.") && is_write(name)) {
    store::Author author = author_of_write(call.fibril);
    author.node = node_of(fibril).author_name();
    question.author = std::make_shared<const store::Author>(std::move(author));
  }
  add_lineage(call, question);
  if (fibril.sandbox && name.starts_with("fs.")) question.view = view_in(fibril.sandbox);
  if (fibril.sandbox && name.starts_with("http.") && !fibril.sandbox->attenuations("http").empty())
    question.allows = [sandbox = hold(*fibril.sandbox)](const Url& url) {
      return std::ranges::all_of(sandbox->attenuations("http"), [&](const Attenuation* restriction) { return restriction->allows(url); });
    };
  return question;
}

void FibrilHost::ask_driver(Driver& driver, FibrilRecord& fibril, Call question) {
  auto pending = processor_.open_call(fibril, FibrilState::calling);
  limit_call(fibril, pending);
  if (driver.name() == "fs") processor_.poll_for_reply(*pending);
  const auto asking = driver.name() == "stdin" ? fibril.part->session->question_token : nullptr;
  if (driver.name() == "sh" || driver.name() == "python")
    question.show_errors = [pending](std::string text) {
      pending->processor->mailbox().post([pending, text = std::move(text)] {
        if (pending->fibril) show_errors(*pending->processor, *pending->fibril, text);
      });
    };
  driver.call(std::move(question), [this, pending, asking](Reply reply) {
    pending->processor->deliver([this, pending, reply = std::move(reply)] {
      pending->processor->on_reply(*pending, reply);
    });
  });
}

HostStatus FibrilHost::call_driver(HostCall& call, std::string_view name, bool may_be_stale) {
  if (flush_first(call)) return HostStatus::blocked;
  Driver* driver = node_of(record_of(call.fibril)).driver(driver_of(name));
  if (!driver) return call.raise(ErrorKind::unknown, std::string(name) + ": this operation is not available here");
  Call question = question_of(call, name);
  question.view.may_be_stale = may_be_stale;
  const bool has_secret_headers = name == "http.sendSecret", runs_program = name.starts_with("sh.");
  for (std::uint32_t i = 0; i < call.arg_count - has_secret_headers; ++i)
    if (!runs_program || !is_program_options(call.types[i])) question.args.push_back(vm::read(call.types[i], call.args[i]));
  // A server refuses such an answer by itself, because an error here would end the fibril that serves the whole route.
  const bool is_answer = name.starts_with("net.repl") || name == "net.emit";
  for (const data::Datum& arg : question.args)
    if (const data::Datum* const secret = is_answer ? nullptr : data::secret_in(arg))
      return call.raise(ErrorKind::denied, data::refusal_of_secret(*secret, "stored or sent out"));
  if (has_secret_headers) {
    auto headers = secret_headers_of(call);
    if (!headers) return call.raise(headers.error().kind, headers.error().message);
    question.secret_headers = std::move(*headers);
  }
  if (name == "host.write" || name == "host.append" || name == "stored.write")
    if (const std::string why = refusal_of_plain_text(vm::text_of(call.args[0]), vm::text_of(call.args[1])); !why.empty())
      return call.raise(ErrorKind::value_error, why);
  if (name == "fs.watch") record_of(call.fibril).extra().has_watched = true;
  if (name.starts_with("stdin.")) processor_.say(record_of(call.fibril), {.kind = Event::Kind::pause});
  if (runs_program) {
    auto options = program_options_of(call);
    if (!options) return call.raise(options.error().kind, options.error().message);
    question.program = std::move(*options);
    question.sandbox = sandbox_for_program(call);
  }
  if (Sandbox* around = record_of(call.fibril).sandbox; around && (driver->name() == "jam" || driver->name() == "host" || name == "task.collect"))
    question.sandbox = hold(*around);
  if (name == "net.bind") question.sandbox = hold(*static_cast<Sandbox*>(vm::as<vm::Handle>(call.args[2])->object));
  if (Journal* const journal = processor_.journal(); journal && is_write(name))
    journal->hold(processor_.open_call(record_of(call.fibril), FibrilState::calling), {StoreWrite::Kind::call, std::move(question)});
  else
    ask_driver(*driver, record_of(call.fibril), std::move(question));
  return HostStatus::blocked;
}

FlowOpened FibrilHost::await_flow(HostCall& call, std::string_view capability) {
  auto pending = processor_.open_call(record_of(call.fibril), FibrilState::calling);
  return [pending, capability, pattern = pattern_of_flow(call)](std::expected<OpenedFlow, Failure> opened) {
    if (opened) opened->flow->pattern = pattern;
    pending->processor->deliver([pending, capability, opened = std::move(opened)] {
      if (!opened) return pending->processor->on_reply(*pending, std::unexpected(opened.error()));
      for (const std::string& warning : opened->warnings)
        if (pending->fibril) pending->processor->host().warn(*pending->fibril->vm, warning);
      FlowSource* source = make_source(opened->producer, opened->flow, make_wake);
      source->ask(refusal_to_read, capability);
      pending->processor->on_flow(*pending, source, opened->flow);
    });
  };
}

HostStatus FibrilHost::open_stored(HostCall& call) {
  if (flush_first(call)) return HostStatus::blocked;
  auto& driver = static_cast<StoredDriver&>(*node_of(record_of(call.fibril)).driver("stored"));
  const std::string pattern(vm::text_of(call.args[0]));
  Sandbox* const sandbox = record_of(call.fibril).sandbox;
  const auto may_enter = [held = sandbox ? hold(*sandbox) : nullptr](const std::string& folder) { return may_read_below(held.get(), true, folder); };
  driver.open_flow(pattern, may_enter, vm::read(call.types[1], call.args[1]), await_flow(call, "fs"));
  return HostStatus::blocked;
}

HostStatus FibrilHost::open_objects(HostCall& call) {
  if (flush_first(call)) return HostStatus::blocked;
  FibrilRecord& fibril = record_of(call.fibril);
  Call question = question_of(call, "http.files");
  for (std::uint32_t i = 0; i < call.arg_count; ++i) question.args.push_back(vm::read(call.types[i], call.args[i]));
  if (fibril.sandbox) question.sandbox = hold(*fibril.sandbox);
  static_cast<ObjectDriver&>(*node_of(fibril).driver("objects")).open_flow(std::move(question), await_flow(call, "http"));
  return HostStatus::blocked;
}

HostStatus FibrilHost::open_space(HostCall& call, std::string_view name, bool may_be_stale) {
  if (flush_first(call)) return HostStatus::blocked;
  Driver* fs = node_of(record_of(call.fibril)).driver("fs");
  Call pages = question_of(call, name == "fs.records" ? "fs.page" : name == "fs.history" ? "fs.versions" : "fs.versionsAny");
  pages.view.may_be_stale = may_be_stale;
  pages.args.push_back(vm::read(call.types[0], call.args[0]));
  pages.result_type = types::list_of(call.result_type->args[0]);
  Call count = pages;
  count.operation = "fs.count";
  for (std::uint32_t i = 1; i < call.arg_count; ++i) pages.args.push_back(vm::read(call.types[i], call.args[i]));
  // The first call only has to fail where the pages would. In a view, counting would read the whole space.
  if (name != "fs.records" || !pages.view.is_present()) {
    count = pages;
    count.args.push_back(data::Datum::of_text(""));
  }
  auto pending = processor_.open_call(record_of(call.fibril), FibrilState::calling);
  fs->call(std::move(count), [pending, fs, pages = std::move(pages)](Reply reply) {
    pending->processor->deliver([pending, fs, pages, reply = std::move(reply)] {
      if (!reply) return pending->processor->on_reply(*pending, reply);
      auto flow = std::make_shared<Flow>();
      flow->from = Flow::From::space;
      flow->paths.emplace_back(pages.args[0].text.view());
      flow->total = static_cast<std::uint64_t>(reply->integer);
      flow->about.uri = "/fs/" + data::as_uri_path(flow->paths[0]);
      pending->processor->on_flow(*pending, RecordPages::open(*fs, pages, flow, make_wake, refusal_to_read, {}), flow);
    });
  });
  return HostStatus::blocked;
}

// The reply to a call that opens a flow.
void Processor::on_flow(PendingCall& pending, vm::HostObject* adopted, std::shared_ptr<Flow> flow) {
  FibrilRecord* waiting = close_call(pending);
  if (!waiting) return adopted->drop();
  if (journal_) journal_->opened(*waiting, *flow);
  note_opened_flow(*waiting, *flow);
  waiting->part->session->watch(std::move(flow));
  resume(*waiting, vm::make_handle(vm::heap_of(*waiting->vm), adopted));
}

}  // namespace m31::runtime
