// Mapper: runs the function of a flow over one split after another, in a fibril of its own that no scheduler knows.
// Whatever is unusual in a split, such as an error or a call of the host, only makes the attempt fail.
//
// The fibril lasts, so that the program's values are copied to it once. It is used by one thread at a time.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kernel/dataflow/programs/mapped_output.h"
#include "kernel/dataflow/splits/attempt.h"
#include "kernel/dataflow/splits/carry.h"
#include "kernel/dataflow/splits/effectless_host.h"
#include "kernel/dataflow/splits/typed_reading.h"
#include "kernel/dataflow/splits/vector_run.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::dataflow {

class Mapper final : public vm::HostObject, public EffectlessHost {
 public:
  // A split whose items take more than this is left to the owner.
  static constexpr std::size_t items_bytes_max = std::size_t{32} << 20;

  // Copies the arguments of the flow's function and the globals that it reads from the owner. Returns null if they
  // hold a stream, a channel or another handle.
  static std::unique_ptr<Mapper> make(const FlowJob& job, vm::Fibril& owner, std::span<const vm::Slot> arguments);
  // Makes it again in another process from what `encode` has returned. Returns null if that cannot be done.
  static std::unique_ptr<Mapper> decode(const FlowJob& job, std::string_view bytes, vm::FindCode find, void* context);
  ~Mapper() { fibril_.reset(); }
  // These two require that it has not run.
  std::size_t copied_bytes() const { return vm::used_bytes(*fibril_); }
  std::string encode();

  // `wake` is called on any thread when the attempt can go on after `waiting`.
  void begin(std::shared_ptr<Attempt> attempt, const std::function<void()>& wake);
  enum class Progress : std::uint8_t { going, waiting, finished };
  Progress run();  // It takes about a millisecond.
  Outcome take_outcome();
  bool resume(const std::string& carry);  // Returns false unless its last outcome was a pause.
  bool is_broken() const { return vm::is_killed(*fibril_) || vm::is_over_memory(*fibril_); }

  // ---- for the native words of flows. In its fibril, the mapper stands in place of the flow's source.
  NativeStatus open_split(NativeCall& call);
  NativeStatus hand_over(NativeCall& call, const types::Type* type, vm::Slot part);
  bool is_asked_for_records() const { return attempt_->wants_records; }
  bool leaves_parcel() const { return job_.deposit || attempt_->is_repetition; }
  // Returns what the owner has to get of this part (parcels.h), unless that is set aside for FlowRun::part_aside.
  std::string leave_parcel(std::string part, bool is_set_aside = false);
  const FlowJob& job() const { return job_; }
  const std::function<void()>& wake() const { return wake_; }
  void expect_lookups();  // This split is joined with a distant table.
  void note_item() {
    if (rows_)
      relay_.given > 0 ? outcome_.places.add_derived(relay_.given - 1) : outcome_.places.add_row_at_hand(*rows_);
  }
  NativeStatus next_block(NativeCall& call);
  VectorRun& vectors() { return vectors_; }
  void note_item_in(std::int64_t line) { outcome_.places.add(*rows_, line); }
  void note_held_item() { ++relay_.given; }
  const Carry* carry() const { return relay_.before ? &*relay_.before : nullptr; }
  bool has_published_carry() const { return !outcome_.carry.empty(); }
  NativeStatus await_carry();
  NativeStatus publish_carry(const types::Type* type, vm::Slot state);
  void count_item(std::size_t stage) {
    if (stage >= outcome_.item_counts.size()) outcome_.item_counts.resize(stage + 1);
    ++outcome_.item_counts[stage];
  }
  // A native word may keep objects here from one split to the next.
  std::vector<words::Counted<words::NativeObject>>& kept() { return kept_; }
  void retain() override {}
  void drop() override {}
  std::uint64_t identity() const override { return reinterpret_cast<std::uint64_t>(this); }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::stream); }

 private:
  explicit Mapper(const FlowJob& job) : job_(job), fibril_(vm::make_fibril(job.code, {})) {}
  void start_split();
  bool start_function();
  bool starts_again(vm::RunStatus status);
  void limit_memory();
  void end_program();
  bool is_within_budget();  // It spends the time since the last call.
  void copy_arguments(std::span<const vm::Slot> arguments);
  vm::Slot copy_with_own_source(const types::Type* type, vm::Slot value, const vm::Root& source);

  bool is_to_end(const vm::Fibril&) override {
    return attempt_->is_cancelled.load(std::memory_order_relaxed) || !is_within_budget();
  }
  void warn(const vm::Fibril&, std::string_view message) override;
  bool may_pack(const vm::Fibril&) override { return job_.may_pack; }
  data::MakeJsonParser json_parser_maker() override { return job_.make_json_parser; }

  const FlowJob& job_;
  OwnedFibril fibril_;
  std::shared_ptr<Attempt> attempt_;
  std::function<void()> wake_;
  TypedReading typed_{*job_.code};
  VectorRun vectors_;
  Outcome outcome_;
  // This is how far the attempt has come with its carry.
  struct Relay {
    std::string received;
    std::optional<Carry> before;
    std::uint64_t given = 0;           // So many of the held items have gone on.
    std::size_t earlier_warnings = 0;  // The stages before the carry have made so many.
  } relay_;
  std::uint64_t metered_ns_ = 0;
  bool is_patient_ = false;
  words::Counted<SplitSource> source_;
  words::Counted<MappedOutput> output_;  // It is null unless the job has a program.
  std::chrono::steady_clock::time_point split_began_;
  words::Counted<words::RowStream> rows_;
  words::Counted<words::TextStream> lines_;
  std::vector<words::Counted<words::NativeObject>> kept_;
};

}  // namespace m31::dataflow
