#include "store/history/expiry.h"

#include <algorithm>

#include "store/history/authors.h"
#include "store/history/tags_and_branches.h"
#include "store/lmdb/formats.h"
#include "store/lmdb/key.h"

namespace m31::store {
namespace {

constexpr std::size_t versions_of_a_sweep_max = 20'000;

struct Pass {
  std::uint64_t horizon = 0;
  std::string next;  // It is the row at which the pass goes on, or empty if the pass has ended.
};

Pass pass_of(Tables& tables, const KnownSpace& space) {
  const auto bytes = tables.get(Database::meta, row_of_space('h', space.space.id));
  if (bytes && bytes->size() < 8) tables.damaged("the horizon of a space cannot be read");
  return bytes && bytes->size() >= 8 ? Pass{read_u64(*bytes), std::string(bytes->substr(8))} : Pass{};
}

std::uint64_t expired_before(const KnownSpace& space, std::uint64_t now) {
  const std::uint64_t keep_ns = space.space.options.keep_ns;
  return keep_ns == 0 ? 0 : now - std::min(now, keep_ns);
}

bool has_history(Tables& tables, const KnownSpace& space) {
  bool has = false;
  tables.each(Database::history, {}, partition_prefix(space.first_partition), [&](std::string_view row, auto) {
    has = row.size() >= 4 && space.has_partition(read_u32(row));
    return false;
  });
  return has;
}

// Returns when the version in this row of `h` was replaced, or nothing if it is the last one of its key.
std::optional<std::uint64_t> replaced_at(Tables& tables, std::string_view row) {
  const std::string_view key = row.substr(0, row.size() - 8);
  auto cursor = tables.txn().cursor(Database::history);
  if (cursor && tables.found(cursor->seek(row)) && tables.found(cursor->previous()) &&
      cursor->key().size() == row.size() && cursor->key().starts_with(key))
    return ~read_u64(cursor->key().substr(key.size()));
  RecordView record;
  const auto present = tables.get(Database::records, key);
  if (!present || read_record(*present, record)) return std::nullopt;
  return record.stamp;
}

}  // namespace

std::uint64_t swept_horizon_of(Tables& tables, const KnownSpace& space) { return pass_of(tables, space).horizon; }

std::uint64_t horizon_of(Tables& tables, const KnownSpace& space) {
  const std::uint64_t swept = swept_horizon_of(tables, space);
  // What has expired cannot be read, whether or not a sweep has come yet.
  return space.space.options.keep_ns == 0 ? swept : std::max(swept, expired_before(space, last_stamp(tables)));
}

bool has_versions_to_expire(Tables& tables, const KnownSpace& space, std::uint64_t now) {
  const SpaceOptions& options = space.space.options;
  if ((options.versioning && options.keep_ns == 0) || !has_history(tables, space)) return false;
  const Pass pass = pass_of(tables, space);
  // A pass reads the whole history, so it waits until about an eighth of that has expired.
  return !options.versioning || !pass.next.empty() || pass.horizon + options.keep_ns / 8 < expired_before(space, now);
}

void expire_versions(Tables& tables, const KnownSpace& space, std::uint64_t now) {
  Pass pass = pass_of(tables, space);
  const bool keeps_any = space.space.options.versioning;
  if (pass.next.empty() || !keeps_any)
    pass = {std::max(pass.horizon, expired_before(space, now)), partition_prefix(space.first_partition)};
  const std::vector<std::uint64_t> pinned = pinned_stamps(tables);
  std::vector<std::string> expired;
  std::size_t seen = 0;
  tables.each(Database::history, {}, std::exchange(pass.next, {}), [&](std::string_view row, std::string_view) {
    if (row.size() < record_key_prefix_bytes + 8 || !space.has_partition(read_u32(row))) return false;
    if (++seen > versions_of_a_sweep_max) {
      pass.next = row;
      return false;
    }
    const std::uint64_t stamp = ~read_u64(row.substr(row.size() - 8));
    if (keeps_any && stamp > pass.horizon) return true;
    const auto end = replaced_at(tables, row);
    const auto pin = std::ranges::lower_bound(pinned, stamp);
    if (!keeps_any || (end && *end <= pass.horizon && (pin == pinned.end() || *pin >= *end))) expired.emplace_back(row);
    return true;
  });
  for (const std::string_view row : expired) {
    const std::string_view key = row.substr(0, row.size() - 8);
    tables.remove(Database::history, row);
    forget_author(tables, {0, space.space.id, ~read_u64(row.substr(key.size()))}, key);
  }
  std::string value;
  append_u64(pass.horizon, value);
  tables.put(Database::meta, row_of_space('h', space.space.id), value + pass.next);
}

}  // namespace m31::store
