#include "kernel/dataflow/splits/flow_run.h"

#include <algorithm>
#include <utility>

#include "kernel/base/ensure.h"
#include "kernel/code/register_types.h"
#include "kernel/dataflow/splits/split_codec.h"
#include "kernel/vm/layout.h"
#include "kernel/words/streams/marked_source.h"
#include "kernel/words/streams/run_report.h"

namespace m31::dataflow {
namespace {

constexpr unsigned few_threads_max = 8;

// After the source, each stream among the arguments counts the items of a stage (stream_parts.h).
void add_item_counts(std::span<const std::uint64_t> counts, const core::FnInstance& function,
                     std::span<const Slot> arguments) {
  const types::Type* const first = function.locals[0].type;
  const bool is_tuple = first->kind == types::TypeKind::tuple;
  for (std::uint32_t i = 1; !counts.empty() && i < (is_tuple ? first->args.size() : arguments.size()); ++i) {
    if ((is_tuple ? first->args[i] : function.locals[i].type)->kind != types::TypeKind::stream) continue;
    const Slot stream = is_tuple ? vm::field_slot(arguments[0], i) : arguments[i];
    if (vm::ItemSource* const stage = vm::as<vm::Handle>(stream)->object->items()) stage->use.taken += counts[0];
    counts = counts.subspan(1);
  }
}

}  // namespace

FlowRun* FlowRun::begin(vm::Fibril& fibril, Slot head, bool gives_items, code::MapperPlaces places) {
  const bool is_local = places == code::MapperPlaces::here;
  if (!fibril.host) return nullptr;
  auto* const rows = words::native_object<words::RowStream>(head);
  if (rows && rows->is_cut_off) return nullptr;
  const bool may_be_typed = rows && rows->has_blocks() && code::are_typed_loops_on();
  vm::FlowThreads* const threads =
      may_be_typed ? fibril.host->any_flow_threads(fibril) : fibril.host->flow_threads(fibril);
  if (!threads || (is_local && !(may_be_typed && fibril.host->may_pack(fibril)))) return nullptr;
  if (rows) rows->restore_fields(fibril);
  words::TextStream* const lines =
      rows || vm::as<vm::Handle>(head)->object->items() ? nullptr : words::TextStream::behind(head);
  const bool has_whole_lines =
      lines && lines->can_use() && !lines->stages().empty() && lines->stages()[0] == words::Stage::lines;
  if (rows ? !rows->texts().source().can_look() : !has_whole_lines || !lines->source()->can_look()) return nullptr;
  // Whoever takes the items may write them. A checkpoint then has to save its position, which the mappers would hold.
  if (gives_items && words::needs_position(rows ? rows->texts().source() : *lines->source(), fibril)) return nullptr;

  words::Counted<FlowRun> run(new FlowRun(*threads));
  const bool is_packed = rows && rows->texts().source().packed_rows() > 0;
  if (places == code::MapperPlaces::agents)
    run->insist_on_agents(fibril, rows ? rows->texts().source() : *lines->source());
  gives_items &= !is_packed && !run->stays_on_agents();
  run->job_.may_pack = fibril.host->may_pack(fibril);
  run->job_.compacts_counts = threads->count() > few_threads_max;
  run->job_.is_local = is_local || is_packed;
  FlowPlan plan(threads->count(), gives_items, threads->sizes());
  if (may_be_typed) plan.rows_may_be_typed(vm::files_behind(rows->texts().source()).size_bytes());
  if (rows) {
    run->rows_ = words::retained(*rows);
    if (!is_local) run->divide_rows(fibril);
    run->queue_.reset(
        new SplitQueue(words::retained(rows->texts().source()), rows->texts().last_fetched(), true, plan));
    rows->texts().read_through(*run->queue_);
    rows->begin_reading(fibril);
  } else {
    run->lines_ = words::retained(*lines);
    run->job_.stages = lines->stages();
    if (!run->takes_over_program(fibril, plan))
      run->queue_.reset(new SplitQueue(words::retained(*lines->use().source()), 0, false, plan));
  }
  run->job_.origin = words::retained(run->queue_->origin());
  run->job_.gives_items = gives_items;
  run->job_.make_json_parser = fibril.host->json_parser_maker();
  run->job_.log = threads->begin_flow(fibril, *run->job_.origin);
  if (words::RunReport* const report = words::RunReport::of(fibril)) report->add(run->job_.log);
  run->job_.budget = threads->budget_of(fibril, *run->job_.origin);
  if (!is_local) run->look_for_holders(fibril);
  return run.release();
}

void FlowRun::insist_on_agents(vm::Fibril& fibril, const vm::ChunkSource& source) {
  if (fibril.host->takes_checkpoints()) return;  // The table has to survive the process, and its depots would not.
  const vm::ChunkSource& files = vm::files_behind(source);
  const auto agents = files.inputs().count() > 0 ? fibril.host->mapper_proxies(fibril, files) : nullptr;
  job_.stays_on_agents = agents && agents->exclusive()->favours_exchange() && fibril.host->scratch(fibril) &&
                         fibril.host->may_pack(fibril);
  if (stays_on_agents()) agents_ = agents->exclusive();
}

// Other flows only ask for agents once they have lasted. By then, much of a held text would have crossed the network.
void FlowRun::look_for_holders(vm::Fibril& fibril) {
  if (agents_ && (queue_->divided_rows() || stays_on_agents()) && agents_->holding().holders)
    return queue_->follow(agents_->holding().holders);
  if (agents_ || queue_->divided_rows() || job_.origin->size_bytes() < vm::held_bytes_min) return;
  std::shared_ptr<vm::MapperProxies> agents = fibril.host->mapper_proxies(fibril, *job_.origin);
  if (!agents || !agents->holding().holders) return;
  queue_->follow(agents->holding().holders);
  agents_ = std::move(agents);
}

// A source that has begun to read all files cannot hand over the rest, so this is decided before the first row.
void FlowRun::divide_rows(vm::Fibril& fibril) {
  auto* const columns = dynamic_cast<vm::DivisibleSource*>(&rows_->texts().source());
  if (!columns) return;
  auto agents = agents_ ? std::exchange(agents_, nullptr) : fibril.host->mapper_proxies(fibril, columns->files());
  auto* const table = dynamic_cast<DistantTable*>(columns->distant_table());
  const bool is_wanted = table ? agents != nullptr : wants_row_ranges(fibril, threads_, columns->files(), agents.get());
  if (!is_wanted || !columns->divide()) {
    job_.stays_on_agents = false;
    return;
  }
  job_.reads_depots = table != nullptr;
  if (table) tables_.add(*table);
  if (!table && agents) agents->require_parquet();
  agents_ = std::move(agents);
}

// With agents, the input of `sh.map` is split instead of its output, so that the program runs where the split is read.
bool FlowRun::takes_over_program(vm::Fibril& fibril, const FlowPlan& plan) {
  const auto* const output = dynamic_cast<const MappedOutput*>(lines_->source());
  vm::ChunkSource* const input = output ? output->input_for_splits() : nullptr;
  std::shared_ptr<vm::MapperProxies> agents = input ? fibril.host->mapper_proxies(fibril, *input) : nullptr;
  if (!agents) return false;
  const std::shared_ptr<const vm::TextHolders> holders = agents->holding().holders;
  if (input->inputs().count() == 0) return false;
  // One mapper would get the whole of a file that cannot be opened in its middle.
  for (std::size_t text = 0; !holders && text < input->inputs().count(); ++text)
    if (!input->inputs().can_seek(text) || seems_packed(input->inputs(), text)) return false;
  job_.program = output->program();
  queue_.reset(new SplitQueue(words::retained(*input), 0, false, plan));
  if (holders) queue_->follow(holders);
  queue_->cut_into_blocks(job_.program->settings.shape.bytes);
  agents->require_logins();
  agents_ = std::move(agents);
  lines_->hand_on();
  return true;
}

vm::ChunkSource* FlowRun::text_of_segment() {
  return job_.program ? new MappedOutput(job_.program, blocks_up_to_cut(*queue_)) : text_up_to_cut(*queue_);
}

vm::HostObject* FlowRun::open_segment() {
  if (lines_) {
    lines_->restart(text_of_segment());
    lines_->loop_use().is_continued = true;
    return words::retained(*lines_).release();
  }
  rows_->use.is_continued = true;
  return words::retained(*rows_).release();
}

bool FlowRun::goes_on() {
  state_ = nullptr;
  is_at_cut_ = false;
  if (queue_->cut() == words::CutSource::Cut::none) return false;
  queue_->pass();
  return true;
}

void FlowRun::end() {
  if (!queue_ || std::exchange(has_ended_, true)) return;
  dismiss_mappers();
  if (lines_ && lines_->has_ended() && queue_->cut() != words::CutSource::Cut::none) lines_->restart(text_of_segment());
  if (rows_) rows_->use.is_continued = false;
}

void FlowRun::dismiss_mappers() {
  queue_->stop_cutting();
  attempts_.clear();
  begin_exchange_ = nullptr;
  recruiter_.reset();
  agents_.reset();
  tables_ = {};
  if (job_.budget) job_.budget->release();
}

void FlowRun::ask_for_records(bool wants_records) {
  if (!std::exchange(wants_records_, wants_records) && wants_records) queue_->flow_plan().parts_get_cheaper();
}

// A pipe cannot be read again, so its parcels must not be lost with an agent.
bool FlowRun::may_get_depots(vm::Fibril& owner) const {
  const auto agents = job_.origin->inputs().count() > 0 ? owner.host->mapper_proxies(owner, *job_.origin) : nullptr;
  return agents && agents->favours_exchange();
}

// The plan only counts a piece once it has been read.
std::uint64_t FlowRun::projected(std::uint64_t amount) const {
  constexpr std::uint64_t first_piece_bytes = std::uint64_t{64} << 10;
  return amount * std::max<std::uint64_t>(vm::files_behind(*job_.origin).size_bytes() /
                                              std::max(queue_->flow_plan().bytes_read(), first_piece_bytes),
                                          1);
}

// A result with fewer keys costs the owner no more than the order and the receipt of its split.
std::uint64_t FlowRun::expected_keys_in_results(std::uint64_t keys) const {
  constexpr std::uint64_t keys_min = 256;
  return keys < keys_min ? 0 : keys * queue_->flow_plan().expected_splits(queue_->input_left());
}

std::shared_ptr<vm::DepotProxies> FlowRun::open_depots() {
  return recruiter_ && recruiter_->has_mappers_on_agents() ? recruiter_->agents().open_depots() : nullptr;
}

auto FlowRun::repeatable() const -> Repeatable {
  return {&threads_, job_, recruiter_->sent_job(), recruiter_->agents().another(), queue_->flow_plan().group_bytes(),
          tables_};
}

// The results of the attempts that are under way would all cross the owner's link.
void FlowRun::leave_parcels(std::function<void(const Attempt&, const Receipt&)> take) {
  take_receipt_ = std::move(take);
  queue_->prefer_ranges();
  queue_->flow_plan().parcels_stay_on_agents();
  if (stays_on_agents()) queue_->flow_plan().parcels_are_kept();
  ask_for_records(true);
  cancel_attempts();
}

// Mappers with limits are dismissed once the owner may need their memory.
bool FlowRun::is_within_budget() {
  // Those on agents take no memory here, apart from their results.
  if (job_.needs_agents() && !job_.budget) {
    if (!recruiter_) queue_->flow_plan().limit_waiting_results(threads_.free_bytes() / 8);
    return true;
  }
  if (recruiter_ && job_.budget) return job_.budget->spend(0);
  if (recruiter_)
    return job_.limits.heap_bytes == SIZE_MAX ||
           threads_.has_free_memory(8 * job_.limits.mappers * job_.limits.heap_bytes);
  job_.limits = within_free_memory(job_.budget ? job_.budget->reserve() : vm::FlowBudget::Limits(), threads_);
  if (job_.limits.mappers > 0) queue_->flow_plan().restrict_to(job_.limits.mappers, job_.limits.heap_bytes);
  return job_.limits.mappers > 0;
}

NativeStatus FlowRun::follow_tables(NativeCall& call) {
  tables_.remove_copied();
  if (!tables_.have_changed()) return NativeStatus::done;
  if (recruiter_) {
    cancel_attempts();
    agents_ = recruiter_->fresh_agents();
    recruiter_.reset();
    if (job_.budget) job_.budget->release();
  }
  if (const NativeStatus status = tables_.complete(call, job_.tables); status != NativeStatus::done) return status;
  agents_ = agents_ ? agents_->another() : call.fibril.host->mapper_proxies(call.fibril, *job_.origin);
  if (agents_) tables_.introduce_to(*agents_);
  queue_->flow_plan().parts_get_cheaper();
  return NativeStatus::done;
}

NativeStatus FlowRun::take_part(NativeCall& call) {
  Outcome& outcome = taken_->outcome;
  const types::Type* const type = call.result_type;
  Slot part = outcome.scalar_part;
  bool is_valid = !type->is_ref || (part == 0 && code::admits_null(type));
  if (const OwnedFibril decoded = std::move(decoded_part_); decoded || outcome.part) {
    part = decoded ? copy_part(*decoded, type, call.heap) : vm::attach(call.heap, outcome.part.release());
    is_valid = part != 0;
  }
  if (!is_valid) return call.raise(ErrorKind::io_error, "an agent returned a partial result of the wrong type");
  if (rows_) rows_->mapped_places = std::move(outcome.places);
  // What the program does with items is not the price of splitting.
  if (job_.gives_items) outcome.work.merge_ns = merge_ns();
  return done(call, part);
}

void FlowRun::note_keys(std::uint64_t keys, std::uint64_t earlier_keys) {
  if (!taken_) return;
  taken_->outcome.work.keys = keys;
  taken_->outcome.work.earlier_keys = earlier_keys;
}

void FlowRun::commit(vm::Fibril& fibril) {
  const std::shared_ptr<Attempt> attempt = std::move(taken_);
  Outcome& outcome = attempt->outcome;
  ENSURE(outcome.has_succeeded && attempt->number == queue_->first_number(), attempt->number);
  if (attempt->split.range.is_packed) outcome.work.packed_bytes = attempt->split.range.bytes;
  if (attempt->split.range.has_rows)
    outcome.work.decoded_bytes = std::exchange(outcome.work.bytes, attempt->split.range.bytes);
  if (!job_.gives_items) outcome.work.merge_ns = merge_ns();
  // The owner would wait for the disk without mappers too, and the last tables among the parts say nothing about
  // records.
  if (wants_records_) outcome.work.merge_ns = outcome.work.copy_ns = 0;
  if (job_.program && !outcome.program_errors.empty()) job_.program->show_errors(fibril, outcome.program_errors);
  for (const std::string& warning : outcome.warnings) vm::warn(fibril, warning);
  if (outcome.receipt) {
    take_receipt_(*attempt, *outcome.receipt);
    outcome.work.parcel_bytes = outcome.receipt->bytes;
  }
  queue_->skip(outcome.ends);
  carry_ = std::exchange(taken_carry_, std::nullopt);
  carry_slot_ = attempt->carry_after;
  if (const std::uint64_t spent_ns = attempt->spent_ns; job_.budget)
    job_.budget->commit(spent_ns, std::min(spent_ns, outcome.work.read_ns + outcome.work.copy_ns));
  outcome.work.elapsed_ns = ns_since(std::exchange(at_cut_since_, std::chrono::steady_clock::now()));
  queue_->flow_plan().committed(outcome.work);
  if (lines_) lines_->loop_use().taken += outcome.counts.taken;
  if (!rows_) return;
  if (words::RunReport* const report = outcome.work.is_typed ? words::RunReport::of(fibril) : nullptr)
    report->add_typed_rows(outcome.counts.taken);
  rows_->mapped_taken = 0;
  rows_->use.taken += outcome.counts.taken;
  rows_->take_over(*outcome.exit, outcome.counts);
  rows_->texts().stand_in(outcome.last_text, queue_->cut() == words::CutSource::Cut::in_text);
  note_state(outcome.exit);
}

void FlowRun::note_state(words::SharedState state) {
  state_ = std::move(state);
  if (queue_->cut() == words::CutSource::Cut::in_text) state_in_text_ = state_;
}

void FlowRun::set_carry(Carry carry) {
  carry_ = std::move(carry);
  carry_slot_ = nullptr;
  queue_->flow_plan().mappers_hold_items();
}

// Returns false if nothing will publish the carry before this attempt.
bool FlowRun::link_carry(Attempt& attempt) {
  if (!carry_) return true;
  if (attempt.number != (attempts_.empty() ? queue_->first_number() : attempts_.back()->number + 1)) return false;
  if (!carry_slot_) {
    std::optional<std::string> bytes = carry_->encode(*job_.code);
    if (!bytes) return false;
    carry_slot_ = std::make_shared<std::string>(std::move(*bytes));
  }
  attempt.carry_before = attempts_.empty() ? carry_slot_ : attempts_.back()->carry_after;
  attempt.carry_after = std::make_shared<std::string>();
  return true;
}

void FlowRun::start_attempts() {
  for (next_attempt_ = std::max(next_attempt_, queue_->first_number()); next_attempt_ < queue_->end_number();
       ++next_attempt_) {
    const Split* const split = queue_->split(next_attempt_);
    if (!split) continue;
    auto attempt = std::make_shared<Attempt>();
    attempt->number = next_attempt_;
    attempt->split = *split;
    attempt->wants_records = wants_records_;
    attempt->leaves_parcel = take_receipt_ && split->pieces.empty();
    attempt->patience = queue_->flow_plan().patience();
    attempt->entry = split->begins_text() ? state_ : state_in_text_;
    if ((rows_ && !attempt->entry) || !link_carry(*attempt)) return;
    attempts_.push_back(attempt);
    recruiter_->submit(std::move(attempt));
  }
}

void FlowRun::cancel_attempts() {
  for (const std::shared_ptr<Attempt>& attempt : std::exchange(attempts_, {})) recruiter_->mappers().cancel(*attempt);
  next_attempt_ = 0;
}

bool FlowRun::fits(const Attempt& attempt) const {
  if (attempt.carry_before != carry_slot_) return false;
  return attempt.entry == state_ || attempt.entry->equals(*state_, attempt.split.begins_text());
}

void FlowRun::drop_wrong_attempts() {
  // The reader has passed these cuts, because it was inside a record there.
  const auto is_passed = [&] { return !attempts_.empty() && attempts_.front()->number < queue_->first_number(); };
  if (is_passed()) queue_->flow_plan().guess_failed();
  for (; is_passed(); attempts_.pop_front()) recruiter_->mappers().cancel(*attempts_.front());
  if (queue_->flow_plan().abandons_splits()) cancel_attempts();
  if (!attempts_.empty() && attempts_.front()->number == queue_->first_number() && !fits(*attempts_.front())) {
    cancel_attempts();
    queue_->flow_plan().guess_failed();
  }
}

// Takes the first attempt, which is done. Returns false if the owner has to read its split.
bool FlowRun::take_attempt() {
  std::shared_ptr<Attempt> attempt = std::move(attempts_.front());
  attempts_.pop_front();
  Outcome& outcome = attempt->outcome;
  if (!outcome.has_succeeded || !queue_->begins_here(outcome.ends)) return false;
  since_taken_.emplace();
  if (carry_) {
    taken_carry_ = Carry::decode(*job_.code, outcome.carry);
    if (!taken_carry_ || outcome.carry != *attempt->carry_after) return false;
  }
  if (!outcome.encoded_part.empty()) {
    decoded_part_ = decode_part(job_, std::exchange(outcome.encoded_part, {}), recruiter_->agents());
    if (!decoded_part_) return false;
  }
  taken_ = std::move(attempt);
  return true;
}

FlowRun::Next FlowRun::find_next(NativeCall& call) {
  FlowPlan& plan = queue_->flow_plan();
  MapperPool& mappers = recruiter_->mappers();
  drop_wrong_attempts();
  if (recruiter_->awaits_agents()) {
    mappers.wake_after(nullptr, queue_->wake_of(call.fibril));
    return Next::blocked;
  }
  auto fed = SplitQueue::Fed::full;
  // Once the owner goes alone, it still takes what mappers have under way.
  if (plan.wants_splits() && recruiter_->has_mappers()) {
    do {
      fed = queue_->feed(call.fibril, state_, call.fuel);
      start_attempts();
    } while (fed == SplitQueue::Fed::some && call.fuel >= 0);
  }
  const bool has_split = queue_->first_number() < queue_->end_number();
  const bool has_attempt = !attempts_.empty() && attempts_.front()->number == queue_->first_number();
  if (has_attempt && mappers.is_done(*attempts_.front())) {
    if (take_attempt()) return Next::part;
    plan.guess_failed();
    return Next::owner;
  }
  if (fed == SplitQueue::Fed::some) return Next::again;
  if (has_split ? !has_attempt : fed != SplitQueue::Fed::dry || !queue_->origin().is_all_there()) return Next::owner;
  if (fed == SplitQueue::Fed::dry && !queue_->await_input(call.fibril)) return Next::again;
  if (has_attempt) mappers.wake_after(attempts_.front().get(), queue_->wake_of(call.fibril));
  return Next::blocked;
}

NativeStatus FlowRun::next_part(NativeCall& call, const code::FnCode* code, std::span<const Slot> arguments) {
  if (std::exchange(is_refused_, false)) {
    taken_ = nullptr;
    queue_->flow_plan().guess_failed();
    return done(call, 0);
  }
  if (taken_) {
    add_item_counts(taken_->outcome.item_counts, *code->instance, arguments);
    commit(call.fibril);
  }
  if (queue_->cut() == words::CutSource::Cut::none) return done(call, 0);
  if (const NativeStatus status = follow_tables(call); status != NativeStatus::done) return status;
  if (!is_within_budget()) {
    dismiss_mappers();
    // The text that was read ahead, and the ranges of mappers, do not pass the source's own check.
    const std::string refusal = job_.budget ? job_.budget->refusal() : "";
    return refusal.empty() ? done(call, 0) : call.raise(ErrorKind::denied, refusal);
  }
  if (!std::exchange(is_at_cut_, true)) at_cut_since_ = std::chrono::steady_clock::now();
  if (rows_ && !state_) note_state(rows_->state());
  if (!job_.code) {
    job_.code = code;  // Mappers read it from now on.
    job_.is_typed = rows_ && rows_->has_blocks() && code::Variants::of(*code);
    if (!job_.is_typed && !call.fibril.host->flow_threads(call.fibril)) return dismiss_mappers(), done(call, 0);
  }
  if (!recruiter_)
    recruiter_ =
        std::make_unique<Recruiter>(threads_, job_, *queue_, call.fibril, arguments, std::exchange(agents_, nullptr));
  recruiter_->recruit(call.fibril, arguments);
  if (begin_exchange_ && recruiter_->has_mappers_on_agents() && begin_exchange_(*this, call.fibril))
    begin_exchange_ = nullptr;
  const Next next = find_next(call);
  if (job_.program)
    for (const std::string& failure : recruiter_->mappers().take_program_failures())
      warn_of_fault_on_agent(call.fibril, failure);
  // Between two cuts, the owner could only run one copy of the program.
  if (job_.program && next == Next::owner && !recruiter_->has_mappers() && threads_.count() > 1) dismiss_mappers();
  if (next == Next::blocked) return NativeStatus::blocked;
  return next == Next::again ? NativeStatus::again : done(call, next == Next::part);
}

}  // namespace m31::dataflow
