// WritePlan: decides which reads count as inputs of the writes at one site (README.md). It analyses the code once, and
// is used while the mutex of the site's cell is held.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "kernel/code/backward_slice.h"
#include "runtime/execution/lineage/cell_reads.h"
#include "runtime/execution/lineage/recorded_code.h"

namespace m31::runtime::lineage {

// Returns whether the reads at a site may matter to a slice of the function of their cell.
bool is_in_slice(const Site& site, const core::FnInstance& cell, const code::BackwardSlice& slice);

class WritePlan {
 public:
  WritePlan(const CellReads& cell, const Site& site);
  Origin origin_of(const Trail& writer, std::string_view file);

 private:
  using Reads = std::vector<std::shared_ptr<const Read>>;
  // It says which reads of a site count.
  struct Relation {
    enum class Span : std::uint8_t { all, latest_run, since_last_write } span = Span::all;
    const Site* site = nullptr;
    std::optional<std::size_t> shared_frame{};  // Only reads below the same activation of this frame count.
    bool may_follow_spawn = false;
  };
  struct EarlierCell {
    std::shared_ptr<CellReads> cell;
    std::optional<code::BackwardSlice> slice;
  };
  void slice_frames();
  void follow_variables(const std::set<std::string_view>& symbols);
  void record_code();
  std::optional<Relation> relation_to(const Site& read) const;
  void add_reads(const Relation& relation, const Trail& writer, Reads& reads) const;
  void add_earlier_reads(Reads& reads) const;

  const CellReads& cell_;
  const Site& site_;
  std::vector<std::optional<code::BackwardSlice>> slices_;  // Each frame has one, unless its analysis has failed.
  std::vector<bool> is_fed_back_;     // For each frame, earlier calls in its place may have made its arguments.
  std::vector<EarlierCell> earlier_;  // The latest comes first.
  std::vector<Relation> relations_;
  std::size_t related_sites_ = 0;
  RecordedCode code_;
  bool receives_ = false, has_unknown_inputs_ = false;
  bool is_repeated_ = false;  // A loop or the library may run the write many times.
};

}  // namespace m31::runtime::lineage
