#include "store/history/watch_feed.h"

#include <map>

#include "kernel/data/varint.h"
#include "store/lmdb/formats.h"
#include "store/lmdb/key.h"

namespace m31::store {
namespace {

constexpr std::string_view feed_bytes_key = "z";
constexpr std::uint64_t renewal_ns = 60'000'000'000;

struct Watched {
  std::uint64_t complete_after = 0, until = 0;
};

std::optional<Watched> watched(Tables& tables, std::uint32_t space) {
  const auto bytes = tables.get(Database::meta, row_of_space('w', space));
  if (!bytes || bytes->size() != 16) return std::nullopt;
  return Watched{read_u64(*bytes), read_u64(bytes->substr(8))};
}

void write_watched(Tables& tables, std::uint32_t space, const Watched& row) {
  tables.put(Database::meta, row_of_space('w', space), number_bytes(row.complete_after) + number_bytes(row.until));
}

}  // namespace

bool FeedWriter::look_up(std::uint32_t space) {
  const auto row = watched(tables_, space);
  space_ = space;
  is_watched_ = row && now_ <= row->until;
  if (row && !is_watched_) tables_.remove(Database::meta, row_of_space('w', space));
  return is_watched_;
}

void FeedWriter::add(std::uint64_t stamp, std::string_view record_key, std::string_view before,
                     std::string_view after) {
  row_ = number_bytes(stamp) + short_key(record_key);
  value_.clear();
  data::write_sized(before, value_);
  value_ += after;
  tables_.put(Database::changes, row_, value_);
  added_bytes_ += row_.size() + value_.size();
}

void FeedWriter::finish() {
  if (added_bytes_ > 0)
    tables_.set_number(feed_bytes_key, tables_.number(feed_bytes_key) + std::exchange(added_bytes_, 0));
}

bool is_watch_due(Tables& tables, std::uint32_t space, std::uint64_t now) {
  const auto row = watched(tables, space);
  return !row || row->until + renewal_ns < std::max(now, last_stamp(tables)) + feed_kept_ns;
}

Result<void> renew_watch(Tables& tables, std::uint32_t space, std::uint64_t now) {
  write_watched(tables, space,
                {watched(tables, space).value_or(Watched{last_stamp(tables)}).complete_after, now + feed_kept_ns});
  return {};
}

bool has_feed_to_trim(Tables& tables, std::uint64_t now) {
  bool has = false;
  tables.each(Database::changes, {}, {}, [&](std::string_view row, std::string_view) {
    has = row.size() >= feed_row_head_bytes &&
          (read_u64(row) + feed_kept_ns < now || tables.number(feed_bytes_key) > feed_bytes_max);
    return false;
  });
  return has;
}

void trim_feed(Tables& tables, const Catalogue& catalogue, std::uint64_t now) {
  std::uint64_t bytes = tables.number(feed_bytes_key);
  std::vector<std::string> rows;
  std::map<std::uint32_t, std::uint64_t> lost;  // the latest stamp that each space has lost a change of
  tables.each(Database::changes, {}, {}, [&](std::string_view row, std::string_view value) {
    if (row.size() < feed_row_head_bytes) return false;
    const bool is_old = read_u64(row) + feed_kept_ns < now && rows.size() < feed_rows_of_a_step_max;
    if (!is_old && bytes <= feed_bytes_max) return false;
    bytes -= std::min<std::uint64_t>(bytes, row.size() + value.size());
    if (const KnownSpace* const space = catalogue.owner_of(read_u32(row.substr(8))))
      lost[space->space.id] = read_u64(row);
    rows.emplace_back(row);
    return true;
  });
  for (const std::string& row : rows) tables.remove(Database::changes, row);
  for (const auto& [space, stamp] : lost)
    if (const auto row = watched(tables, space))
      write_watched(tables, space, {std::max(row->complete_after, stamp), row->until});
  tables.set_number(feed_bytes_key, bytes);
}

void forget_feed_of_space(Tables& tables, const KnownSpace& space) {
  std::uint64_t bytes = tables.number(feed_bytes_key);
  std::vector<std::string> rows;
  tables.each(Database::changes, {}, {}, [&](std::string_view row, std::string_view value) {
    if (row.size() < feed_row_head_bytes || !space.has_partition(read_u32(row.substr(8)))) return true;
    bytes -= std::min<std::uint64_t>(bytes, row.size() + value.size());
    rows.emplace_back(row);
    return true;
  });
  for (const std::string& row : rows) tables.remove(Database::changes, row);
  if (!rows.empty()) tables.set_number(feed_bytes_key, bytes);
  tables.remove(Database::meta, row_of_space('w', space.space.id));
}

void reset_feed(Tables& tables) {
  tables.found(tables.txn().clear(Database::changes));
  tables.remove_all(Database::meta, "w");
  tables.remove(Database::meta, feed_bytes_key);
}

std::optional<std::uint64_t> feed_complete_after(Tables& tables, std::uint32_t space) {
  const auto row = watched(tables, space);
  return row ? std::optional(row->complete_after) : std::nullopt;
}

}  // namespace m31::store
