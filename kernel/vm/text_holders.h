// TextHolders: which agents have which bytes of a flow's texts on their own disks. A flow over such held texts runs its
// splits at their holders (kernel/dataflow/splits). This is only a hint: any byte can also be read through the source.
//
// It does not change once it is filled, so any thread may read it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

namespace m31::vm {

// A smaller input crosses the network sooner than mappers start at its holders.
inline constexpr std::uint64_t held_bytes_min = std::uint64_t{4} << 20;

using HolderId = std::uint32_t;
using HolderSet = std::vector<HolderId>;  // It is sorted.

class TextHolders {
 public:
  // A run begins where the one before it ends. Its holders also have some of the bytes that follow it.
  struct Run {
    std::uint64_t end = 0;
    HolderSet holders;
  };

  void add_text() { texts_.emplace_back(); }
  // Extends the last text up to `end`. Neighbours with the same holders become one run.
  void add_run(std::uint64_t end, HolderSet holders) {
    std::vector<Run>& runs = texts_.back();
    if (runs.empty() || runs.back().holders != holders) runs.push_back({0, std::move(holders)});
    runs.back().end = end;
  }

  // Makes one run of the last text, which is held by those who hold all of it.
  void join_runs() {
    if (std::vector<Run>& runs = texts_.back(); !runs.empty())
      runs = {Run{runs.back().end, holders_of(texts_.size() - 1, texts_.size())}};
  }

  // Returns the runs of a text that end after this offset.
  std::span<const Run> runs(std::size_t text, std::uint64_t offset = 0) const {
    return {std::ranges::upper_bound(texts_[text], offset, {}, &Run::end), texts_[text].end()};
  }

  // Returns the holders of all texts in [first, end), or of a single text between two offsets. A `to` of 0 is its
  // end.
  HolderSet holders_of(std::size_t first, std::size_t end, std::uint64_t from = 0, std::uint64_t to = 0) const {
    HolderSet common;
    for (std::size_t text = first; text < end; ++text)
      for (const Run& run : runs(text, from)) {
        if (common.empty()) common = run.holders;
        std::erase_if(common, [&](HolderId holder) { return !std::ranges::binary_search(run.holders, holder); });
        if (common.empty() || (to > 0 && run.end >= to)) return common;
      }
    return common;
  }

 private:
  std::vector<std::vector<Run>> texts_;
};

}  // namespace m31::vm
