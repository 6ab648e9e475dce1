#include "store/records/index_runs.h"

#include <algorithm>

#include "store/lmdb/formats.h"
#include "store/lmdb/sorted_cursor.h"
#include "store/records/index.h"

namespace m31::store {
namespace {

constexpr std::size_t run_prefix_bytes = 8;  // the space and the run

// Row `r` of a space holds the number of runs and the record key at which the pass goes on. Without that key the runs
// are being merged. Each run has a row after it, whose key ends with the first record key that the run covers.
struct Runs {
  std::uint32_t count = 0;
  std::string next;
};

Runs runs_of(Tables& tables, const KnownSpace& space) {
  const auto bytes = tables.get(Database::meta, row_of_space('r', space.space.id));
  return bytes && bytes->size() >= 4 ? Runs{read_u32(*bytes), std::string(bytes->substr(4))} : Runs{};
}

std::string run_prefix(const KnownSpace& space, std::uint32_t run) {
  std::string prefix;
  append_u32(space.space.id, prefix);
  append_u32(run, prefix);
  return prefix;
}

void append_run(Tables& tables, const KnownSpace& space, Runs runs, std::size_t records_max, std::uint32_t runs_max) {
  const std::string row = row_of_space('r', space.space.id);
  std::string number;
  append_u32(++runs.count, number);
  tables.put(Database::meta, row + (runs.next.empty() ? partition_prefix(space.first_partition) : runs.next), number);
  if (!tables.failure()) tables.found(index_slice(tables.txn(), space, runs.count, records_max, runs.next));
  tables.put(Database::meta, row, runs.count < runs_max ? number + runs.next : number);
}

// Entries without the prefix of their run.
class Entries {
 public:
  void add(std::string_view entry) {
    bytes_ += entry;
    ends_.push_back(bytes_.size());
  }
  std::size_t size() const { return ends_.size(); }
  std::string_view operator[](std::size_t i) const {
    const std::size_t begin = i > 0 ? ends_[i - 1] : 0;
    return std::string_view(bytes_).substr(begin, ends_[i] - begin);
  }

 private:
  std::string bytes_;
  std::vector<std::size_t> ends_;
};

// Reads the least entries of all runs in order, and counts in `taken` how many each run has given. The cursors are
// closed before anything is written, because LMDB adjusts every open cursor at each write.
Entries least_entries(Tables& tables, const KnownSpace& space, std::size_t count_max, std::vector<std::size_t>& taken) {
  struct Head {
    std::uint64_t first_bytes;  // They decide most comparisons.
    std::string_view entry;
    std::uint32_t run;
  };
  const auto is_later = [](const Head& a, const Head& b) {
    return a.first_bytes != b.first_bytes ? a.first_bytes > b.first_bytes : a.entry > b.entry;
  };
  std::vector<lmdb::Cursor> cursors;
  std::vector<Head> heap;
  const auto offer = [&](std::uint32_t run, int code) {
    const std::string_view key = cursors[run - 1].key();
    if (!tables.found(code) || key.size() < index_prefix_bytes ||
        read_u64(key) != (std::uint64_t{space.space.id} << 32 | run))
      return;
    const std::string_view entry = key.substr(run_prefix_bytes);
    heap.push_back({head_of(entry), entry, run});
    std::ranges::push_heap(heap, is_later);
  };
  for (std::uint32_t run = 1; run < taken.size(); ++run) {
    auto cursor = tables.txn().cursor(Database::index);
    if (!tables.found(cursor ? 0 : lmdb::unreadable)) return {};
    offer(run, cursors.emplace_back(std::move(*cursor)).seek_at_least(run_prefix(space, run)));
  }
  Entries entries;
  while (!heap.empty() && entries.size() < count_max) {
    std::ranges::pop_heap(heap, is_later);
    const Head least = heap.back();
    heap.pop_back();
    entries.add(least.entry);
    ++taken[least.run];
    offer(least.run, cursors[least.run - 1].next());
  }
  return entries;
}

// Returns whether the runs may have more entries.
bool merge_runs(Tables& tables, const KnownSpace& space, std::uint32_t count, std::size_t entries_max) {
  std::vector<std::size_t> taken(count + 1);
  const Entries entries = least_entries(tables, space, entries_max, taken);
  auto cursor = tables.txn().cursor(Database::index);
  if (!tables.found(cursor ? 0 : lmdb::unreadable)) return false;
  int code = 0;
  for (std::uint32_t run = 1; code == 0 && run <= count; ++run) {
    if (taken[run] == 0) continue;
    code = cursor->seek_at_least(run_prefix(space, run));
    if (code == 0) code = cursor->remove_next(taken[run]);
  }
  SortedCursor index(std::move(*cursor));
  std::string key = run_prefix(space, 0);
  for (std::size_t i = 0; code == 0 && i < entries.size(); ++i) {
    key.replace(run_prefix_bytes, std::string::npos, entries[i]);
    code = index.find(key);
    if (code == lmdb::not_found) code = index.insert(key, {});
  }
  tables.found(code ? code : index.flush());
  if (entries.size() < entries_max) tables.remove_all(Database::meta, row_of_space('r', space.space.id));
  return entries.size() == entries_max;
}

template <class Visit>
void each_dropped_range(Tables& tables, const KnownSpace& space, Visit visit) {
  for (std::uint32_t number = 0; number < space.next_number(); ++number) {
    if (space.position_of(number) >= 0) continue;
    for (std::uint32_t run = 0, count = run_count(tables, space); run <= count; ++run) {
      char prefix[index_prefix_bytes];
      write_index_prefix(space.space.id, run, static_cast<std::uint16_t>(number), prefix);
      visit(std::string_view(prefix, sizeof prefix));
    }
  }
}

}  // namespace

std::uint32_t run_count(Tables& tables, const KnownSpace& space) { return runs_of(tables, space).count; }

std::uint32_t run_of_record(Tables& tables, const KnownSpace& space, std::string_view record_key) {
  const std::string row = row_of_space('r', space.space.id);
  if (!tables.get(Database::meta, row)) return 0;
  auto cursor = tables.txn().cursor(Database::meta);
  // The rows `s` follow, so there is always a row to step back from.
  if (!tables.found(cursor ? cursor->seek_at_least(row + std::string(record_key) + '\0') : lmdb::unreadable) ||
      !tables.found(cursor->previous()))
    return 0;
  return cursor->key().starts_with(row) && cursor->value().size() == 4 ? read_u32(cursor->value()) : 0;
}

bool index_step(Tables& tables, const KnownSpace& space, const IndexLimits& limits, std::string& next) {
  // The time of a slice depends on the number of its entries.
  const std::size_t records_max =
      std::max<std::size_t>(1, limits.slice_records * 2 / std::max<std::size_t>(2, space.indexed.size()));
  const auto has_many = [&] { return count_behind(tables.txn(), space, records_max + 1) > records_max; };
  const Runs runs = runs_of(tables, space);
  if (runs.count > 0 && runs.next.empty()) {
    const bool is_cut_short = runs.count >= limits.runs;
    return merge_runs(tables, space, runs.count, limits.merged_entries) ||
           (is_cut_short && count_behind(tables.txn(), space, 1) > 0);
  }
  if (runs.count > 0 || (next.empty() && has_many())) {
    append_run(tables, space, runs, records_max, limits.runs);
    return true;
  }
  tables.found(index_slice(tables.txn(), space, 0, records_max, next));
  return !next.empty();
}

std::size_t count_dropped_entries(Tables& tables, const KnownSpace& space, std::size_t count_max) {
  std::size_t count = 0;
  each_dropped_range(tables, space, [&](std::string_view prefix) {
    if (count < count_max) tables.each(Database::index, prefix, {}, [&](auto, auto) { return ++count < count_max; });
  });
  return count;
}

void remove_dropped_entries(Tables& tables, const KnownSpace& space, std::size_t count_max) {
  each_dropped_range(tables, space, [&](std::string_view prefix) {
    count_max -= tables.remove_all(Database::index, prefix, count_max);
  });
}

}  // namespace m31::store
