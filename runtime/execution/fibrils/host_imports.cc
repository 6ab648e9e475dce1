// The operation behind `fs.import`. Its first argument is a stream that has not been read, or a list of the files of
// other nodes (share/m31/imports.m31).
#include "kernel/words/streams/text_stream.h"
#include "runtime/drivers/store/import_job.h"
#include "runtime/drivers/store/stored_driver.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/host_streams.h"
#include "runtime/execution/imports/import_connections.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

// The shell stores less than this before agents have started their processes.
constexpr std::uint64_t shared_import_bytes_min = std::uint64_t{16} << 20;

// A key of S3 may contain a question mark.
std::string_view path_of_address(std::string_view address) {
  if (!address.starts_with("s3://")) address = address.substr(0, address.find_first_of("?#"));
  return address.substr(std::min(address.find('/', address.find("://") + 3), address.size()));
}

// Returns the producer of the stream's files, or why they cannot be imported.
std::expected<std::shared_ptr<ChunkProducer>, const char*> add_listed_files(vm::Slot lines, ImportRequest& request) {
  words::TextStream* const stream = words::TextStream::behind(lines);
  if (stream && !stream->can_use())
    return std::unexpected("this stream was used before: a stream can be used only once");
  const auto* const source = stream ? dynamic_cast<const FlowSource*>(stream->source()) : nullptr;
  const bool has_objects = source && source->flow()->from == Flow::From::objects;
  if (!source || (source->flow()->from != Flow::From::files && !has_objects))
    return std::unexpected(
        "fs.import only stores files that come directly from `files(..)` or `http.files(..)`, and "
        "`files(.., on:)` has to be written in its call; store the lines of any other stream with `fs.save`");
  if (stream->stages() != std::vector{words::Stage::lines})
    return std::unexpected("fs.import stores whole files: pass it `files(..)` directly, with no stages after it");
  const Flow& flow = *source->flow();
  if (flow.tables.needs_log())
    return std::unexpected(
        "without its log, the files of this Delta table have deleted rows or other names of columns; import its log "
        "too, with a pattern such as \"table/**\", or store its rows with `parquet | fs.save(..)`");
  for (std::size_t i = 0; i < flow.paths.size(); ++i)
    request.items.push_back({path_from(flow.folder, flow.paths[i]),
                             {},
                             stored_path(has_objects ? path_of_address(flow.paths[i]) : flow.paths[i]),
                             flow.sizes.empty() ? 0 : flow.sizes[i]});
  request.progress->total = flow.total;
  if (has_objects) request.objects = {source->producer(), source->flow()};
  std::shared_ptr<ChunkProducer> producer = flow.sizes.empty() ? nullptr : source->producer();
  stream->hand_on();
  return producer;
}

// Each is a node, a folder in the store, a path and a size.
void add_files_of_nodes(const data::Datum& files, ImportRequest& request) {
  for (const data::Datum& file : files.items) {
    const auto text = [&](std::size_t i) { return std::string(file.items[i].text.view()); };
    request.items.push_back(
        {text(2), text(0), text(1) + stored_path(text(2)), static_cast<std::uint64_t>(file.items[3].integer)});
    request.progress->total += request.items.back().size_bytes;
  }
}

}  // namespace

vm::HostStatus FibrilHost::import_files(vm::HostCall& call) {
  if (flush_first(call)) return vm::HostStatus::blocked;
  FibrilRecord& fibril = record_of(call.fibril);
  Node& node = node_of(fibril);
  auto request = std::make_shared<ImportRequest>();
  ImportSharing sharing{nullptr, fibril.sandbox ? fibril.sandbox->slice() : nullptr,
                        node.options().place != Place::automatic};
  bool uses_agents = call.types[0]->kind == types::TypeKind::list;
  if (uses_agents) {
    if (fibril.sandbox && !fibril.sandbox->only_slices())
      return call.raise(ErrorKind::denied, "fs.import: `on:` cannot be used in a sandbox");
    add_files_of_nodes(vm::read(call.types[0], call.args[0]), *request);
  } else {
    const auto producer = add_listed_files(call.args[0], *request);
    if (!producer) return call.raise(ErrorKind::value_error, producer.error());
    sharing.files = *producer;
    const bool is_restricted = request->objects.flow && fibril.sandbox;
    if (const std::string refusal = is_restricted ? refusal_to_read(call.fibril, "http") : ""; !refusal.empty())
      return call.raise(ErrorKind::denied, refusal);
    // An agent does not know `http.only`, and would follow any redirection.
    uses_agents = sharing.files && (!is_restricted || fibril.sandbox->attenuations("http").empty()) &&
                  (sharing.uses_this_machine || request->progress->total >= shared_import_bytes_min);
  }
  if (uses_agents && node.constellation())
    request->agents = connect_importers(node.io(), *node.constellation(), std::move(sharing));
  Call question = question_of(call, "stored.import");
  for (std::uint32_t i = 1; i < call.arg_count; ++i) question.args.push_back(vm::read(call.types[i], call.args[i]));
  request->progress->from = Flow::From::files;
  fibril.part->session->watch(request->progress);
  const auto pending = processor_.open_call(fibril, FibrilState::calling);
  limit_call(fibril, pending);
  static_cast<StoredDriver&>(*node.driver("stored"))
      .start_import(std::move(question), std::move(request), [pending](Reply reply) {
        pending->processor->deliver(
            [pending, reply = std::move(reply)] { pending->processor->on_reply(*pending, reply); });
      });
  return vm::HostStatus::blocked;
}

}  // namespace m31::runtime
