#include "store/records/index.h"

#include <algorithm>
#include <cstring>

#include "store/lmdb/key.h"
#include "store/records/record.h"
#include "store/lmdb/sorted_cursor.h"

namespace m31::store {

bool append_index_key(const KnownSpace& space, std::uint32_t run, std::uint32_t attribute, std::string_view field, std::string_view record_key,
                      std::string& to) {
  char prefix[index_prefix_bytes];
  write_index_prefix(space.space.id, run, static_cast<std::uint16_t>(space.space.attributes[attribute].number), prefix);
  to.append(prefix, sizeof prefix);
  if (!append_field_key(space.space.attributes[attribute].type, field, to)) return false;
  to.append(record_key.substr(0, 4)).append(record_key.substr(record_key_prefix_bytes));
  return true;
}

bool IndexChanges::add(const KnownSpace& space, std::uint32_t run, std::uint32_t attribute, std::string_view field,
                       std::string_view record_key, bool is_added) {
  if (!has_entry(space, attribute, field)) return true;
  Change change;
  change.at = keys_.size();
  if (!append_index_key(space, run, attribute, field, record_key, keys_)) {
    keys_.resize(change.at);
    return false;
  }
  change.size = static_cast<std::uint32_t>(keys_.size() - change.at);
  change.head = head_of(std::string_view(keys_).substr(change.at + index_prefix_bytes));
  change.attribute = std::uint64_t{space.space.id} << 32 | run << 16 | space.space.attributes[attribute].number;
  change.is_added = is_added;
  changes_.push_back(change);
  return true;
}

int IndexChanges::write(lmdb::Transaction& txn) {
  std::string_view keys = keys_;
  auto key_of = [&](const Change& change) { return keys.substr(change.at, change.size); };
  std::sort(changes_.begin(), changes_.end(), [&](const Change& a, const Change& b) {
    if (a.attribute != b.attribute) return a.attribute < b.attribute;
    if (a.head != b.head) return a.head < b.head;
    const int order = key_of(a).compare(key_of(b));
    return order != 0 ? order < 0 : a.is_added < b.is_added;   // -0.0 that becomes 0.0 keeps its entry
  });
  auto cursor = txn.cursor(lmdb::Database::index);
  if (!cursor) return lmdb::unreadable;
  SortedCursor index(std::move(*cursor));
  for (const Change& change : changes_) {
    int code = index.find(key_of(change));
    if (code == 0 && !change.is_added) code = index.remove();
    if (code == lmdb::not_found) code = change.is_added ? index.insert(key_of(change), {}) : 0;   // a damaged index: verify() tells
    if (code) return code;
  }
  if (const int code = index.flush()) return code;
  changes_.clear();
  keys_.clear();
  return 0;
}

void write_noted(const KnownSpace& space, const std::vector<std::string_view>& fields, std::string& to) {
  to = space.type_fingerprint == space.first_fingerprint ? "\1" : '\2' + number_bytes(space.type_fingerprint);
  for (std::uint32_t attribute : space.indexed) to += fields[attribute + 1];
}

bool read_noted(const KnownSpace& space, std::string_view noted, std::vector<std::string_view>& fields) {
  fields.clear();
  if (noted.empty()) return true;
  if (noted[0] == '\1') return space.split_indexed(space.first_fingerprint, noted.substr(1), fields);
  return noted[0] == '\2' && noted.size() >= 9 && space.split_indexed(read_u64(noted.substr(1)), noted.substr(9), fields);
}

std::size_t count_behind(lmdb::Transaction& txn, const KnownSpace& space, std::size_t count_max) {
  std::size_t count = 0;
  if (count_max > 0) visit_behind(txn, space, [&](std::string_view, std::string_view) { return ++count < count_max; });
  return count;
}

int index_slice(lmdb::Transaction& txn, const KnownSpace& space, std::uint32_t run, std::size_t records_max, std::string& next) {
  const std::string from = std::exchange(next, {});
  std::size_t left = records_max;
  IndexChanges changes;
  std::vector<std::pair<std::string, std::size_t>> done;   // stretches of notes: the first key, and how many
  bool follows_done = false;
  {
    auto cursor = txn.cursor(lmdb::Database::records);
    if (!cursor) return lmdb::unreadable;
    SortedCursor records(std::move(*cursor));
    std::vector<std::string_view> before, now;
    int failed = 0;
    int code = visit_behind(txn, space, [&](std::string_view key, std::string_view noted) {
      if (left-- == 0) {
        next = key;
        return false;
      }
      const bool extends_stretch = std::exchange(follows_done, false);
      int found = records.find(key);
      if (found != 0 && found != lmdb::not_found) failed = found;
      RecordView view;
      if (found != 0 || read_record(records.value(), view) != nullptr || space.split(view, now) != nullptr || !read_noted(space, noted, before))
        return failed == 0;
      bool well_formed = true;
      for (std::size_t i = 0; i < space.indexed.size(); ++i) {
        std::uint32_t attribute = space.indexed[i];
        std::string_view field = now[attribute + 1];
        if (!before.empty() && before[i] == field) continue;
        if (!before.empty()) well_formed = changes.add(space, 0, attribute, before[i], key, false) && well_formed;
        well_formed = changes.add(space, run, attribute, field, key, true) && well_formed;
      }
      if (well_formed) ++(extends_stretch ? done.back() : done.emplace_back(key, 0)).second;
      follows_done = well_formed;
      return true;
    }, from);
    if (failed) return failed;
    if (code) return code;
  }
  if (int code = changes.write(txn)) return code;
  auto behind = txn.cursor(lmdb::Database::behind);
  if (!behind) return lmdb::unreadable;
  for (const auto& [key, count] : done) {
    int code = behind->seek(key);
    if (code == 0) code = behind->remove_next(count);
    if (code) return code;
  }
  return 0;
}

}  // namespace m31::store
