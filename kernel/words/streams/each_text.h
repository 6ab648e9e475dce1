// EachText: the texts of a source one by one: each of several files, or all that another source gives. Who reads it
// comes to an end after each; before anything of a text is read, what has come of it can be looked at.
//
//   begin .. head .. more .. skip    then it is read as any source, to its end    then begin again
//
// Used by the processor on which its fibril runs.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/words/streams/cut_source.h"
#include "kernel/words/streams/text_stream.h"

namespace m31::words {

class EachText final : public CountedSource<> {
 public:
  explicit EachText(ChunkReader reader) : reader_(std::move(reader)) {}

  // Ready: a text has begun, and head() is what has come of it. End: there is no more.
  State begin(vm::Fibril& fibril);
  std::string_view head() const { return is_joined_ ? std::string_view(joined_) : piece_.view(); }
  State more(vm::Fibril& fibril);  // adds to head(); end: it is the whole text
  // Ready: head() has at least so many bytes, or all that this text has left. A pipe is only
  // waited for until it falls silent, so that live rows still come at once.
  State look_ahead(vm::Fibril& fibril, std::size_t bytes);
  bool has_all_in_head() const { return has_all_in_head_; }  // look_ahead has come to the end of this text.
  // The wait for a computed item cannot be ended, so look_ahead only asks for one while this returns true.
  std::function<bool()> has_item_at_hand;
  void skip(std::size_t bytes);                           // of head()
  void put_before(std::string_view text) { join(text); }  // head()
  // From here to the end of this text, head() included, its pieces pass through `rewriter`.
  // Then it gets an empty piece, and returns what it has held back.
  void rewrite(std::function<std::string(std::string_view)> rewriter);
  bool is_single() const { return !reader_.source()->is_of_several(); }
  std::string_view name() const { return reader_.source()->text_name(text_); }  // of a file; else empty

  // ---- for flows that are split
  vm::ChunkSource& source() const { return *reader_.source(); }
  std::size_t number() const { return text_; }
  std::size_t last_fetched() const { return begins_.empty() ? text_ : begins_.back().text; }  // The source is in it.
  void read_through(CutSource& source);                         // It takes the place of source().
  void stop_at_cuts_of(CutSource& source) { cuts_ = &source; }  // REQUIRES: it is source().
  // The reader does not stop at the cuts of this source, but calls `at_cut` where it could.
  void mark_cuts_of(CutSource& source, std::function<void()> at_cut);  // It takes the place of source().
  bool has_cuts() const { return cuts_ != nullptr; }
  bool has_ended() const { return has_ended_; }  // `begin` has found no further text.
  // After `again`. Returns whether that was a cut and the reader ends its stream there. If it cannot, the cut is
  // passed.
  bool stops_at_cut(bool can_stop);
  // Another reader has read up to a cut in or after this text. REQUIRES: nothing is left of what was fetched.
  void stand_in(std::size_t text, bool is_inside) {
    text_ = text;
    has_begun_ = is_inside;
  }

  // ---- as a source
  vm::ItemSource* items() override { return reader_.source()->items(); }
  State poll(vm::Fibril& fibril) override {
    if (has_piece_) return State::ready;
    patience_.reset();
    return fetch(fibril);
  }
  data::Text take() override;
  vm::SourceFailure failure() const override { return reader_.failure(); }

 private:
  ~EachText() override = default;
  State fetch(vm::Fibril& fibril);
  void join(std::string_view before);
  std::string rewritten(std::string_view piece);

  using Clock = std::chrono::steady_clock;
  struct Patience {
    Clock::time_point for_next_chunk, for_all;
  };

  ChunkReader reader_;
  std::optional<Patience> patience_;  // It is set from the first look ahead in a pipe until the reader needs more.
  CutSource* cuts_ = nullptr;
  std::function<void()> at_cut_;
  std::function<std::string(std::string_view)> rewriter_;
  data::Text chunk_;
  std::vector<TextBegin> begins_;        // in it
  std::size_t at_ = 0, next_begin_ = 0;  // of chunk_ and begins_, what comes next
  data::Text piece_;                     // of this text, to be taken
  std::string joined_;                   // in its stead, when several were looked at
  std::size_t text_ = 0;                 // its number
  bool has_piece_ = false, is_joined_ = false, has_begun_ = false, is_item_ = false, is_at_cut_ = false;
  bool has_ended_ = false, has_all_in_head_ = false;
};

}  // namespace m31::words
