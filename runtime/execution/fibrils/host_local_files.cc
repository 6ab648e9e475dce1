// Streams that come from local files, and streams that are written to one.
#include <errno.h>
#include <fmt/format.h>

#include <algorithm>

#include "kernel/base/ensure.h"
#include "kernel/base/utf8.h"
#include "kernel/data/codec.h"
#include "kernel/words/streams/text_stream.h"
#include "runtime/drivers/deferred_outputs.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/saving/save_context.h"
#include "runtime/drivers/sources/file_search.h"
#include "runtime/drivers/sources/follow_source.h"
#include "runtime/drivers/sources/stream_source.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/host_lineage.h"
#include "runtime/execution/fibrils/host_saving.h"
#include "runtime/execution/fibrils/host_streams.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

// The parts of a file that are collected until it is complete. They vanish with the last handle, so an error or Ctrl-C
// leaves the old file, and a stream can be written to the file that it reads.
struct Draft final : words::NativeObject, LoggedParts {
  explicit Draft(LoggedParts earlier) : LoggedParts(std::move(earlier)) {}
  Fd file;

  void append(const std::string& path, std::string_view part) const {
    if (!write_all(file.get(), part)) throw file_failure("write", path, errno);
  }

  void add(const std::string& path, std::string_view part, bool is_last, const Sandbox* sandbox) {
    if (!file.is_open()) {
      file = or_throw(open_draft(path, sandbox));
      std::string earlier;
      for (std::uint64_t offset = 0; offset < logged_bytes; offset += SaveLog::bytes_for(earlier))
        append(path, earlier = log->read(offset, logged_bytes));
    }
    append(path, part);
    if (is_last) return or_throw(write_whole_from(path, std::exchange(file, Fd()), sandbox));
    if (log) log->write(logged_bytes, part);
  }
};

bool is_url(std::string_view text) {
  return text.starts_with("s3://") || text.starts_with("https://") || text.starts_with("http://");
}

void warn_of_pending_output(const vm::HostCall& call, std::string_view operation) {
  constexpr std::string_view readers[] = {"host.exists", "host.files",     "host.list", "host.ls",
                                          "host.read",   "host.readBytes", "host.size"};
  if (!DeferredOutputs::of_process().is_dry_run || std::ranges::count(readers, operation) == 0) return;
  const data::Datum wanted = vm::read(call.types[0], call.args[0]);
  for (const data::Datum& name : wanted.kind == data::DatumKind::text ? std::span(&wanted, 1) : std::span(wanted.items))
    if (const auto output = DeferredOutputs::of_process().pending_match(std::string(name.text.view())); !output.empty())
      return vm::warn(
          call.fibril,
          fmt::format(
              "this dry run has not made {}, so the script sees its old state, and a real run may have other tasks",
              output));
}

}  // namespace

void look_at_path(Processor& here, const vm::HostCall& call, std::string_view operation) {
  warn_of_pending_output(call, operation);
  const bool is_stored = operation.starts_with("stored.");
  const std::uint32_t at = operation == "stored.import" || operation.ends_with(".save") ? 1 : 0;
  if (at >= call.arg_count || call.types[at]->kind != types::TypeKind::string) return;
  const std::string_view path = vm::text_of(call.args[at]);
  if (!is_stored &&
      (path.starts_with("/dev/std") || path.starts_with("/dev/fd/") || path.starts_with("/proc/self/fd/")))
    here.say(record_of(call.fibril), {.kind = Event::Kind::pause});
  const std::string_view scheme = path.substr(0, path.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789"));
  // `files` reports these in its own error.
  if (scheme.empty() || !path.substr(scheme.size()).starts_with("://") || (operation == "host.files" && is_url(path)))
    return;
  vm::warn(call.fibril, fmt::format("an address that begins with {}:// is used as a path {}: `http.files` reads from "
                                    "servers and S3, and `http.save` writes there",
                                    scheme, is_stored ? "in the store" : "on this machine"));
}

std::string refusal_of_plain_text(std::string_view path, std::string_view contents) {
  constexpr std::pair<std::string_view, std::string_view> programs[] = {
      {".gz", "gzip"}, {".zst", "zstd"}, {".xz", "xz"}, {".bz2", "bzip2"}};
  const auto* const program =
      std::ranges::find_if(programs, [&](const auto& each) { return path.ends_with(each.first); });
  if (program == std::end(programs) || contents.empty() || contents.starts_with("BZh") || !words::is_valid(contents))
    return {};
  return fmt::format("cannot write {}: the text is not compressed, so {} could not read the file; `save` compresses it",
                     path, program->second);
}

// args: a pattern, or a list of paths. The host driver finds the files, and the stream reads them one after the other.
vm::HostStatus FibrilHost::open_files(vm::HostCall& call) {
  if (flush_first(call)) return vm::HostStatus::blocked;
  FibrilRecord& fibril = record_of(call.fibril);
  Node& node = node_of(fibril);
  Driver* const driver = node.driver("host");
  if (!driver) return call.raise(ErrorKind::unknown, "host.files: this operation is not available here");
  Call question = question_of(call, "host.sized");
  if (fibril.sandbox) question.sandbox = hold(*fibril.sandbox);
  const data::Datum& wanted = question.args.emplace_back(vm::read(call.types[0], call.args[0]));
  if (call.types[0]->kind == types::TypeKind::string && is_url(wanted.text.view()))
    return call.raise(ErrorKind::not_found, fmt::format("no file matches {0}: `files` reads this machine's files, and "
                                                        "http.files({0}) reads from a server",
                                                        data::show(call.types[0], wanted)));
  auto pending = processor_.open_call(fibril, FibrilState::calling);
  driver->call(std::move(question), [this, &node, pending, pattern = pattern_of_flow(call)](Reply reply) {
    pending->processor->deliver([this, &node, pending, pattern, reply = std::move(reply)] {
      if (!reply || !pending->fibril) return pending->processor->on_reply(*pending, reply);
      FoundFiles found = codec::decode<FoundFiles>(reply->text.view()).value_or(FoundFiles());
      for (const std::string& warning : found.warnings) warn(*pending->fibril->vm, warning);
      auto files = std::make_shared<FileList>(std::move(found.paths), std::move(found.stamps));
      files->pin(std::move(found.identities));
      files->set_folder(working_folder().value_or(""));
      if (Sandbox* const sandbox = pending->fibril->sandbox) files->charge_to(hold(*sandbox));
      FlowSource* const source = make_files_source(node.io(), std::move(files), make_wake, found.bytes);
      source->flow()->pattern = pattern;
      source->flow()->tables = std::move(found.tables);
      source->ask(refusal_to_read, "host");
      pending->processor->on_flow(*pending, source, source->flow());
    });
  });
  return vm::HostStatus::blocked;
}

// A source calls this before each read, so it is where the reader's cell is marked.
std::string refusal_to_read_live(vm::Fibril& vm, std::string_view capability) {
  record_of(vm).cell->has_live_stream = true;
  record_of(vm).is_awaited = false;
  return refusal_to_read(vm, capability);
}

vm::HostStatus follow_files(Processor& here, vm::HostCall& call) {
  FibrilRecord& fibril = record_of(call.fibril);
  FollowRequest request;
  if (fibril.sandbox) request.sandbox = hold(*fibril.sandbox);
  for (std::size_t i = 0; i < vm::list_count(call.args[0]); ++i)
    request.patterns.emplace_back(vm::text_of(vm::list_at(call.args[0], i)));
  if (static_cast<std::int64_t>(call.args[1]) >= 0) request.last_lines = call.args[1];
  if (fibril.part->session->is_durable) request.positions = FollowRequest::Positions::kept;
  if (call.arg_count > 2) {
    request.positions = FollowRequest::Positions::written;
    request.written_position = vm::text_of(call.args[2]);
  }
  const auto pending = here.open_call(fibril, FibrilState::calling);
  const auto warnings = std::make_shared<std::vector<std::string>>();
  request.warn = [warnings](std::string warning) { warnings->push_back(std::move(warning)); };
  open_followed_files(node_of(fibril).io(), std::move(request),
                      [pending, warnings](std::expected<OpenedFlow, Failure> opened) {
                        pending->processor->deliver([pending, warnings, opened = std::move(opened)] {
                          Processor& processor = *pending->processor;
                          if (!opened) return processor.on_reply(*pending, std::unexpected(opened.error()));
                          FibrilRecord* const waiting = processor.close_call(*pending);
                          if (!waiting) return opened->producer->abandon();
                          for (const std::string& warning : *warnings) processor.host().warn(*waiting->vm, warning);
                          FlowSource* const source = make_source(opened->producer, opened->flow, make_wake);
                          source->ask(refusal_to_read_live, "host");
                          processor.resume(*waiting, vm::make_handle(vm::heap_of(*waiting->vm), source));
                        });
                      });
  return vm::HostStatus::blocked;
}

// args: the path, the next part, a list that is empty or has the result of the last call, whether this part is the
// last.
vm::HostStatus FibrilHost::write_part(vm::HostCall& call) {
  if (flush_first(call)) return vm::HostStatus::blocked;
  const std::string path(vm::text_of(call.args[written_path]));
  if (path.contains('\0')) return call.raise(ErrorKind::not_found, "a path or name cannot contain a NUL byte");
  const data::Text part(vm::text_of(call.args[written_part]));
  const bool is_last = call.args[is_last_written] != 0;
  if (vm::list_count(call.args[written_draft]) == 0)
    if (const std::string why = refusal_of_plain_text(path, part.view()); !why.empty())
      return call.raise(ErrorKind::value_error, why);
  FibrilRecord& fibril = record_of(call.fibril);
  if (auto earlier = parts_to_begin_with(call.args[written_draft], fibril, processor_.journal()))
    call.args[written_draft] = list_with_handle(vm::heap_of(call.fibril), new Draft(std::move(*earlier)));
  auto* const begun = words::native_object<Draft>(vm::list_at(call.args[written_draft], 0));
  ENSURE(begun);
  const std::shared_ptr<Draft> draft = words::retained(*begun);
  auto pending = processor_.open_call(fibril, FibrilState::calling);
  limit_call(fibril, pending);
  const auto sandbox = fibril.sandbox ? hold(*fibril.sandbox) : nullptr;
  node_of(fibril).io().pool().submit([pending, draft, path, is_last, part, sandbox] {
    const auto added = or_failure([&] { draft->add(with_home(path), part.view(), is_last, sandbox.get()); });
    pending->processor->deliver([pending, draft, added, is_last, bytes = SaveLog::bytes_for(part.view())] {
      draft->count_part(bytes, !added || is_last);
      if (!added) return pending->processor->on_reply(*pending, std::unexpected(added.error()));
      if (FibrilRecord* const waiting = pending->processor->close_call(*pending))
        pending->processor->resume(*waiting,
                                   vm::make_handle(vm::heap_of(*waiting->vm), words::retained(*draft).release()));
    });
  });
  return vm::HostStatus::blocked;
}

}  // namespace m31::runtime
