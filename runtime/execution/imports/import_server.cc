#include "runtime/execution/imports/import_server.h"

#include <sys/prctl.h>

#include "kernel/data/codec.h"
#include "kernel/data/conformance.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/cluster/wire/value_codec.h"
#include "runtime/drivers/store/fs_labels.h"
#include "runtime/execution/imports/import_messages.h"
#include "runtime/execution/mappers/agent/shared_texts.h"
#include "runtime/shared_store/client/remote_store.h"
#include "store/files/shared_files.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::milliseconds import_report_every{250};
// The rest of an order is returned after this time, so that its files are published, and its URLs are signed again.
constexpr std::chrono::seconds import_order_time{5};

class ImportServer {
 public:
  explicit ImportServer(int socket) : socket_(socket) {}

  [[noreturn]] void serve() {
    FrameReader reader(import_message_bytes_max);
    while (const auto order = codec::decode<ImportOrder>(await_frame(socket_, reader).value_or("")))
      write_frame(socket_, codec::encode(carry_out(*order)));
    ::_exit(0);
  }

 private:
  static ImportReport refusal(std::string why) { return {.is_last = true, .failure = std::move(why)}; }

  ImportInput::Opened open(const TextAddress& source, bool has_stamp) {
    if (!source.is_url) return ImportInput::of_file(source.location, has_stamp ? &source.stamp : nullptr);
    const words::Counted<FlowSource> object = texts_.open({&source, 1});
    return ImportInput::of_object({object->producer(), object->flow()}, 0);
  }

  ImportReport carry_out(const ImportOrder& order) {
    data::Datum labels;
    const auto is_too_long = [](const std::string& path) { return path.size() > store::path_bytes_max; };
    if (!ValueReader(order.labels).read(labels) || !data::conforms(types::basic(types::TypeKind::any), labels) ||
        !labels_of(labels) || order.sources.size() != order.targets.size() ||
        std::ranges::any_of(order.targets, is_too_long))
      return refusal("the order is malformed");
    if (dynamic_cast<store::SharedFiles&>(*store_).generation().value_or(0) != order.generation)
      return refusal("it does not reach this shared store as a member; `host.copy(.., from:)` can fetch its files");
    FileImport job(
        *store_, order.targets, order.targets, [&](std::size_t i) { return open(order.sources[i], order.has_stamps); },
        [&](store::FileWriter& writer, std::size_t i) { writer.begin(order.targets[i], {}); },
        labels_of(labels).value());
    job.hold_back();
    const SteadyTime end_at = deadline_after(import_order_time);
    std::expected<bool, Failure> is_done = false;
    for (SteadyTime report_at; is_done && !*is_done;) {
      is_done = job.step();
      const SteadyTime now = std::chrono::steady_clock::now();
      if (now >= end_at) job.end_after_open_file();
      if (now < report_at) continue;
      report_at = now + import_report_every;
      if (!write_frame(socket_, codec::encode(ImportReport{job.done_bytes()}))) return refusal("the shell has left");
    }
    auto rows = job.hand_over();
    return rows ? ImportReport{0, true, std::move(*rows), is_done ? "" : is_done.error().message}
                : refusal(rows.error().message);
  }

  const int socket_;
  SharedTexts texts_;
  replication::Routes routes_;
  const std::unique_ptr<store::FileStore> store_ = replication::open_remote_files(routes_, false);
};

}  // namespace

void serve_imports(int socket) {
  ::prctl(PR_SET_NAME, "m31d-import");
  ImportServer(socket).serve();
}

}  // namespace m31::runtime
