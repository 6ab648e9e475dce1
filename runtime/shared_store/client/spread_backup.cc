#include "runtime/shared_store/client/spread_backup.h"

#include <functional>
#include <string>
#include <utility>

#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/io/progress_line.h"
#include "runtime/drivers/store/store_source.h"
#include "runtime/shared_store/client/connection_pool.h"
#include "runtime/shared_store/client/scratch_file.h"
#include "runtime/shared_store/shards/shard_gathering.h"
#include "store/backup/backup.h"
#include "store/lmdb_store.h"

namespace m31::runtime::replication {
namespace {

constexpr unsigned backup_attempts_max = 3;
constexpr std::uint64_t keep_views_every_ns = 15 * second_ns;

class SpreadBackup {
 public:
  SpreadBackup(Routes& routes, BackupViews views) : connections_(routes), views_(std::move(views)) {
    for (const BackupViews::Part& part : views_.parts) total_bytes_ += part.size_bytes;
  }

  std::uint64_t total_bytes() const { return total_bytes_; }

  store::Result<void> write_to(store::lmdb::Environment& copy) {
    const auto ask_leader = [&](ViewRequest request) {
      return connections_.to_leader()->ask(FetchRootRows{std::move(request)});
    };
    auto done = fetch(views_.root_view, ask_leader, [&](const RowPage& page) { return append_row_page(copy, page); });
    const auto catalogue = done.and_then([&] { return make_spaces_whole(copy); });
    if (!catalogue) return std::unexpected(catalogue.error());
    for (; done && next_part_ < views_.parts.size(); ++next_part_) {
      const BackupViews::Part& part = views_.parts[next_part_];
      const store::KnownSpace* const space = catalogue->find(part.shard.space);
      if (!space) return std::unexpected(store::no_such_space(part.shard.space));
      ShardGathering gathering(copy, *space);
      const auto ask_holder = [&](ViewRequest request) {
        return connections_.ask_holder(FetchRows{part.holder, std::move(request)});
      };
      done = fetch(part.view, ask_holder, [&](const RowPage& page) { return gathering.add(page); });
    }
    return done;
  }

 private:
  store::Result<void> fetch(std::uint64_t view, const std::function<store::Result<std::string>(ViewRequest)>& ask,
                            const std::function<store::Result<void>(const RowPage&)>& take) {
    for (ViewRequest request{view, RowCursor{}}; request.from;) {
      auto page = decode_answer<RowPage>(ask(request));
      if (auto taken = page.and_then(take); !taken) return taken;
      progress_.show(done_bytes_ = std::min(done_bytes_ + page->rows.size(), total_bytes_), total_bytes_);
      request.from = std::move(page->next);
      keep_views_open();
    }
    return {};
  }

  void keep_views_open() {
    if (monotonic_ns() < kept_ns_ + keep_views_every_ns) return;
    kept_ns_ = monotonic_ns();
    for (std::size_t i = next_part_; i < views_.parts.size(); ++i)
      std::ignore = connections_.ask_holder(FetchRows{views_.parts[i].holder, {views_.parts[i].view}});
  }

  ConnectionPool connections_;
  const BackupViews views_;
  ProgressLine progress_{"fetching"};
  std::uint64_t total_bytes_ = views_.root_bytes, done_bytes_ = 0, kept_ns_ = monotonic_ns();
  std::size_t next_part_ = 0;
};

}  // namespace

// The views end with their members, and the copy then begins again at a later moment.
store::Result<Fd> fetch_root_and_shards(Routes& routes) {
  for (unsigned attempt = 1;; ++attempt) {
    auto views = decode_answer<BackupViews>(Connection(routes).ask(BeginBackup{}));
    if (!views) return std::unexpected(views.error());
    SpreadBackup backup(routes, std::move(*views));
    store::make_directory(data_directory());
    auto file = open_scratch_file(data_directory(), backup.total_bytes());
    if (!file) return file;
    auto written = store::write_store_file(file->get(), [&](auto& copy) { return backup.write_to(copy); });
    if (written) return file;
    using enum store::ErrorCode;
    const store::ErrorCode code = written.error().code;
    if (code != stale && code != unavailable && code != not_found) return std::unexpected(written.error());
    if (attempt == backup_attempts_max)
      return std::unexpected(store::Error{code, "the shared store could not be copied: " + written.error().message});
  }
}

}  // namespace m31::runtime::replication
