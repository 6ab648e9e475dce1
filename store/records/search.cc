#include "store/records/search.h"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "kernel/data/shape.h"
#include "store/records/index.h"
#include "store/lmdb/key.h"
#include "store/records/record.h"

namespace m31::store {
namespace {

constexpr std::size_t few_places = 1000;          // so many are never too many for the index
constexpr std::size_t few_bytes = 1000;           // of a record: no more are reserved before it is known to match
constexpr std::size_t page_reads_max = 200'000;   // so that a page takes no longer where nothing matches

Error damaged(const KnownSpace& space, std::string_view what, const std::string& directory) {
  return {ErrorCode::damaged, "the store in " + directory + " is damaged: space " + space.space.name + ": " + std::string(what)};
}

std::expected<Record, const char*> decode_record(const KnownSpace& space, std::string_view bytes) {
  RecordView view;
  if (const char* fault = read_record(bytes, view)) return std::unexpected(fault);
  Record record{{}, view.version, view.stamp, space.record_type};
  if (const char* fault = space.decode(view, record.value)) return std::unexpected(fault);
  return record;
}

}  // namespace

std::vector<data::Datum> Records::decoded() const {
  std::vector<data::Datum> values(count, data::Datum::of_items({}));
  std::string_view rest = bodies;
  for (data::Datum& value : values) {
    value.items.reserve(type->args.size());
    for (const types::Type* field : type->args) value.items.push_back(data::decode(field, rest, decoded_bytes_max).value());
  }
  return values;
}

std::optional<Error> fault_of_key(const KnownSpace& space, const data::Datum& key) {
  if (data::fits(space.space.key.type, key)) return std::nullopt;
  return in_space(space, ErrorCode::bad_record, "key " + space.space.key.name + ": " + data::misfit(space.space.key.type, key));
}

Result<std::optional<Record>> get_record(const lmdb::Transaction& txn, const KnownSpace& space, const data::Datum& key, const ViewReader* view) {
  if (auto fault = fault_of_key(space, key)) return std::unexpected(std::move(*fault));
  const std::string& directory = txn.directory();
  std::string_view bytes;
  int code = 0;
  if (!view) code = txn.get(lmdb::Database::records, space.key_of(key), bytes);
  else if (bytes = view->read(space.key_of(key)); bytes.empty() || is_tombstone(bytes)) code = lmdb::not_found;
  if (code == lmdb::not_found) return std::optional<Record>();
  if (code) return std::unexpected(lmdb::error_of(code, "cannot read", directory));
  auto record = decode_record(space, bytes);
  if (!record)
    return std::unexpected(damaged(space, std::string(record.error()) + " at key " + data::show(space.space.key.type, key), directory));
  if (!data::equal(record->value.items[0], key)) return std::optional<Record>();   // another long key with the same hash
  return std::optional<Record>(std::move(*record));
}

void Search::fail(int code) { error_ = lmdb::error_of(code, "cannot read", directory_); }

// Calls `visit(key, record)` in the range of keys until it gives false. Merges the partitions, so that the first records come first.
template <class Visit>
void Search::scan(Visit visit) {
  const FieldRange& range = predicate_.keys();
  if (view_) return view_->scan(std::max<std::string_view>(first_key_, range.from), range.to, visit);
  const auto key_of = [](const lmdb::Cursor* cursor) { return cursor->key().substr(record_key_prefix_bytes); };
  const auto is_within = [&](const lmdb::Cursor& cursor, std::uint32_t partition) {
    return cursor.key().size() >= record_key_prefix_bytes && read_u32(cursor.key()) == partition && (range.to.empty() || key_of(&cursor) < range.to);
  };
  std::vector<lmdb::Cursor> cursors;
  for (std::uint32_t i = 0; i < space_.space.options.partitions; ++i) {
    std::string from = partition_prefix(space_.first_partition + i);
    append_u32(0, from);
    from += std::max<std::string_view>(first_key_, range.from);
    auto cursor = txn_.cursor(lmdb::Database::records);
    if (stands(cursor ? cursor->seek_at_least(from) : lmdb::unreadable) && is_within(*cursor, space_.first_partition + i)) cursors.push_back(std::move(*cursor));
  }
  const auto later = [&](const lmdb::Cursor* a, const lmdb::Cursor* b) { return key_of(a) > key_of(b); };
  std::vector<lmdb::Cursor*> heap;   // the smallest key first
  for (lmdb::Cursor& cursor : cursors) heap.push_back(&cursor);
  std::ranges::make_heap(heap, later);
  while (!heap.empty()) {
    std::ranges::pop_heap(heap, later);
    lmdb::Cursor& first = *heap.back();
    const std::uint32_t partition = read_u32(first.key());
    if (!visit(key_of(&first), first.value())) return;
    if (stands(first.next()) && is_within(first, partition)) std::ranges::push_heap(heap, later);
    else heap.pop_back();
  }
}

bool Search::has_fewer_keys_than(std::size_t count) {
  if (count == 0 || (predicate_.keys().from.empty() && predicate_.keys().to.empty())) return false;
  scan([&](std::string_view, std::string_view) { return --count > 0; });
  return count > 0;
}

bool Search::collect(const FieldRange& range, std::size_t places_max, std::vector<Place>& places) {
  for (std::uint32_t run = 0; run <= runs_; ++run)
    if (!collect_run(range, run, places_max, places)) return false;
  return true;
}

bool Search::collect_run(const FieldRange& range, std::uint32_t run, std::size_t places_max, std::vector<Place>& places) {
  char bytes[index_prefix_bytes + component_bytes_max];
  write_index_prefix(space_.space.id, run, static_cast<std::uint16_t>(space_.space.attributes[range.field - 1].number), bytes);
  const std::string_view from(bytes, index_prefix_bytes + range.from.copy(bytes + index_prefix_bytes, component_bytes_max));
  const std::string_view prefix = from.substr(0, range.point ? from.size() : index_prefix_bytes);
  places.reserve(16);
  auto cursor = txn_.cursor(lmdb::Database::index);
  for (int code = cursor ? cursor->seek_at_least(from) : lmdb::unreadable; stands(code) && cursor->key().starts_with(prefix); code = cursor->next()) {
    std::string_view entry = cursor->key();
    entry.remove_prefix(index_prefix_bytes);
    if (!range.point && !range.to.empty() && entry >= range.to) break;
    const std::size_t value_bytes = range.point ? range.from.size() : component_bytes(space_.field_types[range.field], entry);
    if (places.size() == places_max || value_bytes == 0 || entry.size() < value_bytes + 4 || entry.size() > lmdb::key_bytes_max) return false;
    entry.remove_prefix(value_bytes);
    places.emplace_back(read_u32(entry), std::string_view(entry.begin() + 4, entry.end()));
  }
  return true;
}

// A seek costs about as much as eight records in a row. Each page walks the whole range of the index again, at a third of a record an entry.
std::size_t Search::places_max(Reading reading) {
  const std::size_t total = read_number(txn_, count_key(space_.space.id), directory_).value_or(0);
  const auto for_pages = static_cast<std::size_t>(std::sqrt(static_cast<double>(3 * page_records_max * total)));
  return reading == Reading::in_pages ? std::min(total / 8, for_pages) : total / 8;
}

// Tries all ranges under a limit that grows, so that choosing costs in proportion to the shortest.
void Search::choose(Reading reading) {
  for (std::size_t limit = few_places;; limit = std::min(limit * 4, places_max(reading))) {
    for (const FieldRange& range : predicate_.index_ranges()) {
      std::vector<Place> places;
      if (!collect(range, driver_ ? places_.size() : limit, places) || (driver_ && places.size() == places_.size())) continue;
      driver_ = &range;
      places_ = std::move(places);
    }
    if (driver_) break;
    if (limit >= places_max(reading) || has_fewer_keys_than(limit)) return;
  }
  const std::size_t entries = places_.size();
  std::size_t limit = 0;
  stands(visit_behind(txn_, space_, [&](std::string_view key, std::string_view) {
    if (limit == 0) limit = entries + std::max(behind_max, places_max(reading));
    if (key.size() >= record_key_prefix_bytes && key.size() <= lmdb::key_bytes_max) places_.emplace_back(read_u32(key), key.substr(record_key_prefix_bytes));
    return places_.size() <= limit;
  }));
  if ((limit > 0 && places_.size() > limit) || has_fewer_keys_than(places_.size())) {
    driver_ = nullptr;
    return;
  }
  index_entries_ = entries;
  behind_ = places_.size() - entries;
}

[[gnu::always_inline]] inline bool Search::consider(std::string_view key, std::string_view bytes) {
  if (matches_ == matches_max_ || reads_ == reads_max_ || found_.records.bodies.size() >= bytes_max_) {
    found_.next.assign(1, driver_ ? position_by_index : position_by_keys).append(key);
    return false;
  }
  const auto refuse = [&](const char* fault) {
    error_ = damaged(space_, fault, directory_);
    return false;
  };
  ++reads_;
  RecordView view;
  if (const char* fault = read_record(bytes, view)) return refuse(fault);
  if (const char* fault = space_.split(view, fields_)) return refuse(fault);
  if (!predicate_.matches(fields_)) return true;
  ++matches_;
  if (!keeps_records_) return true;
  if (view.type_fingerprint == space_.type_fingerprint) found_.records.bodies += view.body;
  else for (const std::string_view field : fields_) found_.records.bodies += field;
  ++found_.records.count;
  return true;
}

void Search::read_places() {
  if (!first_key_.empty()) std::erase_if(places_, [&](const Place& place) { return place.key < first_key_; });
  if (reads_max_ != SIZE_MAX && places_.size() > 2 * page_records_max + 2) {   // a key may be there twice
    reads_max_ = page_records_max;
    const auto end = places_.begin() + 2 * page_records_max + 2;
    std::nth_element(places_.begin(), end, places_.end());
    places_.erase(end, places_.end());
  }
  std::sort(places_.begin(), places_.end());
  if (behind_ > 0) places_.erase(std::ranges::unique(places_, {}, &Place::key).begin(), places_.end());
  // Some at a time, so that their bytes are on the way while the next are sought.
  std::string_view records[16];
  char keys[std::size(records)][lmdb::key_bytes_max + record_key_prefix_bytes];
  for (std::size_t first = 0; first < places_.size(); first += std::size(records)) {
    const std::size_t count = std::min(std::size(records), places_.size() - first);
    for (std::size_t i = 0; i < count; ++i) {
      const Place& place = places_[first + i];
      const std::uint64_t prefix = std::byteswap(std::uint64_t{place.partition} << 32);   // of branch 0
      std::memcpy(keys[i], &prefix, record_key_prefix_bytes);
      std::memcpy(keys[i] + record_key_prefix_bytes, place.key.data(), place.key.size());
    }
    for (std::size_t i = 0; i < count; ++i) {
      const int code = txn_.get(lmdb::Database::records, {keys[i], record_key_prefix_bytes + places_[first + i].key.size()}, records[i]);
      if (code == lmdb::not_found) error_ = damaged(space_, "an index entry refers to a missing record", directory_);
      if (!stands(code)) return;
      __builtin_prefetch(records[i].data() + records[i].size() / 2);
      __builtin_prefetch(records[i].data() + records[i].size());
    }
    if (first == 0 && keeps_records_) found_.records.bodies.reserve(count * std::min(records[0].size(), few_bytes));
    for (std::size_t i = 0; i < count; ++i)
      if (!consider(places_[first + i].key, records[i])) return;
  }
}

void Search::run(Reading reading) {
  if (const data::Datum* key = predicate_.keys().point) {
    const std::string record_key = space_.key_of(*key);
    std::string_view bytes = view_ ? view_->read(record_key) : "";
    if (view_ ? !bytes.empty() && !is_tombstone(bytes) : stands(txn_.get(lmdb::Database::records, record_key, bytes))) consider({}, bytes);
    return;
  }
  if (may_use_index_ && !view_ && predicate_.can_use_index()) choose(reading);
  if (driver_) read_places();
  else scan([this](std::string_view key, std::string_view bytes) { return consider(key, bytes); });
}

Result<Records> Search::records(std::size_t records_max) {
  keeps_records_ = true;
  matches_max_ = records_max;
  run(Reading::at_once);
  if (error_) return std::unexpected(std::move(*error_));
  return std::move(found_.records);
}

Result<Page> Search::page(std::string_view from, PageSize size) {
  keeps_records_ = true;
  matches_max_ = size.records_max;
  reads_max_ = page_reads_max;
  bytes_max_ = size.bytes_max;
  may_use_index_ = !from.starts_with(position_by_keys);
  first_key_ = from.substr(from.empty() ? 0 : 1);
  run(Reading::in_pages);
  if (error_) return std::unexpected(std::move(*error_));
  return std::move(found_);
}

Result<std::uint64_t> Search::count() {
  if (predicate_.terms().empty() && !view_) return read_number(txn_, count_key(space_.space.id), directory_);
  run(Reading::at_once);
  if (error_) return std::unexpected(std::move(*error_));
  return matches_;
}

Result<SearchFigures> Search::figures(Reading reading) {
  run(reading);
  if (error_) return std::unexpected(std::move(*error_));
  const auto total = read_number(txn_, count_key(space_.space.id), directory_);
  if (!total) return std::unexpected(total.error());
  if (!driver_ && !view_ && predicate_.can_use_index()) behind_ = count_behind(txn_, space_, SIZE_MAX);
  return SearchFigures{driver_ ? driver_->field : 0, *total, index_entries_, behind_, reads_, matches_};
}

Result<std::string> Search::explain(Reading reading) {
  return figures(reading).transform([&](const SearchFigures& found) { return explain_search(space_, predicate_, view_ != nullptr, found); });
}

std::string explain_search(const KnownSpace& space, const Predicate& predicate, bool has_view, const SearchFigures& figures) {
  const auto& [driver, total, index_entries, behind, reads, matches] = figures;
  std::string asked, filters;
  bool has_key = false;
  for (const auto& [field, condition] : predicate.terms()) {
    asked += (asked.empty() ? "  " : ", ") + condition->attribute + " " + std::string(comparison_signs[static_cast<std::size_t>(condition->comparison)]) + " " +
             data::show(space.field_types[field], condition->value);
    has_key |= field == 0;
    const std::string filter = ", filter " + condition->attribute;
    if (field != driver && !filters.ends_with(filter)) filters += filter;
  }
  const std::string partitions = std::to_string(space.space.options.partitions);
  std::string text = "explain: search " + space.space.name + asked + "\n plan     ";
  if (predicate.keys().point) {
    text += "get by key " + space.space.key.name + filters + "\n regions  1 of " + partitions + " partitions visited";
  } else if (driver) {
    text += "drive " + space.space.attributes[driver - 1].name + " (" + std::to_string(index_entries) + " rows)" + filters +
            "\n regions  one index range, for all " + partitions + " partitions";
  } else if (has_view) {
    text += (has_key ? "read a range of keys" : "read the whole space") + filters + "; a view cannot use the index\n regions  all " + partitions + " partitions visited";
  } else {
    text += (has_key ? "read a range of keys" : "read the whole space (" + std::to_string(total) + " records)") + filters + "\n regions  all " + partitions +
            " partitions visited";
  }
  return text + "\n rows     " + std::to_string(index_entries) + " index, " + (behind ? std::to_string(behind) + " newer than the index, " : "") +
         std::to_string(reads) + " records read, " + std::to_string(matches) + " returned";
}

}  // namespace m31::store
