#include "runtime/sessions/durable/host_streams.h"

#include <numeric>

#include "kernel/data/codec.h"
#include "kernel/data/rows.h"
#include "runtime/cluster/wire/value_codec.h"
#include "runtime/drivers/parquet/parquet_source.h"
#include "runtime/drivers/sources/follow_source.h"
#include "runtime/drivers/store/record_pages.h"
#include "runtime/drivers/store/stored_driver.h"
#include "runtime/execution/fibrils/host_streams.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

struct SavedFiles {
  bool is_stored = false;
  std::uint64_t machine = 0;
  std::vector<std::string> paths;
  std::vector<FileStamp> stamps;
  std::string folder;
  std::string followed;  // If the files are followed, it takes the place of the three fields above.
  auto fields() { return std::tie(is_stored, machine, paths, stamps, folder, followed); }
};

struct SavedRecords {
  std::string operation, arguments;
  std::vector<const types::Type*> types;
  const types::Type* result_type = nullptr;
  store::View view;
  std::uint64_t fibril = 0;
  RecordPages::Position position;
  auto fields() {
    return std::tie(operation, arguments, types, result_type, view.branch, view.at, view.may_be_stale, fibril,
                    position);
  }
};

// A change of permissions or of the number of links does not count.
bool has_same_contents(const FileStamp& before, const FileStamp& now) {
  return before.size_bytes == now.size_bytes && before.inode == now.inode && before.modified_ns == now.modified_ns;
}

FileStamp present_stamp(const std::string& path) {
  struct stat status {};
  return ::stat(path.c_str(), &status) == 0 ? FileStamp::of(status) : FileStamp();
}

std::uint64_t bytes_of_first(const SavedFiles& files, std::size_t count) {
  const auto add = [](std::uint64_t sum, const FileStamp& stamp) { return sum + stamp.size_bytes; };
  return std::accumulate(files.stamps.begin(), files.stamps.begin() + static_cast<std::ptrdiff_t>(count),
                         std::uint64_t{0}, add);
}

}  // namespace

std::optional<std::string> HostStreams::describe(const vm::ChunkSource& source, bool is_unread) {
  const auto* const files = dynamic_cast<const FlowSource*>(&source);
  if (!files || !files->is_saved()) return std::nullopt;
  const Flow& flow = *files->flow();
  if ((is_unread && flow.has_begun) || flow.paths.size() > codec::items_max) return std::nullopt;
  if (flow.is_followed)
    return files->producer()->position().transform([&](const std::string& position) {
      return codec::encode(SavedFiles{.machine = machine_, .followed = position});
    });
  return codec::encode(SavedFiles{flow.from == Flow::From::stored, machine_, flow.paths, flow.stamps, flow.folder}) +
         flow.tables.encode();
}

std::expected<words::Counted<vm::ChunkSource>, std::string> HostStreams::reopen(std::string_view description,
                                                                                const words::StreamMark& from) {
  SavedFiles saved;
  TableFacts tables;
  if (!codec::read(description, saved) || !tables.decode(description)) saved = {};
  const std::size_t count = saved.paths.size();
  if (saved.followed.empty() && (from.text >= count || saved.stamps.size() != count))
    return std::unexpected("its position is malformed");
  if (!saved.is_stored && saved.machine != machine_) return std::unexpected("its files are on another machine");
  if (!saved.followed.empty()) return resume_following(saved.followed);
  Node& node = *session_.node;
  words::Counted<FlowSource> source;
  if (saved.is_stored) {
    const auto opened = static_cast<StoredDriver&>(*node.driver("stored")).reopen_flow(saved.paths);
    if (!opened) return std::unexpected(opened.error().message);
    source.reset(make_source(opened->producer, opened->flow, make_wake));
  } else {
    auto files = std::make_shared<FileList>(saved.paths, saved.stamps);
    files->set_folder(saved.folder);
    if (sandbox_) files->charge_to(hold(*sandbox_));
    for (std::string& path : saved.paths) path = path_from(saved.folder, path);
    files->pin(identities_of_parts(saved.paths));
    source.reset(make_files_source(node.io(), std::move(files), make_wake, bytes_of_first(saved, count)));
  }
  for (std::size_t i = from.text; i < count; ++i)
    if (!has_same_contents(saved.stamps[i],
                           saved.is_stored ? source->flow()->stamps[i] : present_stamp(saved.paths[i])))
      return std::unexpected(saved.paths[i] + " has changed since it was opened");
  source->ask(refusal_to_read, saved.is_stored ? "fs" : "host");
  source->flow()->tables = std::move(tables);
  source->flow()->done = bytes_of_first(saved, from.text) + from.offset;
  session_.watch(source->flow());
  return source;
}

std::expected<words::Counted<vm::ChunkSource>, std::string> HostStreams::resume_following(std::string_view position) {
  const auto warn = [this](const std::string& warning) {
    session_.emit({.kind = Event::Kind::note, .text = "warning: " + data::without_controls(warning) + "\n"});
  };
  const auto opened = resume_followed_files(session_.node->io(), position, sandbox_ ? hold(*sandbox_) : nullptr, warn);
  if (!opened) return std::unexpected("its position is malformed");
  words::Counted<FlowSource> source(make_source(opened->producer, opened->flow, make_wake));
  source->ask(refusal_to_read_live, "host");
  return source;
}

words::Counted<vm::ColumnSource> HostStreams::open_parquet(vm::ChunkSource& reopened) {
  return words::Counted<vm::ColumnSource>(make_parquet_source(static_cast<FlowSource&>(reopened), refusal_to_read));
}

std::optional<std::string> HostStreams::save_records(vm::HostObject& stream) {
  const RecordPages* const pages = RecordPages::behind(stream);
  if (!pages) return std::nullopt;
  const Call& question = pages->question();
  return codec::encode(SavedRecords{question.operation, encode_value(data::Datum::of_items(question.args)),
                                    question.types, question.result_type, question.view, question.fibril,
                                    pages->position_of(static_cast<const formats::RecordReader&>(stream))});
}

words::Counted<vm::HostObject> HostStreams::restore_records(std::string_view bytes) {
  auto saved = codec::decode<SavedRecords>(bytes);
  data::Datum arguments;
  if (!saved || !ValueReader(saved->arguments).read(arguments) || arguments.items.empty()) return nullptr;
  auto flow = std::make_shared<Flow>();
  flow->from = Flow::From::space;
  flow->paths.emplace_back(arguments.items[0].text.view());
  session_.watch(flow);
  Call question{.operation = saved->operation,
                .args = std::move(arguments.items),
                .types = saved->types,
                .result_type = saved->result_type,
                .fibril = saved->fibril,
                .view = saved->view};
  return words::Counted<vm::HostObject>(RecordPages::open(*session_.node->driver("fs"), std::move(question), flow,
                                                          make_wake, refusal_to_read, std::move(saved->position)));
}

}  // namespace m31::runtime
