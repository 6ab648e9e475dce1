#include "kernel/words/flows/flow_run.h"

#include <algorithm>
#include <new>
#include <utility>

#include "kernel/vm/layout.h"
#include "kernel/vm/message.h"

namespace m31::words {
namespace {

// Copying a value to a mapper takes about this long for each byte of the heap.
constexpr std::uint64_t copy_ns_per_byte = 2;
// Splits and their results take memory that the sequential run would not, so they are left out where it is scarce.
constexpr std::size_t spare_bytes_min = std::size_t{256} << 20;
// Values this small are copied without a thought.
constexpr std::size_t free_copy_bytes = std::size_t{64} << 10;

std::uint64_t elapsed_ns(std::chrono::steady_clock::time_point since) {
  return static_cast<std::uint64_t>(std::chrono::nanoseconds(std::chrono::steady_clock::now() - since).count());
}

// Returns whether a mapper would need a copy of anything large.
bool reads_large_values(vm::Fibril& owner, const core::FnInstance& function, std::span<const Slot> arguments) {
  const auto is_large = [&](const types::Type* type, Slot value) {
    return type && type->is_ref && value && vm::is_large(owner.heap, value);
  };
  for (std::size_t i = 0; i < arguments.size(); ++i)
    if (is_large(function.locals[i].type, arguments[i])) return true;
  return std::ranges::any_of(function.globals, [&](std::string_view symbol) {
    return is_large(vm::global_type(owner, symbol), vm::get_global(owner, symbol));
  });
}

}  // namespace

FlowRun* FlowRun::begin(vm::Fibril& fibril, Slot head, bool gives_items) {
  vm::FlowThreads* const threads = fibril.host ? fibril.host->flow_threads(fibril) : nullptr;
  if (!threads) return nullptr;
  auto* const rows = native_object<RowStream>(head);
  TextStream* const lines = rows || vm::as<vm::Handle>(head)->object->items() ? nullptr : TextStream::behind(head);
  const bool has_whole_lines =
      lines && lines->can_use() && !lines->stages().empty() && lines->stages()[0] == Stage::lines;
  if (rows ? !rows->texts().source().can_look() : !has_whole_lines || !lines->source()->can_look()) return nullptr;

  Counted<FlowRun> run(new FlowRun(*threads));
  const FlowPlan plan(threads->count(), gives_items, threads->forced_split_bytes());
  if (rows) {
    run->rows_ = retained(*rows);
    run->queue_.reset(new SplitQueue(retained(rows->texts().source()), rows->texts().last_fetched(), plan));
    rows->texts().read_through(*run->queue_);
  } else {
    run->job_.stages = lines->stages();
    run->queue_.reset(new SplitQueue(retained(*lines->use().source()), 0, plan));
  }
  run->job_.origin = retained(run->queue_->origin());
  run->job_.gives_items = gives_items;
  run->job_.make_json_parser = fibril.host->json_parser_maker();
  run->copied_bytes_ = vm::used_bytes(fibril);
  return run.release();
}

vm::HostObject* FlowRun::open_segment() {
  if (rows_) return retained(*rows_).release();
  return lines_up_to_cut(*queue_, job_.stages);
}

bool FlowRun::goes_on() {
  state_ = nullptr;
  is_at_cut_ = false;
  if (queue_->cut() == CutSource::Cut::none) return false;
  queue_->pass();
  return true;
}

void FlowRun::end() {
  if (queue_) queue_->stop_cutting();
  attempts_.clear();
  if (const auto mappers = std::exchange(mappers_, nullptr)) mappers->close();
}

Slot FlowRun::take_part(vm::Heap& heap) {
  taken_at_ = std::chrono::steady_clock::now();
  const Slot part = taken_->part ? vm::attach(heap, taken_->part.release()) : taken_->scalar_part;
  // What the program does with items is not the price of splitting.
  if (job_.gives_items) taken_->work.merge_ns = elapsed_ns(taken_at_);
  return part;
}

void FlowRun::commit(vm::Fibril& fibril) {
  const std::shared_ptr<Attempt> attempt = std::move(taken_);
  if (!job_.gives_items) attempt->work.merge_ns = elapsed_ns(taken_at_);
  for (const std::string& warning : attempt->warnings) vm::warn(fibril, warning);
  queue_->skip();
  attempt->work.elapsed_ns = elapsed_ns(std::exchange(at_cut_since_, std::chrono::steady_clock::now()));
  queue_->plan().committed(attempt->work);
  if (!rows_) return;
  rows_->take_over(*attempt->exit, attempt->counts);
  rows_->texts().stand_in(attempt->last_text, queue_->cut() == CutSource::Cut::in_text);
  note_state(attempt->exit);
}

void FlowRun::note_state(SharedState state) {
  state_ = std::move(state);
  if (queue_->cut() == CutSource::Cut::in_text) state_in_text_ = state_;
}

void FlowRun::add_mappers(vm::Fibril& fibril, std::span<const Slot> arguments) {
  if (!mappers_) {
    mappers_ = std::make_shared<Mappers>(threads_);
    if (!reads_large_values(fibril, *job_.code->instance, arguments)) copied_bytes_ = 0;
  }
  FlowPlan& plan = queue_->plan();
  for (std::size_t count = mappers_->count(); count < threads_.count(); ++count) {
    if (!threads_.has_free_memory(spare_bytes_min)) return plan.go_alone();
    // The copies may take a quarter of the free memory, and a heap needs twice what lives in it.
    if (copied_bytes_ > free_copy_bytes && (!plan.affords_mapper(copied_bytes_ * copy_ns_per_byte) ||
                                            !threads_.has_free_memory(8 * (count + 1) * copied_bytes_)))
      return;
    const auto began = std::chrono::steady_clock::now();
    std::unique_ptr<Mapper> mapper;
    try {
      mapper = Mapper::make(job_, fibril, arguments);
    } catch (const std::bad_alloc&) {
      return plan.go_alone();
    }
    if (!mapper) return queue_->stop_cutting();
    plan.mapper_was_made(elapsed_ns(began));
    copied_bytes_ = mapper->copied_bytes();
    mappers_->add(std::move(mapper));
  }
}

void FlowRun::start_attempts() {
  for (next_attempt_ = std::max(next_attempt_, queue_->first_number()); next_attempt_ < queue_->end_number();
       ++next_attempt_) {
    const Split* const split = queue_->split(next_attempt_);
    if (!split) continue;
    auto attempt = std::make_shared<Attempt>();
    attempt->number = next_attempt_;
    attempt->split = *split;
    attempt->patience = queue_->plan().patience();
    attempt->entry = split->begins_text() ? state_ : state_in_text_;
    if (rows_ && !attempt->entry) continue;
    attempts_.push_back(attempt);
    mappers_->submit(std::move(attempt));
  }
}

void FlowRun::cancel_attempts() {
  for (const std::shared_ptr<Attempt>& attempt : std::exchange(attempts_, {})) attempt->is_cancelled = true;
  next_attempt_ = 0;
}

bool FlowRun::fits(const Attempt& attempt) const {
  return attempt.entry == state_ || attempt.entry->equals(*state_, attempt.split.begins_text());
}

FlowRun::Next FlowRun::find_next(NativeCall& call) {
  FlowPlan& plan = queue_->plan();
  // The reader has passed these cuts, because it was inside a record there.
  for (; !attempts_.empty() && attempts_.front()->number < queue_->first_number(); attempts_.pop_front()) {
    attempts_.front()->is_cancelled = true;
    plan.guess_failed();
  }
  if (!attempts_.empty() && attempts_.front()->number == queue_->first_number() && !fits(*attempts_.front())) {
    cancel_attempts();
    plan.guess_failed();
  }
  if (mappers_->count() == 0) cancel_attempts();
  auto fed = SplitQueue::Fed::full;
  // Once the owner goes alone, it still takes what mappers have under way.
  if (plan.wants_splits() && mappers_->count() > 0) {
    do {
      fed = queue_->feed(call.fibril, state_.get(), call.fuel);
      start_attempts();
    } while (fed == SplitQueue::Fed::some && call.fuel >= 0);
  }
  const bool has_split = queue_->first_number() < queue_->end_number();
  const bool has_attempt = !attempts_.empty() && attempts_.front()->number == queue_->first_number();
  if (has_attempt && mappers_->is_done(*attempts_.front())) {
    taken_ = std::move(attempts_.front());
    attempts_.pop_front();
    if (taken_->has_succeeded) return Next::part;
    taken_ = nullptr;
    plan.guess_failed();
    return Next::owner;
  }
  if (fed == SplitQueue::Fed::some) return Next::again;
  if (has_split ? !has_attempt : fed != SplitQueue::Fed::dry || !queue_->origin().is_all_there()) return Next::owner;
  if (fed == SplitQueue::Fed::dry && !queue_->await_input(call.fibril)) return Next::again;
  if (has_attempt) mappers_->wake_after(*attempts_.front(), queue_->wake_of(call.fibril));
  return Next::blocked;
}

NativeStatus FlowRun::next_part(NativeCall& call, const code::FnCode* code, std::span<const Slot> arguments) {
  if (std::exchange(is_refused_, false)) {
    taken_ = nullptr;
    queue_->plan().guess_failed();
    return done(call, 0);
  }
  if (taken_) commit(call.fibril);
  if (queue_->cut() == CutSource::Cut::none) return done(call, 0);
  if (!std::exchange(is_at_cut_, true)) at_cut_since_ = std::chrono::steady_clock::now();
  if (rows_ && !state_) note_state(rows_->state());
  if (!job_.code) job_.code = code;  // Mappers read it from now on.
  if (queue_->plan().wants_splits() || !mappers_) add_mappers(call.fibril, arguments);
  const Next next = find_next(call);
  if (next == Next::blocked) return NativeStatus::blocked;
  return next == Next::again ? NativeStatus::again : done(call, next == Next::part);
}

}  // namespace m31::words
