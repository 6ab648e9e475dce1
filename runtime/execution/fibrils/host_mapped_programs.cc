// The operation behind `sh.map` (kernel/dataflow/programs).
#include "kernel/data/codec.h"
#include "kernel/dataflow/programs/mapped_output.h"
#include "kernel/dataflow/splits/split_codec.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/lazy_stream.h"
#include "runtime/drivers/sh/mapped_program.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/host_streams.h"
#include "runtime/execution/fibrils/program_arguments.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

constexpr std::uint64_t mapped_block_bytes_max = std::uint64_t{64} << 20, mapped_copies_max = 256;

// A sandbox without `print` shows no standard error, but it has to report that there was a warning.
void show_errors_of_block(vm::Fibril& reader, std::string_view errors) {
  if (errors.contains(MappedProgram::warning_prefix) && is_muted(record_of(reader))) vm::warn(reader, errors);
  show_errors(reader, errors);
}

}  // namespace

// An agent does not report what a program uses up, so it would escape those limits.
bool lets_programs_leave(const Sandbox* sandbox) {
  return !sandbox || (sandbox->only_slices() && sandbox->least(Resource::time) == INT64_MAX &&
                      sandbox->least(Resource::memory) == INT64_MAX);
}

vm::HostStatus map_through_program(vm::HostCall& call, std::shared_ptr<Sandbox> sandbox) {
  enum Argument : std::uint8_t {
    input,
    command,
    block,
    lines,
    header,
    prefix,
    marker,
    jobs,
    reads,
    strictness,
    options,
    jail
  };
  const dataflow::BlockShape shape{call.args[block], call.args[lines], call.args[header],
                                   std::string(vm::text_of(call.args[prefix])),
                                   std::string(vm::text_of(call.args[marker]))};
  if (shape.marker.contains('\n') || (!shape.marker.empty() && shape.lines_per_record != 1))
    return call.raise(ErrorKind::value_error,
                      "sh.map: `marker` is the beginning of one line, and cannot be combined with `lines`");
  if (shape.bytes == 0 || shape.bytes > mapped_block_bytes_max)
    return call.raise(ErrorKind::value_error, "sh.map: `block` must be from 1 byte to 64 MiB");
  if (static_cast<std::int64_t>(shape.lines_per_record) < 1)
    return call.raise(ErrorKind::value_error,
                      "sh.map: `lines` is the number of lines in a record, and must be at least 1");
  if (call.args[jobs] > mapped_copies_max)
    return call.raise(ErrorKind::value_error, "sh.map: `jobs` must be from 1 to 256, or 0 to use all cores");
  words::TextStream* const stream = words::TextStream::behind(call.args[input]);
  if (!stream) return call.raise(ErrorKind::type_error, "sh.map: this is not a stream of strings");
  if (!stream->can_use())
    return call.raise(ErrorKind::value_error, "this stream was used before: a stream can be used only once");
  const auto given = program_options_of(call);
  if (!given) return call.raise(given.error().kind, given.error().message);

  Node& node = node_of(record_of(call.fibril));
  dataflow::BlockProgram::Settings settings{shape, static_cast<unsigned>(call.args[jobs])};
  settings.may_leave = node.constellation() && settings.copies == 0 && lets_programs_leave(sandbox.get()) &&
                       given->secret_labels.empty();
  settings.may_run_twice = call.args[jail] != 0;
  if (settings.copies == 0) settings.copies = node.mapper_threads().count();
  // Each copy may take all the memory that its sandbox has left, and waiting blocks are not charged to that.
  if (sandbox && sandbox->least(Resource::memory) != INT64_MAX) {
    settings.copies = 1;
    if (static_cast<std::int64_t>(shape.bytes) > sandbox->left(Resource::memory))
      return call.raise(ErrorKind::limit_exceeded,
                        "sh.map: the sandbox has too little memory left: pass a smaller `block`");
  }
  ShCommand run{std::string(vm::text_of(call.args[command])), call.args[jail] != 0, *given};
  run.strictness = static_cast<Strictness>(call.args[strictness]);
  auto program = std::make_shared<MappedProgram>(
      *node.driver("sh"), std::move(run), settings,
      MappedProgram::Reader{make_wake, refusal_to_read, show_errors_of_block, std::move(sandbox)});
  std::vector<std::string> paths(vm::list_count(call.args[reads]));
  for (std::size_t i = 0; i < paths.size(); ++i) paths[i] = vm::text_of(vm::list_at(call.args[reads], i));
  if (const auto packed = program->pack(paths); !packed) return call.raise(packed.error().kind, packed.error().message);
  auto* const output = new dataflow::MappedOutput(program, dataflow::BlockSource::of(*stream, shape));
  if (settings.may_leave) {
    // These agents are only sent blocks, so they need not know about any file.
    const words::Counted<FlowSource> no_files(make_files_source(node.io(), {}, nullptr));
    if (auto agents = call.fibril.host->mapper_proxies(call.fibril, *no_files))
      output->use_agents(std::move(agents), codec::encode(dataflow::SentJob{.program = program->encoded()}));
  }
  return call.answer(vm::make_stream_over(vm::heap_of(call.fibril), call.args[input], output));
}

}  // namespace m31::runtime
