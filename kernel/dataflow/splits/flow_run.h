// FlowRun: the owner's side of a flow that may be split. The function that kernel/code/flows/flow_cut.h makes runs this
// loop:
//
//   do:  read a segment, which is the input up to the next cut, as the program says
//        while next_part: merge take_part, or refuse it
//   while goes_on
//
// The sequential run is the specification. A mapper's result is only used if the mapper began where the owner stands,
// in the state that the owner's reader has, and if nothing unusual happened. Otherwise the owner reads that split
// itself.
//
// It is used by the processor on which the owner runs.
#pragma once

#include <chrono>
#include <deque>
#include <memory>
#include <span>

#include "kernel/base/thread_watch.h"
#include "kernel/code/flows/mapper_places.h"
#include "kernel/dataflow/splits/recruiter.h"

namespace m31::dataflow {

class FlowRun final : public words::NativeObject {
 public:
  // Returns null if the stream behind this handle cannot be split, or the host lends no threads.
  static FlowRun* begin(vm::Fibril& fibril, vm::Slot head, bool gives_items, code::MapperPlaces places = {});
  ~FlowRun() override { end(); }

  vm::HostObject* open_segment();  // It has one count.
  // Its result says whether there is a part to take. Mappers call `code` with `arguments`, which are roots.
  NativeStatus next_part(NativeCall& call, const code::FnCode* code, std::span<const vm::Slot> arguments);
  NativeStatus take_part(NativeCall& call);
  // The program is about to get the next item of that part.
  void note_item() {
    if (rows_) ++rows_->mapped_taken;
  }
  void note_keys(std::uint64_t keys, std::uint64_t earlier_keys);  // See SplitWork.
  void refuse_part() { is_refused_ = true; }
  bool goes_on();  // Returns false at the end of the input.
  bool stands_at_cut() const { return queue_->cut() != words::CutSource::Cut::none; }
  const Carry* carry() const { return carry_ ? &*carry_ : nullptr; }
  void set_carry(Carry carry);               // The owner has read a segment.
  void dismiss_mappers();                    // The owner reads the rest in one segment.
  void ask_for_records(bool wants_records);  // See Attempt.
  // Ends the mappers. Whoever reads the stream afterwards gets the rest of it.
  void end();
  bool reads(const vm::HostObject& head) const { return &head == rows_.get() || &head == lines_.get(); }

  // ---- for an exchange (kernel/dataflow/exchange)
  bool stays_on_agents() const { return job_.stays_on_agents; }
  std::string_view part_aside() const { return taken_->outcome.part_aside; }  // REQUIRES: a part is being merged.
  bool may_get_depots(vm::Fibril& owner) const;
  // Returns what this amount will be at the end of the input, if it keeps growing with that.
  std::uint64_t projected(std::uint64_t amount) const;
  // Returns how many keys the owner would still get, if the result of each split on an agent had so many.
  std::uint64_t expected_keys_in_results(std::uint64_t keys) const;
  // Until `begin` returns true, it is called before splits are given out while mappers are on agents. The results of
  // the first splits alone could otherwise fill the owner's link and memory.
  void offer_exchange(std::function<bool(FlowRun&, vm::Fibril&)> begin) { begin_exchange_ = std::move(begin); }
  std::shared_ptr<vm::DepotProxies> open_depots();  // Returns null as long as no mapper is on an agent.
  bool join_with(DistantTable& table) { return tables_.add(table); }
  vm::ChunkSource& origin() const { return *job_.origin; }
  // With this, splits can be read again after the flow has ended.
  struct Repeatable {
    vm::FlowThreads* threads = nullptr;
    FlowJob job;
    std::shared_ptr<const std::string> sent_job;
    std::shared_ptr<vm::MapperProxies> agents;  // It has not begun.
    std::uint64_t group_bytes = 0;
    DistantTables tables;
  };
  // The last two require depots. `take` is called when a split is committed whose parcel is in one.
  Repeatable repeatable() const;
  void leave_parcels(std::function<void(const Attempt&, const Receipt&)> take);

 private:
  explicit FlowRun(vm::FlowThreads& threads) : threads_(threads) {}
  void look_for_holders(vm::Fibril& fibril);
  void divide_rows(vm::Fibril& fibril);
  void insist_on_agents(vm::Fibril& fibril, const vm::ChunkSource& source);
  bool takes_over_program(vm::Fibril& fibril, const FlowPlan& plan);
  vm::ChunkSource* text_of_segment();
  bool is_within_budget();
  NativeStatus follow_tables(NativeCall& call);
  std::uint64_t merge_ns() const { return since_taken_ ? since_taken_->read().busy_ns : 0; }
  void commit(vm::Fibril& fibril);
  void note_state(words::SharedState state);
  void start_attempts();
  bool link_carry(Attempt& attempt);
  void cancel_attempts();
  bool fits(const Attempt& attempt) const;
  void drop_wrong_attempts();
  bool take_attempt();
  enum class Next : std::uint8_t { part, owner, again, blocked };
  Next find_next(NativeCall& call);

  vm::FlowThreads& threads_;
  FlowJob job_;
  DistantTables tables_;
  words::Counted<SplitQueue> queue_;
  words::Counted<words::RowStream> rows_;  // One of these two is null.
  words::Counted<words::TextStream> lines_;
  words::SharedState state_;  // The owner's reader is in this state. It is null once that has read on.
  words::SharedState state_in_text_;
  std::shared_ptr<vm::MapperProxies>
      agents_;  // They are known early for held texts, programs and ranges of rows. The recruiter takes them over.
  std::optional<Carry> carry_, taken_carry_;  // These are at the place where the owner stands, and after `taken_`.
  CarrySlot carry_slot_;                      // This has the bytes of `carry_`, or is null.
  std::unique_ptr<Recruiter> recruiter_;
  std::deque<std::shared_ptr<Attempt>> attempts_;
  std::uint64_t next_attempt_ = 0;  // This is the number of the first split that was not considered yet.
  std::shared_ptr<Attempt> taken_;  // Its part is being merged.
  OwnedFibril decoded_part_;        // This holds that part if it has come from an agent.
  std::optional<ThreadWatch> since_taken_;
  std::chrono::steady_clock::time_point at_cut_since_;
  std::function<void(const Attempt&, const Receipt&)> take_receipt_;
  std::function<bool(FlowRun&, vm::Fibril&)> begin_exchange_;
  bool is_at_cut_ = false;
  bool is_refused_ = false, wants_records_ = false;
  bool has_ended_ = false;
};

}  // namespace m31::dataflow
