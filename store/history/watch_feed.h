// The feed: the changes of watched spaces, in the order of their stamps (store/format.md).
//
// Writers fill it only while row `w` of a space says that somebody watches. The row also says after which stamp the
// feed is complete for that space. A writer that finds the row expired removes it, and trimming the feed moves that
// stamp on. So a watcher either gets every change after its position, or the error `stale`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "store/records/catalogue.h"

namespace m31::store {

inline constexpr std::size_t feed_rows_of_a_step_max = 20'000, feed_row_head_bytes = 8 + 4;
inline constexpr std::uint64_t feed_kept_ns = 600'000'000'000;
inline constexpr std::uint64_t feed_bytes_max = std::uint64_t{256} << 20;

class FeedWriter {
 public:
  FeedWriter(Tables& tables, std::uint64_t now) : tables_(tables), now_(now) {}
  bool is_watched(std::uint32_t space) { return space == space_ ? is_watched_ : look_up(space); }
  // `before` is a stored record or empty, and `after` is a stored record or a tombstone.
  void add(std::uint64_t stamp, std::string_view record_key, std::string_view before, std::string_view after);
  void finish();

 private:
  bool look_up(std::uint32_t space);

  Tables& tables_;
  std::uint64_t now_, added_bytes_ = 0;
  std::uint32_t space_ = UINT32_MAX;
  bool is_watched_ = false;
  std::string row_, value_;
};

// Returns whether a watcher has to renew the space's row, which it does once a minute.
bool is_watch_due(Tables& tables, std::uint32_t space, std::uint64_t now);
Result<void> renew_watch(Tables& tables, std::uint32_t space, std::uint64_t now);
// Returns whether the feed is too large, or has changes that are too old.
bool has_feed_to_trim(Tables& tables, std::uint64_t now);
// Removes all that is too much, and a bounded part of what is too old.
void trim_feed(Tables& tables, const Catalogue& catalogue, std::uint64_t now);
// Removes the changes of one space, and ends its watch.
void forget_feed_of_space(Tables& tables, const KnownSpace& space);
// Empties the feed. Every watcher is stale afterwards.
void reset_feed(Tables& tables);
// Returns the stamp after which the feed has every change of the space, or nothing if nobody watches it.
std::optional<std::uint64_t> feed_complete_after(Tables& tables, std::uint32_t space);

}  // namespace m31::store
