// TableLimits: decides when the groups of a table are moved to partitions. That only costs or saves time and memory,
// because the result does not depend on it.
//
// A table is worth keeping while it is much smaller than its input. Once it has proved too large, tables stay small
// enough for a core's cache. Keys that looked unique may repeat later, and partitions would then grow without end, so a
// large table gets another trial whenever the input has grown fourfold.
#pragma once

#include <algorithm>
#include <cstdint>

namespace m31::dataflow {

class TableLimits {
 public:
  struct Size {
    std::uint64_t rows = 0;     // This includes the rows of earlier tables.
    std::uint64_t entries = 0;  // These are keys. The distinct values of groups count for a fraction.
    std::uint64_t values = 0;   // These are kept whether or not they repeat.
    std::uint64_t weight() const { return entries + 4 * values; }
  };
  static constexpr std::uint64_t large_weight = 200'000, small_weight = 5000, rows_per_weight = 8;

  bool keeps_tables_small(std::uint64_t rows) const { return rows < small_until_rows_; }
  void keep_tables_small() { small_until_rows_ = UINT64_MAX; }
  bool is_too_large(const Size& size) const {
    return size.weight() >=
           (keeps_tables_small(size.rows) ? small_weight_ : std::max(large_weight, size.rows / rows_per_weight));
  }
  // An exchange has to begin long before a table is large. A wrong guess costs little, since its mappers give a large
  // table a trial in each split. `final_rows` is how many rows are expected in all.
  static bool suggests_exchange(const Size& size, std::uint64_t final_rows) {
    return final_rows >= 2 * large_weight && (hardly_repeats(size, 500) || size.weight() >= large_weight / 4);
  }
  // Values grow with the input, unlike keys. Until they move, each one is copied to the owner and moved again later.
  static bool will_outgrow(const Size& size, std::uint64_t final_values) {
    return size.values >= std::max(size.entries, small_weight) && final_values >= large_weight;
  }
  // So do keys that have hardly repeated so far.
  static bool keys_will_outgrow(const Size& size, std::uint64_t final_rows) {
    return final_rows >= 2 * large_weight && fails_trial_in_split(size);
  }
  static bool fails_trial_in_split(const Size& size) { return hardly_repeats(size, 4 * small_weight); }
  void was_emptied(const Size& size) {
    if (keeps_tables_small(size.rows)) return;
    small_weight_ = std::clamp<std::uint64_t>(size.weight(), 1, small_weight);
    const bool has_grown_with_input = size.values >= size.entries;
    small_until_rows_ = has_grown_with_input ? UINT64_MAX : 4 * std::max(size.rows, large_weight * rows_per_weight);
  }

 private:
  static bool hardly_repeats(const Size& size, std::uint64_t rows_min) {
    return size.rows >= rows_min && size.weight() >= size.rows - size.rows / 50;
  }

  std::uint64_t small_until_rows_ = 0, small_weight_ = small_weight;
};

}  // namespace m31::dataflow
