// FlowPlan: decides when a flow is split, and into what sizes. It only ever costs or saves time: the result of a flow
// does not depend on it.
//
// It is pure: it is told what happened and how long that took, and answers questions.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "kernel/dataflow/splits/row_range_sizes.h"
#include "kernel/vm/flow_sizes.h"

namespace m31::dataflow {

class FlowPlan {
 public:
  FlowPlan(unsigned threads, bool gives_items, const vm::SplitSizes& sizes)
      : threads_(threads), gives_items_(gives_items), sizes_(sizes) {}

  using Work = SplitWork;
  struct Input {
    std::uint64_t bytes = 0;
    bool is_packed = false;
  };
  void owner_read(std::size_t bytes, std::uint64_t ns);
  void owner_waited(std::uint64_t ns) { waited_ns_ += ns; }  // It had no input.
  // The owner has unpacked a whole file of `packed_bytes` to `bytes` of text.
  void owner_unpacked(std::uint64_t packed_bytes, std::uint64_t bytes);
  void committed(const Work& measured);
  void guess_failed();
  void cut_was_in_vain();             // Nothing could be split off there.
  void go_alone(unsigned times = 1);  // The owner reads so many times the input so far by itself.
  void parts_get_cheaper();           // If splitting has not paid so far, it is tried again at once.
  void mapper_was_made(std::uint64_t ns) { mappers_ns_ += ns; }

  // Agents have the texts on their disks, so whatever the owner reads has to cross the network. The flow is then split
  // as early as possible, and stays so unless its results are larger than its input.
  void texts_are_held() { is_held_ = true; }
  void mappers_hold_items() {
    holds_items_ = true;
  }  // Their splits then have to be small, as if they handed them over.
  // Each split waits for an external program, whose cost the owner cannot sample. So the flow is split from its first
  // byte to its last. It has about so many blocks.
  void splits_run_programs(std::uint64_t blocks) { program_blocks_ = blocks; }
  // All splits are ranges of Parquet files. The flow is split as soon as the owner has read the first one.
  void splits_are_row_ranges() { row_ranges_.emplace(); }
  // The input names the rows of a packed list, which cost nothing to read. Each split builds and merges a result of its
  // own, so each thread gets only a few.
  void rows_are_packed(std::uint64_t rows, std::uint64_t bytes) { packed_rows_ = rows, packed_rows_bytes_ = bytes; }
  // Mappers may read these files with a typed loop, which the owner cannot.
  void rows_may_be_typed(std::uint64_t file_bytes) { is_long_table_ = file_bytes >= std::uint64_t{4} << 20; }
  void keep_on_agents() { stays_on_agents_ = true; }  // It stays split for as long as one over held texts would.
  void owner_read_rows(const Work& work, std::uint64_t group_bytes);
  std::uint64_t group_bytes() const { return row_ranges_ ? row_ranges_->group_bytes() : 0; }
  void set_mappers(std::size_t here, std::size_t on_agents);
  // The window is for so many mappers at most, and the splits of each have at most so much text together.
  void limit_waiting_results(std::size_t bytes) { waiting_bytes_max_ = std::min(waiting_bytes_max_, bytes); }
  void parcels_are_kept() { keeps_parcels_ = true; }
  void restrict_to(std::size_t mappers, std::size_t text_bytes) {
    mappers_max_ = mappers, text_bytes_max_ = text_bytes;
  }

  std::uint64_t bytes_read() const { return bytes_; }
  bool wants_splits() const;
  bool has_quicker_mappers() const { return split_work_.is_typed || packed_rows_ > 0; }
  // Returns whether the owner is quicker without the results that are under way.
  bool abandons_splits() const { return is_merging_too_slow_ && !wants_splits(); }
  // Returns whether so much unread text justifies waking other threads.
  bool is_worth_splitting(std::size_t bytes) const;
  // Returns whether mappers should read a cached file by themselves (kernel/words/streams/cached_files.h).
  bool gains_from_own_copies() const;
  // Returns whether splits should be longer than the text that the owner may hold for them.
  bool wants_long_ranges() const;
  // Returns whether a mapper may be made now, if its copy of the program's values takes about so long.
  bool affords_mapper(std::uint64_t ns) const;
  // The owner takes its text in portions, so that a slow function is noticed in a small input.
  std::size_t portion_bytes() const;
  std::uint64_t owners_range_bytes(Input left) const;
  std::size_t split_bytes() const;
  std::uint64_t range_bytes(Input left) const;
  std::uint64_t expected_ns(Input input) const;
  std::uint64_t expected_splits(Input left) const;  // This assumes many agents.
  std::uint64_t allowed_ns(Input split) const;      // The schedule goes by this when it decides that a split is late.
  // Returns how many mappers the rest of the flow is worth, if each has to be started and sent `job_bytes` first.
  std::size_t mappers_worth_starting(Input left, std::size_t job_bytes) const;
  // Returns whether reading such text takes so much longer than sending it that agents should be sent blocks of it.
  bool is_worth_sending(bool is_packed) const;
  // A mapper gives up when it has taken longer than this for so many bytes. A function may never return on an item that
  // the sequential run would not have reached, and the owner must not wait for that.
  struct Patience {
    double ns_per_byte = 0;
    bool is_over(std::size_t bytes, std::uint64_t ns) const {
      return static_cast<double>(ns) > 250e6 + 20 * ns_per_byte * static_cast<double>(bytes);
    }
  };
  Patience patience() const;
  void parcels_stay_on_agents();  // The flow has begun an exchange.
  std::size_t window() const;     // So many splits may be waiting for their turn.
  bool spoils_guess(std::uint64_t split) const { return (split + 1) % sizes_.splits_per_wrong_guess == 0; }

 private:
  static constexpr double first_split_ns = 2e6;
  bool runs_programs() const { return program_blocks_ > 0; }
  bool is_unmeasured_program() const { return runs_programs() && commits_ == 0; }
  std::optional<std::size_t> fixed_size() const;
  double ns_per_byte(bool is_packed) const;
  double wanted_split_ns(Input left) const;
  std::uint64_t range_bytes_by_time(Input left) const;
  double held_range_bytes(Input left) const;
  bool saves_traffic() const;
  Work without_stalls(Work work);
  std::uint64_t crowded(std::uint64_t ns) const {
    return static_cast<std::uint64_t>(static_cast<double>(ns) * crowding_);
  }
  void note_repeated_keys(const Work& work);
  bool awaits_longer_splits(const Work& work) const;
  bool is_cheaper_with_splits() const;
  bool are_parts_too_large() const;
  bool is_quicker_with_splits() const;
  bool is_bound_by_reading() const;
  bool is_in_first_held_chunk() const;

  const unsigned threads_;
  const bool gives_items_;
  const vm::SplitSizes sizes_;
  std::uint64_t bytes_ = 0, work_ns_ = 0, mappers_ns_ = 0, steps_ = 0;
  std::uint64_t alone_until_bytes_ = 0, program_blocks_ = 0, packed_rows_ = 0, packed_rows_bytes_ = 0;
  std::optional<RowRangeSizes> row_ranges_;
  std::size_t pause_bytes_ = 0;
  std::size_t mappers_max_ = SIZE_MAX, text_bytes_max_ = SIZE_MAX;
  double ns_per_byte_ = 0, ns_per_packed_byte_ = 0, split_ns_ = first_split_ns;
  double crowding_ = 1;        // Mappers take so many times their processor time. The plan goes by the latter.
  double keyed_split_ns_ = 0;  // A split has to take this long for its table of keys to cost little.
  // These are the totals of owner_unpacked.
  std::uint64_t packed_bytes_ = 0, unpacked_bytes_ = 0;
  std::size_t mappers_ = 0, on_agents_ = 0;    // The first number includes the second.
  double result_bytes_ = 0, handover_ns_ = 0;  // A result from an agent is so large, and costs the shell so long.
  bool is_merging_too_slow_ = false, is_held_ = false, stays_on_agents_ = false, holds_items_ = false;
  std::uint64_t answered_bytes_ = 0, answer_bytes_ = 0;  // Agents have read so much, and sent so much for it.
  std::uint64_t saved_bytes_ = 0;  // Reading alone, the owner would be behind by so much. It only counts with agents.
  // These are about the splits since it last went alone.
  unsigned commits_ = 0, failures_ = 0;
  Work split_work_;
  std::uint64_t own_bytes_ = 0, own_ns_ = 0;  // The owner has read this by itself since then.
  std::uint64_t waited_ns_ = 0;
  double parcel_bytes_per_byte_ = 0;  // It is 0 without an exchange.
  bool keeps_parcels_ = false, is_long_table_ = false;
  std::size_t waiting_bytes_max_ = std::size_t{256} << 20;
};

}  // namespace m31::dataflow
