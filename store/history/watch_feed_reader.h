// Reads the feed (store/history/watch_feed.h) for a watcher. Changes come in the order of their stamps, and those with
// the same stamp in the order of their keys.
#pragma once

#include "store/history/watch_feed.h"
#include "store/records/predicate.h"

namespace m31::store {

std::string position_after(std::uint64_t stamp);
// The changes that are left at a position are those from this place on. The key is without its partition.
struct FeedPlace {
  std::uint64_t stamp = 0;
  std::string key;
  auto operator<=>(const FeedPlace&) const = default;
};
FeedPlace place_of_position(std::string_view position);
std::string position_of_place(const FeedPlace& place);
// Fails unless the feed has every change of the space after this position.
Result<void> check_position(Tables& tables, const KnownSpace& space, const std::string& from);
Result<Versions> read_feed(Tables& tables, const KnownSpace& space, const Predicate& predicate,
                           const std::string& from);

}  // namespace m31::store
