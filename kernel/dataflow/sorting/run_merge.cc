#include "kernel/dataflow/sorting/run_merge.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <iterator>
#include <span>
#include <utility>

namespace m31::dataflow {

// A tree of losers: each inner node has the run that lost there, so replacing the winner takes one comparison for each
// level.
class RunMerge::Tournament {
 public:
  Tournament(std::span<SortedRun> runs, SortOrder order) : order_(order), cursors_(runs.size()), losers_(runs.size()) {
    for (std::size_t i = 0; i < runs.size(); ++i) {
      cursors_[i].run = std::move(runs[i]);
      cursors_[i].advance();
    }
    if (!runs.empty()) winner_ = winner_below(1);
  }

  std::string next_block(std::size_t block_bytes) {
    std::string block;
    while (!cursors_.empty() && !cursors_[winner_].has_ended) {
      Cursor& cursor = cursors_[winner_];
      if (!block.empty() && block.size() + cursor.whole.size() > block_bytes) break;
      if (block.empty()) block.reserve(block_bytes);
      block += cursor.whole;
      cursor.advance();
      for (std::size_t node = (winner_ + cursors_.size()) / 2; node > 0; node /= 2) {
        const std::uint32_t other = losers_[node];
        const bool loses = precedes(other, winner_);
        losers_[node] = loses ? winner_ : other;
        winner_ = loses ? other : winner_;
      }
    }
    return block;
  }

 private:
  struct Cursor {
    unsigned __int128 prefix = 0;  // The first bytes of the key decide most comparisons.
    std::string_view key, whole, rest;
    bool has_ended = false;
    std::string block;
    SortedRun run;

    void advance() {
      if (rest.empty()) rest = block = run.take_block();
      SortRecord record;
      has_ended = !record.take_from(rest);
      key = record.key;
      whole = record.whole;
      __builtin_prefetch(rest.data() + 64);
      std::uint64_t words[2] = {};
      if (key.size() >= sizeof words)
        std::memcpy(words, key.data(), sizeof words);
      else
        key.copy(reinterpret_cast<char*>(words), sizeof words);
      prefix = static_cast<unsigned __int128>(std::byteswap(words[0])) << 64 | std::byteswap(words[1]);
    }
  };

  bool precedes(std::uint32_t first, std::uint32_t second) const {
    const Cursor &a = cursors_[first], &b = cursors_[second];
    if (a.has_ended || b.has_ended) [[unlikely]]
      return !a.has_ended;
    const bool is_ascending = order_ == SortOrder::ascending;
    if (a.prefix != b.prefix) return (a.prefix < b.prefix) == is_ascending;
    const int order = a.key.compare(b.key);
    return order != 0 ? (order < 0) == is_ascending : (first < second) != (order_ == SortOrder::backwards);
  }

  std::uint32_t winner_below(std::size_t node) {
    if (node >= cursors_.size()) return node - cursors_.size();
    const std::uint32_t left = winner_below(2 * node), right = winner_below(2 * node + 1);
    const bool wins_left = precedes(left, right);
    losers_[node] = wins_left ? right : left;
    return wins_left ? left : right;
  }

  const SortOrder order_;
  std::vector<Cursor> cursors_;
  std::vector<std::uint32_t> losers_;
  std::uint32_t winner_ = 0;
};

RunMerge::RunMerge(std::vector<SortedRun> runs, SortOrder order, vm::ScratchFile& scratch, Sizes sizes)
    : runs_(std::move(runs)), order_(order), scratch_(scratch), block_bytes_(sizes.block_bytes) {
  std::size_t largest = block_bytes_;
  for (const SortedRun& run : runs_) largest = std::max(largest, run.largest_block_bytes());
  runs_at_once_ = std::max(runs_at_once_, sizes.memory_bytes / largest);
}

RunMerge::~RunMerge() = default;

// Only neighbours are merged, which keeps equal records in their order. A pass stops as soon as few enough are left.
void RunMerge::begin_group() {
  const auto left = [&] { return runs_.size() - next_run_; };
  if (left() < 2 || longer_runs_.size() + left() <= runs_at_once_) {
    std::ranges::move(std::span(runs_).last(left()), std::back_inserter(longer_runs_));
    runs_ = std::exchange(longer_runs_, {});
    next_run_ = 0;
  }
  const std::size_t all = longer_runs_.size() + left();
  is_last_pass_ = all <= runs_at_once_;
  const std::size_t count = is_last_pass_ ? all : std::min({runs_at_once_, left(), all - runs_at_once_ + 1});
  group_ = std::make_unique<Tournament>(std::span(runs_).subspan(next_run_, count), order_);
  next_run_ += count;
  if (!is_last_pass_) longer_runs_.emplace_back(&scratch_, block_bytes_);
}

std::optional<std::string> RunMerge::step() {
  if (!group_) begin_group();
  std::string block = group_->next_block(block_bytes_);
  if (is_last_pass_) return block;
  if (block.empty()) group_.reset();
  longer_runs_.back().add_block(std::move(block));
  return std::nullopt;
}

}  // namespace m31::dataflow
