#include "store/history/view_reader.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <map>

#include "store/history/expiry.h"
#include "store/lmdb/key.h"

namespace m31::store {
namespace {

std::string time_text(std::uint64_t stamp) {
  constexpr std::uint64_t second_ns = 1'000'000'000;
  // It is rounded up, so that the time which is shown can be used.
  return fmt::format("{:%FT%TZ}", fmt::gmtime(static_cast<std::time_t>(stamp / second_ns + 1)));
}

}  // namespace

std::string version_row(std::string_view record_key, std::uint64_t stamp) {
  std::string row(record_key);
  append_u64(~stamp, row);
  return row;
}

std::uint64_t version_at_delete(Tables& tables, std::string_view record_key) {
  RecordView latest;
  tables.each(Database::history, record_key, {}, [&](std::string_view, std::string_view stored) {
    if (read_record(stored, latest)) latest.version = 0;
    return false;
  });
  return latest.version;
}

std::string_view read_trunk_at(Tables& tables, std::string_view record_key, std::uint64_t stamp) {
  // A damaged record is returned too, so that the caller reports it.
  if (const auto present = tables.get(Database::records, record_key))
    if (RecordView record; read_record(*present, record) || record.stamp <= stamp) return *present;
  std::string_view found;
  tables.each(Database::history, record_key, version_row(record_key, stamp),
              [&](std::string_view, std::string_view stored) {
                found = stored;
                return false;
              });
  return found;
}

Error not_versioned(const KnownSpace& space, ErrorCode code) {
  return in_space(space, code,
                  "it keeps no versions, so it has no history and no branches; turn them on with `fs.alterSpace(\"" +
                      space.space.name + "\", {opts: {versioning: True}})`");
}

bool is_tombstone(std::string_view stored) {
  RecordView record;
  return stored.size() > 1 && stored[1] == 1 && !read_record(stored, record);
}

Result<ViewReader> ViewReader::open(Tables& tables, const KnownSpace& space, const View& view) {
  if (!space.space.options.versioning) return std::unexpected(not_versioned(space, ErrorCode::denied));
  const Result<Branch> branch = view.branch.empty() ? Branch{0, view.at} : find_branch(tables, view.branch);
  if (!branch) return std::unexpected(branch.error());
  if (branch->base < space.versioned_since)
    return std::unexpected(in_space(
        space, ErrorCode::stale,
        "it has kept versions only since " + time_text(space.versioned_since) + "; use a later time, tag or branch"));
  const std::uint64_t horizon = view.branch.empty() ? horizon_of(tables, space) : 0;
  if (view.at < horizon && !std::ranges::binary_search(pinned_stamps(tables), view.at))
    return std::unexpected(in_space(space, ErrorCode::stale,
                                    "its versions from before " + time_text(horizon) +
                                        " have expired; use a later time, and set a tag or a longer `keep` for states "
                                        "that you will need again"));
  return ViewReader(tables, space, *branch);
}

std::string_view ViewReader::read(std::string_view record_key) const {
  if (branch_.number != 0)
    if (const auto own = tables_->get(Database::branches, branch_.row_of(record_key))) return *own;
  return read_trunk(record_key);
}

std::string_view ViewReader::read_trunk(std::string_view record_key) const {
  return read_trunk_at(*tables_, record_key, stamp());
}

// Returns the least key of the partition, not less than the given one, that the view may have a record for.
std::string ViewReader::first_key_from(const std::string& record_key) const {
  const std::string_view partition = std::string_view(record_key).substr(0, 4);
  std::string least;
  const auto offer = [&](std::string_view key) {
    if (key.size() >= record_key_prefix_bytes && (least.empty() || key < least)) least = key;
    return false;
  };
  tables_->each(Database::records, partition, record_key, [&](auto key, auto) { return offer(key); });
  tables_->each(Database::history, partition, record_key,
                [&](std::string_view row, auto) { return offer(row.substr(0, row.size() - 8)); });
  if (branch_.number != 0)
    tables_->each(Database::branches, branch_.prefix().append(partition), branch_.row_of(record_key),
                  [&](std::string_view row, auto) { return offer(long_key(row.substr(4))); });
  return least;
}

void ViewReader::scan(std::string_view from, std::string_view to,
                      const std::function<bool(std::string_view, std::string_view)>& visit) const {
  std::multimap<std::string, std::string> next;  // Each partition has its next key here, and the whole record key.
  const auto advance = [&](const std::string& record_key) {
    const std::string found = first_key_from(record_key);
    if (found.empty()) return;
    std::string key = found.substr(record_key_prefix_bytes);
    if (to.empty() || key < to) next.emplace(std::move(key), found);
  };
  for (std::uint32_t i = 0; i < space_->space.options.partitions; ++i)
    advance(long_key(partition_prefix(space_->first_partition + i)).append(from));
  while (!next.empty()) {
    auto least = next.extract(next.begin());
    const std::string_view stored = read(least.mapped());
    if (!stored.empty() && !is_tombstone(stored) && !visit(least.key(), stored)) return;
    advance(least.mapped().append(9, '\xff'));  // This is past all of its versions.
  }
}

}  // namespace m31::store
