#include "store/history/watch_feed_reader.h"

#include <map>

#include "kernel/data/varint.h"
#include "store/history/history.h"
#include "store/lmdb/formats.h"
#include "store/lmdb/key.h"

namespace m31::store {
namespace {

// The changes that have not been read are those of later stamps, and those of this stamp whose rows and keys are not
// less than these. Release 551ca8e read in the order of the rows, and its position was the least row that was left. A
// position with a key begins with a mark, so that a replica of that release refuses it as too late.
struct FeedPosition {
  static constexpr char key_mark = '\xff';
  std::uint64_t stamp = 0;
  std::string row_min, key_min;  // The row is without its stamp.

  std::string bytes() const {
    if (key_min.empty()) return number_bytes(stamp) + row_min;
    std::string all = key_mark + number_bytes(stamp);
    data::write_sized(row_min, all);
    return all + key_min;
  }
  // One that is malformed gets the stamp 0, which the feed never covers.
  static FeedPosition parse(std::string_view bytes) {
    const bool has_key = bytes.starts_with(key_mark);
    bytes.remove_prefix(has_key);
    if (bytes.size() < 8) return {};
    std::string_view rest = bytes.substr(8), row = rest;
    if (has_key && !data::read_sized(rest, row)) return {};
    const std::string_view key = has_key ? rest : "";
    if (feed_row_head_bytes + key.size() > lmdb::key_bytes_max || 8 + row.size() > lmdb::key_bytes_max) return {};
    return {read_u64(bytes), std::string(row), std::string(key)};
  }
};

bool matches(const KnownSpace& space, const Predicate& predicate, std::string_view stored) {
  RecordView record;
  std::vector<std::string_view> fields;
  if (stored.empty()) return false;
  if (read_record(stored, record)) return true;  // Decoding it reports the damage.
  return !record.is_tombstone && (space.split(record, fields) || predicate.matches(fields));
}

// Merges the partitions of one space, stamp by stamp.
class FeedCursor {
 public:
  struct Row {
    std::string_view name, value;
    std::uint64_t stamp() const { return read_u64(name); }
    std::uint32_t partition() const { return read_u32(name.substr(8)); }
    std::string_view key() const { return name.substr(feed_row_head_bytes); }
  };

  FeedCursor(Tables& tables, const KnownSpace& space, FeedPosition from)
      : tables_(tables), space_(space), position_(std::move(from)) {}

  // Goes to the next stamp that has any change, which may be one of other spaces alone. Returns false at the end.
  bool begin_stamp() {
    if (std::exchange(has_begun_, true)) position_ = {position_.stamp + 1};
    const auto first = first_from(number_bytes(position_.stamp) + position_.row_min);
    if (!first) return false;
    if (first->stamp() != position_.stamp) position_ = {first->stamp()};
    const std::string stamp = number_bytes(position_.stamp);
    for (std::uint32_t partition = space_.first_partition; space_.has_partition(partition);) {
      const auto row = first_from(stamp + std::max(partition_prefix(partition) + position_.key_min, position_.row_min));
      if (!row || row->stamp() != position_.stamp || !space_.has_partition(row->partition())) break;
      partition = row->partition();
      if (row->key() < position_.key_min) continue;
      next_.emplace(row->key(), *row);
      ++partition;
    }
    return true;
  }
  bool has_row() const { return !next_.empty(); }
  Row take_row() {
    const Row row = next_.extract(next_.begin()).mapped();
    const auto later = first_from(std::string(row.name) + '\0');
    if (later && later->name.starts_with(row.name.substr(0, feed_row_head_bytes))) next_.emplace(later->key(), *later);
    if (has_row()) position_.key_min = next_.begin()->first;
    return row;
  }
  const FeedPosition& position() const { return position_; }  // It is valid after begin_stamp, and while has_row.

 private:
  std::optional<Row> first_from(const std::string& name) {
    std::optional<Row> found;
    tables_.each(Database::changes, {}, name, [&](std::string_view row, std::string_view value) {
      if (row.size() < feed_row_head_bytes)
        tables_.damaged("a change in the feed cannot be read");
      else
        found = {row, value};
      return false;
    });
    return found;
  }

  Tables& tables_;
  const KnownSpace& space_;
  FeedPosition position_;
  bool has_begun_ = false;
  std::multimap<std::string_view, Row> next_;  // the least unread row of each partition, by its key
};

}  // namespace

std::string position_after(std::uint64_t stamp) { return FeedPosition{stamp + 1}.bytes(); }

FeedPlace place_of_position(std::string_view position) {
  FeedPosition parsed = FeedPosition::parse(position);
  return {parsed.stamp, std::move(parsed.key_min)};
}

std::string position_of_place(const FeedPlace& place) { return FeedPosition{place.stamp, {}, place.key}.bytes(); }

Result<void> check_position(Tables& tables, const KnownSpace& space, const std::string& from) {
  const auto complete_after = feed_complete_after(tables, space.space.id);
  const std::uint64_t stamp = FeedPosition::parse(from).stamp;
  const bool is_ahead = stamp > last_stamp(tables) + 1;
  if (complete_after && stamp > *complete_after && !is_ahead) return {};
  const std::string why = is_ahead ? "that stamp is later than the last change of this store"
                                   : "its changes since that stamp are not available, because they are kept for at "
                                     "most ten minutes, only while somebody watches, and not across a restore";
  return std::unexpected(
      in_space(space, ErrorCode::stale, why + "; call fs.watch without `since`, and then read the space again"));
}

Result<Versions> read_feed(Tables& tables, const KnownSpace& space, const Predicate& predicate,
                           const std::string& from) {
  if (const auto is_covered = check_position(tables, space, from); !is_covered)
    return std::unexpected(is_covered.error());
  Versions page{.type = space.record_type, .next = position_after(last_stamp(tables))};
  FeedCursor cursor(tables, space, FeedPosition::parse(from));
  for (std::size_t steps = 0, bytes = 0; cursor.has_row() || cursor.begin_stamp();) {
    if (++steps > feed_rows_of_a_step_max || page.versions.size() == page_records_max || bytes >= page_bytes_max) {
      page.next = cursor.position().bytes();
      break;
    }
    if (!cursor.has_row()) continue;
    std::string_view before, after = cursor.take_row().value;
    if (!data::read_sized(after, before)) {
      tables.damaged("a change in the feed cannot be read");
      break;
    }
    if (!matches(space, predicate, before) && !matches(space, predicate, after)) continue;
    Version& change = page.versions.emplace_back(version_of(tables, space, after));
    if (!before.empty()) change.before = version_of(tables, space, before).record;
    bytes += before.size() + after.size();
  }
  return page;
}

}  // namespace m31::store
