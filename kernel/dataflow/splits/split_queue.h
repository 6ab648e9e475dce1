// SplitQueue: stands between the source of a flow and the owner's reader. It cuts the text ahead of the reader into
// splits, and keeps each one until a mapper's result replaces it or the reader has read it after all.
//
//   reader <- [ split it is reading ] cut [ split ][ split ] .. [ text that is not cut yet ] <- source
//
// A split can also be a range of files that the owner has not read. That is so for several compressed files in a row,
// so that unpacking is shared too, for a large file in the page cache, and for all files once agents can read them by
// themselves. Parquet files that agents may read are ranges from their first row on.
//
// It is used by the processor on which the owner runs.
#pragma once

#include <chrono>
#include <deque>
#include <optional>

#include "kernel/dataflow/splits/flow_plan.h"
#include "kernel/dataflow/splits/split.h"
#include "kernel/words/streams/reader_state.h"

namespace m31::dataflow {

class SplitQueue final : public PieceSource {
 public:
  // REQUIRES: source->can_look(). `text` is the number of the text in which it stands.
  SplitQueue(words::Counted<vm::ChunkSource> source, std::size_t text, bool has_rows, FlowPlan plan);

  // ---- for the reader
  State poll(vm::Fibril& fibril) override;
  vm::SourceFailure failure() const override { return reading_ ? reading_->failure() : source_->failure(); }
  bool is_all_there() const override {
    return origin().is_all_there() || reading_ || !splits_.empty() || !uncut_.empty();
  }
  Cut cut() const override { return has_piece() ? Cut::none : cut_; }
  void pass() override;  // The reader goes on with the first split.

  // ---- for the flow, while the reader stands at a cut
  FlowPlan& flow_plan() { return plan_; }
  using PieceSource::origin;
  // Splits are numbered in their order. These are the numbers of those that are waiting.
  std::uint64_t first_number() const { return first_number_; }
  std::uint64_t end_number() const { return first_number_ + splits_.size(); }
  // Returns null if only the owner can read that split.
  const Split* split(std::uint64_t number) const;
  enum class Fed : std::uint8_t { some, dry, full };
  // Reads a little more without waiting, or cuts off a split. `state` guesses where records begin; null means lines.
  Fed feed(vm::Fibril& fibril, const words::SharedState& state, std::int64_t& fuel);
  // After `dry`. Returns true if the fibril will be woken when there is more.
  bool await_input(vm::Fibril& fibril) { return fetch(fibril, true) == State::wait; }
  // Returns whether a mapper that has read the first split between these ends has begun where the reader stands.
  bool begins_here(RangeEnds ends) const;
  void skip(RangeEnds ends);  // A mapper has read the first split.
  void prefer_ranges();
  void follow(std::shared_ptr<const vm::TextHolders> holders);  // Agents have the texts on their disks.
  // All splits are ranges, whose pieces are the blocks of `sh.map`. REQUIRES: nothing was read.
  void cut_into_blocks(std::uint64_t block_bytes);
  // Returns null unless all splits are ranges of the rows of this source.
  const vm::DivisibleSource* divided_rows() const {
    return has_batches_ && texts().count() > 0 ? &static_cast<vm::DivisibleSource&>(origin()) : nullptr;
  }
  FlowPlan::Input input_left() const;
  void stop_cutting() { is_cutting_ = false; }

 private:
  const vm::InputSet& texts() const { return origin().inputs(); }
  struct Queued {
    Split split;
    words::Counted<vm::ChunkSource> files;  // The source was in the middle of the split's file.
  };
  State next_piece(vm::Fibril& fibril);
  State poll_split(vm::Fibril& fibril);
  State fetch(vm::Fibril& fibril, bool may_wait);
  void measure_rows(std::size_t decoded_bytes, std::uint64_t ns);
  void measure_packing(const words::Piece& piece);
  void count_begun_texts();
  words::Piece take_portion(vm::Fibril& fibril);
  bool is_good_place_to_cut(vm::Fibril& fibril);
  std::optional<std::size_t> find_cut() const;
  void cut_off(std::size_t bytes);
  bool is_read_whole(std::size_t text) const;
  bool begin_whole_files();
  bool holds_file_open();
  bool begin_ranges();
  void cut_off_range(std::uint64_t bytes);
  void finish_range(const FileRange& range, RangeEnds ends);
  void resume_source();

  FlowPlan plan_;
  const bool has_batches_;                  // Each piece is a batch of columns, which cannot be divided.
  words::Counted<vm::ChunkSource> source_;  // It is null while there are ranges to cut off.
  bool has_source_ended_ = false, has_source_failed_ = false;
  std::size_t text_;  // The source is reading this text.
  // The source has begun so many texts, and their files have so many bytes.
  std::size_t begun_texts_ = 0;
  std::uint64_t begun_file_bytes_ = 0;
  // If the source has been reading a packed text from its start, these are its number and its bytes so far.
  std::optional<std::size_t> packed_text_;
  std::uint64_t unpacked_bytes_ = 0;
  FileRanges ranges_;
  bool prefers_ranges_ = false;
  std::shared_ptr<const void> open_file_;  // The ranges are those of one cached file.
  std::optional<std::size_t> asked_text_;
  std::uint64_t offset_ = 0;  // The last range that was read has really ended here in its text.
  words::SharedState guide_;  // It guesses where records begin.
  std::deque<words::Piece> uncut_;
  std::size_t uncut_bytes_ = 0;
  std::vector<words::Piece> fetched_;
  std::deque<Queued> splits_;
  std::uint64_t first_number_ = 0;
  words::Counted<SplitSource> reading_;
  Cut cut_ = Cut::none;
  bool is_cutting_ = true;
  std::size_t taken_at_last_start_ = 0;  // The owner had taken so many bytes at the last cut before a text.
  std::chrono::steady_clock::time_point given_at_;
  std::size_t given_bytes_ = 0;  // The reader has been working on so many since then.
  FlowPlan::Work own_rows_;      // This is about the range of rows that it is reading.
  bool is_waiting_ = false;
};

}  // namespace m31::dataflow
