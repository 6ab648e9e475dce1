#include "runtime/shared_store/shards/merged_answers.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "kernel/data/datum.h"
#include "kernel/data/order.h"
#include "store/history/watch_feed_reader.h"
#include "store/lmdb/key.h"
#include "store/records/record.h"

namespace m31::runtime::replication {
namespace {

constexpr std::size_t merged_changes_bytes_max = 4 * store::page_bytes_max;

// Walks through records whose bytes have been checked.
struct BodyCursor {
  bool advance() {
    if (rest.empty()) return false;
    std::string_view after_key = rest;
    data::skip(type->args[0], after_key, store::decoded_bytes_max);
    key.clear();
    store::append_field_key(type->args[0], rest.substr(0, rest.size() - after_key.size()), key);
    body = rest;
    data::skip(type, rest, store::decoded_bytes_max);
    body.remove_suffix(rest.size());
    return true;
  }

  const types::Type* type = nullptr;
  std::string_view rest, body;
  std::string key;
};

// Takes the records in the order of their keys until `stops(key, taken)`.
template <class Stops>
store::Result<store::Records> merge_until(std::span<const store::Records> parts, Stops stops) {
  store::Records merged{parts.front().type};
  std::vector<BodyCursor> cursors;
  std::size_t bytes = 0;
  for (const store::Records& part : parts) {
    // This only happens to a read without a leader, which may see the shards at different moments.
    if (part.type != merged.type || !part.type || part.type->args.empty())
      return std::unexpected(store::Error{store::ErrorCode::unavailable, "the space is being altered; try again"});
    if (BodyCursor cursor{part.type, part.bodies}; cursor.advance()) cursors.push_back(std::move(cursor));
    bytes += part.bodies.size();
  }
  merged.bodies.reserve(bytes);
  std::vector<BodyCursor*> heap(cursors.size());
  std::ranges::transform(cursors, heap.begin(), [](BodyCursor& cursor) { return &cursor; });
  const auto is_later = [](const BodyCursor* a, const BodyCursor* b) { return a->key > b->key; };
  std::ranges::make_heap(heap, is_later);
  while (!heap.empty() && !stops(heap.front()->key, merged)) {
    std::ranges::pop_heap(heap, is_later);
    merged.bodies += heap.back()->body;
    ++merged.count;
    if (heap.back()->advance())
      std::ranges::push_heap(heap, is_later);
    else
      heap.pop_back();
  }
  return merged;
}

store::FeedPlace place_of_change(const store::KnownSpace& space, const store::Version& change) {
  const std::optional<data::Datum>& record = change.record ? change.record : change.before;
  return {change.stamp, record ? space.key_of(record->items[0]).substr(store::record_key_prefix_bytes) : ""};
}

}  // namespace

store::Result<store::Records> merge_records(std::span<const store::Records> parts, std::size_t records_max) {
  return merge_until(parts,
                     [&](const std::string&, const store::Records& taken) { return taken.count == records_max; });
}

// A position is one byte, which says how the search goes on, and a key.
store::Result<store::Page> merge_pages(std::vector<store::Page> parts, std::size_t records_max) {
  std::string next;
  std::vector<store::Records> records;
  for (store::Page& part : parts) {
    if (!part.next.empty() && (next.empty() || part.next.substr(1) < next.substr(1))) next = std::move(part.next);
    records.push_back(std::move(part.records));
  }
  auto merged = merge_until(records, [&](const std::string& key, const store::Records& taken) {
    if (!next.empty() && key >= std::string_view(next).substr(1)) return true;
    if (taken.bodies.size() < store::page_bytes_max && taken.count < records_max) return false;
    next = (next.empty() ? store::position_by_index : next.front()) + key;
    return true;
  });
  if (!merged) return std::unexpected(merged.error());
  return store::Page{std::move(*merged), std::move(next)};
}

// Each shard chooses its own way, and that of the busiest one is shown.
store::SearchFigures merge_figures(std::span<const store::SearchFigures> parts) {
  store::SearchFigures sum{std::ranges::max_element(parts, {}, &store::SearchFigures::reads)->driver};
  for (const store::SearchFigures& part : parts) {
    sum.total += part.total;
    sum.index_entries += part.index_entries;
    sum.behind += part.behind;
    sum.reads += part.reads;
    sum.matches += part.matches;
  }
  return sum;
}

store::Versions merge_changes(const store::KnownSpace& space, std::vector<ShardChanges> parts, std::uint64_t stamp) {
  store::FeedPlace end = store::place_of_position(store::position_after(stamp));
  std::vector<std::pair<store::FeedPlace, store::Version*>> all;
  std::size_t bytes = 0;
  for (ShardChanges& part : parts) {
    if (part.versions.next != store::position_after(part.stamp))
      end = std::min(end, store::place_of_position(part.versions.next));
    for (store::Version& change : part.versions.versions) all.emplace_back(place_of_change(space, change), &change);
    bytes += part.size_bytes;
  }
  std::ranges::sort(all, {}, [](const auto& each) -> const store::FeedPlace& { return each.first; });
  if (bytes > merged_changes_bytes_max && all.size() > 1)
    end = std::min(end, all[std::max<std::size_t>(all.size() * merged_changes_bytes_max / bytes, 1)].first);
  store::Versions merged{.type = space.record_type, .next = store::position_of_place(end)};
  for (auto& [place, change] : all)
    if (place < end) merged.versions.push_back(std::move(*change));
  return merged;
}

void sort_subjects(std::vector<store::Subject>& subjects) {
  std::ranges::stable_sort(subjects, [](const store::Subject& a, const store::Subject& b) {
    if (!a.path.empty() || !b.path.empty()) return !a.path.empty() && b.path.empty();
    return a.space != b.space ? a.space < b.space : data::compare(a.key, b.key) < 0;
  });
}

}  // namespace m31::runtime::replication
