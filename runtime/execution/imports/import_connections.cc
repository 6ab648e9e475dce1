#include "runtime/execution/imports/import_connections.h"

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <set>

#include "kernel/data/codec.h"
#include "runtime/base/concurrency/progress_text.h"
#include "runtime/base/io/descriptor_limit.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/cluster/wire/value_codec.h"
#include "runtime/execution/imports/import_messages.h"
#include "runtime/execution/mappers/map_request.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::milliseconds watch_importers_every{500}, longest_wait_for_importers{20};
constexpr unsigned importer_absences_max = 6, importer_silences_max = 240;  // These count such intervals.
constexpr std::size_t batch_files_max = 500, batches_per_importer = 2;

// Apart from `await`, it is used on the I/O thread.
class ImportConnections : public std::enable_shared_from_this<ImportConnections> {
 public:
  ImportConnections(IoThread& io, Constellation& constellation, ImportSharing sharing)
      : io_(io), constellation_(constellation), sharing_(std::move(sharing)) {}

  void start(ImportAgents::Plan plan) {
    plan_ = std::move(plan);
    for (std::size_t number = 0; number < plan_.items.size(); ++number)
      waiting_[plan_.items[number].node].push_back(number);
    for (const Constellation::Working& agent : constellation_.working(sharing_.slice))
      if (agent.gives_login && (sharing_.files ? suits(agent) : waiting_.contains(agent.name))) connect(agent);
    keep_watching();
  }

  void close() { importers_.clear(); }

  // Each batch is published in a transaction of its own.
  ImportAgents::Progress await() {
    std::unique_lock lock(mutex_);
    has_news_.wait_for(lock, longest_wait_for_importers, [&] { return !news_.empty(); });
    ImportAgents::Progress progress;
    if (!news_.empty()) progress = std::move(news_.front()), news_.pop_front();
    progress.done_bytes = done_bytes_;
    return progress;
  }

 private:
  struct Importer {
    Constellation::Working agent;
    std::unique_ptr<FrameStream> stream;
    std::vector<std::size_t> batch;
    std::uint64_t batch_bytes = 0, bytes = 0, file_count = 0;
    unsigned absences = 0, silences = 0;
    bool has_just_succeeded = false;
  };

  bool suits(const Constellation::Working& agent) const {
    return (sharing_.uses_this_machine || !agent.is_on_this_machine) && importers_.size() < plan_.items.size() &&
           std::ranges::all_of(plan_.places, std::bind_front(&Constellation::Working::is_at, &agent));
  }

  std::deque<std::size_t>& queue_of(const Importer& importer) {
    return waiting_[sharing_.files ? "" : importer.agent.name];
  }

  void connect(const Constellation::Working& agent) {
    raise_descriptor_limit(8 * (importers_.size() + 1));
    TunnelEnd end = constellation_.open(agent.worker, Service::map, codec::encode(MapRequest{.is_import = true}));
    if (!end.socket.is_open()) return;
    FrameStream::Handlers handlers{[this, id = agent.worker](std::string_view frame) { on_frame(id, frame); },
                                   [this, id = agent.worker](const std::string&) {
                                     remove(id, "the connection to its process was lost");
                                     hand_out();
                                   }};
    importers_[agent.worker] = {agent, std::make_unique<FrameStream>(io_.loop(), std::move(end.socket), Fd(),
                                                                     import_message_bytes_max, std::move(handlers))};
  }

  // Batches shrink towards the end, so that the agents finish together.
  void give_batch(Importer& importer) {
    std::deque<std::size_t>& queue = queue_of(importer);
    const std::size_t share = sharing_.files ? queue.size() / importers_.size() / batches_per_importer : queue.size();
    ImportOrder order{
        .generation = plan_.generation, .labels = encode_value(plan_.labels), .has_stamps = sharing_.files != nullptr};
    for (; !queue.empty() && importer.batch.size() < std::clamp<std::size_t>(share, 1, batch_files_max);
         queue.pop_front()) {
      const ImportItem& item = plan_.items[queue.front()];
      std::optional<TextAddress> address =
          sharing_.files ? sharing_.files->address_of(queue.front(), importer.agent.is_on_this_machine)
                         : TextAddress{false, item.source};
      if (!address) continue;
      importer.batch.push_back(queue.front());
      order.sources.push_back(std::move(*address));
      order.targets.push_back(item.target);
    }
    if (!importer.batch.empty()) importer.stream->send(codec::encode(order));
  }

  void hand_out() {
    for (auto& [id, importer] : importers_)
      if (importer.batch.empty()) give_batch(importer);
    if (std::ranges::any_of(importers_, [](const auto& each) { return !each.second.batch.empty(); })) return;
    for (const auto& [id, importer] : importers_) log(importer, "");
    close();
    announce({.is_over = true, .failure = failure_});
  }

  // A failure after a success is probably that of the file, which is then left to the shell.
  void on_frame(WorkerId id, std::string_view frame) {
    Importer& importer = importers_.at(id);
    importer.absences = importer.silences = 0;
    std::optional<ImportReport> report = codec::decode<ImportReport>(frame);
    if (!report || report->rows.size() > importer.batch.size())
      report = {.is_last = true, .failure = "its report is malformed"};
    done_bytes_ += report->done_bytes - std::exchange(importer.batch_bytes, report->done_bytes);
    if (!report->is_last) return;
    const bool has_failed = !report->failure.empty() || report->rows.empty();
    const bool can_import = std::exchange(importer.has_just_succeeded, !has_failed) || !report->rows.empty();
    take_rows(importer, std::move(report->rows));
    if (has_failed && (!can_import || !sharing_.files))
      remove(id, printable(report->failure));
    else
      take_back(importer, has_failed ? 1 : 0);
    hand_out();
  }

  void take_rows(Importer& importer, std::vector<FileImport::Row> rows) {
    ImportAgents::Progress progress;
    for (std::size_t i = 0; i < rows.size(); ++i, ++importer.file_count) {
      importer.bytes += rows[i].size_bytes;
      done_bytes_ += rows[i].size_bytes;
      progress.rows.emplace_back(importer.batch[i], std::move(rows[i]));
    }
    importer.batch.erase(importer.batch.begin(), importer.batch.begin() + std::ssize(rows));
    announce(std::move(progress));
  }

  void take_back(Importer& importer, std::size_t skipped) {
    for (std::size_t i = skipped; i < importer.batch.size(); ++i) queue_of(importer).push_back(importer.batch[i]);
    importer.batch.clear();
  }

  void remove(WorkerId id, const std::string& why) {
    Importer importer = std::move(importers_.extract(id).mapped());
    log(importer, ", and has left: " + why);
    if (!sharing_.files && !importer.batch.empty() && !failure_)
      failure_ = {ErrorKind::io_error, "fs.import on " + importer.agent.name + ": " + why +
                                           "; the files that were stored are kept, so run this again for the rest"};
    done_bytes_ -= importer.batch_bytes;
    take_back(importer, 0);
  }

  void keep_watching() {
    std::set<WorkerId> working, silent;
    for (const Constellation::Working& agent : constellation_.working(sharing_.slice)) working.insert(agent.worker);
    for (auto& [id, importer] : importers_)
      if ((!working.contains(id) && ++importer.absences > importer_absences_max) ||
          (!importer.batch.empty() && ++importer.silences > importer_silences_max))
        silent.insert(id);
    for (const WorkerId id : silent) remove(id, "it does not answer");
    hand_out();
    if (!importers_.empty())
      io_.loop().add_timer(deadline_after(watch_importers_every), [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->keep_watching();
      });
  }

  void log(const Importer& importer, const std::string& more) const {
    constellation_.log("nodes", importer.agent.name + " has imported " + size_text(importer.bytes) + " in " +
                                    std::to_string(importer.file_count) +
                                    (importer.file_count == 1 ? " file" : " files") + more);
  }

  void announce(ImportAgents::Progress progress) {
    const std::lock_guard lock(mutex_);
    news_.push_back(std::move(progress));
    has_news_.notify_one();
  }

  IoThread& io_;
  Constellation& constellation_;
  const ImportSharing sharing_;
  ImportAgents::Plan plan_;
  std::map<std::string, std::deque<std::size_t>> waiting_;  // These are the numbers of items, by their node.
  std::map<WorkerId, Importer> importers_;
  std::optional<Failure> failure_;
  std::atomic<std::uint64_t> done_bytes_{0};

  std::mutex mutex_;  // It guards the rest.
  std::condition_variable has_news_;
  std::deque<ImportAgents::Progress> news_;
};

class ImportProxies final : public ImportAgents {
 public:
  ImportProxies(IoThread& io, std::shared_ptr<ImportConnections> all) : io_(io), all_(std::move(all)) {}
  ~ImportProxies() override {
    io_.post([all = std::move(all_)] { all->close(); });
  }
  ImportProxies(const ImportProxies&) = delete;

  void start(Plan plan) override {
    io_.post([all = all_, plan = std::move(plan)]() mutable { all->start(std::move(plan)); });
  }
  Progress await() override { return all_->await(); }

 private:
  IoThread& io_;
  std::shared_ptr<ImportConnections> all_;
};

}  // namespace

std::unique_ptr<ImportAgents> connect_importers(IoThread& io, Constellation& constellation, ImportSharing sharing) {
  return std::make_unique<ImportProxies>(io,
                                         std::make_shared<ImportConnections>(io, constellation, std::move(sharing)));
}

}  // namespace m31::runtime
