#include "runtime/shared_store/replica/shards/row_views.h"

#include <utility>

#include "kernel/data/codec.h"
#include "runtime/shared_store/shards/row_pages.h"
#include "runtime/shared_store/shards/shard_map.h"

namespace m31::runtime::replication {
namespace {

// A store cannot reuse its free pages while a view is open.
constexpr std::uint64_t idle_view_kept_ns = 60 * second_ns, fetched_view_kept_ns = 3 * second_ns;

bool is_in_view(RowViews::Rows rows, store::Database database, std::string_view key) {
  using enum store::Database;
  if (rows == RowViews::Rows::of_root_for_backup) return database != meta || !key.starts_with(queue_rows);
  return rows == RowViews::Rows::all || (database != index && database != behind && database != changes);
}

}  // namespace

void RowViews::add(std::uint64_t id, std::shared_ptr<store::lmdb::Transaction> txn, Rows rows) {
  View& view = views_[id] = {std::make_shared<Reader>(), host_.now_ns() + idle_view_kept_ns};
  view.reader->txn = std::move(txn);
  view.reader->rows = rows;
}

void RowViews::fetch(Ticket ticket, ViewRequest request) {
  const auto found = views_.find(request.view);
  if (found == views_.end())
    return tickets_.fail(ticket, {store::ErrorCode::stale, "a member was restarted, or the leader has changed"});
  found->second.ends_ns = host_.now_ns() + idle_view_kept_ns;
  if (!request.from) return tickets_.answer(ticket, Response::Status::done, codec::encode(RowPage{}));
  auto read = [reader = found->second.reader, from = std::move(*request.from), size = tuning_.snapshot_piece_bytes] {
    const std::lock_guard lock(reader->mutex);
    store::Tables tables(*reader->txn);
    const auto wants = [&](store::Database database, auto key, auto) {
      return is_in_view(reader->rows, database, key);
    };
    return tables.checked<RowPage>(read_row_page(tables, from, size, wants));
  };
  jobs_.run(thread_, std::move(read), [this, ticket, id = request.view](const store::Result<RowPage>& page) {
    if (const auto view = views_.find(id); view != views_.end() && (!page || !page->next))
      view->second.ends_ns = host_.now_ns() + fetched_view_kept_ns;
    page ? tickets_.answer_at_length(ticket, codec::encode(*page)) : tickets_.fail(ticket, page.error());
  });
}

void RowViews::tick() {
  std::erase_if(views_, [&](const auto& each) { return host_.now_ns() >= each.second.ends_ns; });
}

}  // namespace m31::runtime::replication
