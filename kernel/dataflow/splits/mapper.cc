#include "kernel/dataflow/splits/mapper.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "kernel/base/thread_watch.h"
#include "kernel/dataflow/splits/split_codec.h"
#include "kernel/vm/environment.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/warning_hold.h"
#include "kernel/words/streams/counted_texts.h"

namespace m31::dataflow {
namespace {

// No program can have a variable of this name.
constexpr std::string_view arguments_symbol = "arguments of the flow";
constexpr std::int64_t mapper_slice_fuel = 50'000;
// A split that needs more than this beside the program's values is left to the owner.
constexpr std::size_t part_bytes_max = std::size_t{256} << 20;

}  // namespace

std::unique_ptr<Mapper> Mapper::make(const FlowJob& job, vm::Fibril& owner, std::span<const Slot> arguments) {
  std::unique_ptr<Mapper> mapper(new Mapper(job));
  vm::Fibril& fibril = *mapper->fibril_;
  mapper->copy_arguments(arguments);
  vm::give_globals(fibril, owner, *job.code->instance);
  if (handle_count(fibril.heap) > job.handle_count()) return nullptr;
  mapper->limit_memory();
  return mapper;
}

std::string Mapper::encode() {
  std::vector<vm::HostObject*> handles;
  return vm::serialise(*fibril_, handles);
}

std::unique_ptr<Mapper> Mapper::decode(const FlowJob& job, std::string_view bytes, vm::FindCode find, void* context) {
  std::unique_ptr<Mapper> mapper(new Mapper(job));
  const std::vector<vm::HostObject*> handles(job.handle_count(), mapper.get());
  mapper->fibril_.reset(vm::restore(bytes, find, context, handles, {}).value_or(nullptr));
  if (!mapper->fibril_ || !vm::global_type(*mapper->fibril_, arguments_symbol)) return nullptr;
  mapper->limit_memory();
  return mapper;
}

void Mapper::limit_memory() {
  // The words of the rows that a lookup finds are in batches, and then in an index.
  const std::size_t for_tables = job_.bytes_for_copies() + job_.tables.size() * 8 * SentTable::answer_bytes_max;
  const std::size_t own_bytes =
      std::min((job_.gives_items ? items_bytes_max : part_bytes_max) + for_tables, job_.limits.heap_bytes);
  vm::set_memory_max(*fibril_, vm::used_bytes(*fibril_) + own_bytes, {});
  if (job_.limits.stack_bytes != SIZE_MAX)
    vm::set_stack_max(*fibril_, job_.limits.stack_bytes, "a mapper's stack is full");
}

bool Mapper::is_within_budget() {
  if (!job_.budget) return true;
  const std::uint64_t now_ns = job_.budget->thread_time_ns(), ns = now_ns - std::exchange(metered_ns_, now_ns);
  attempt_->spent_ns += ns;
  return job_.budget->spend(ns);
}

// The mapper replaces the source, and the handles that count items. In an end, they are in a tuple that starts
// with the source (kernel/code/flows/flow_functions.h).
Slot Mapper::copy_with_own_source(const types::Type* type, Slot value, const vm::Root& source) {
  vm::Heap& heap = fibril_->heap;
  if (type->kind == types::TypeKind::stream) return source.get();
  const vm::Root tuple(heap, vm::make_record(heap, type, 0));
  for (std::uint32_t i = 0; i < type->args.size(); ++i) {
    const bool is_stream = type->args[i]->kind == types::TypeKind::stream;
    const Slot copy = is_stream ? source.get() : vm::copy_to(heap, vm::field_slot(value, i), type->args[i]->is_ref);
    vm::field_slot(tuple.get(), i) = copy;
  }
  vm::share_items(tuple.get());
  return tuple.get();
}

// They are kept in a global, since the function is called again for each split.
void Mapper::copy_arguments(std::span<const Slot> arguments) {
  std::vector<const types::Type*> types(arguments.size());
  for (std::size_t i = 0; i < arguments.size(); ++i) types[i] = job_.code->instance->locals[i].type;
  const types::Type* const type = types::tuple_of(types);
  vm::Heap& heap = fibril_->heap;
  const vm::Root source(heap, vm::make_handle(heap, this));
  const vm::Root all(heap, vm::make_record(heap, type, 0));
  for (std::uint32_t i = 0; i < arguments.size(); ++i) {
    const Slot copy = i == 0 || types[i]->kind == types::TypeKind::stream
                          ? copy_with_own_source(types[i], arguments[i], source)
                          : vm::copy_to(heap, arguments[i], types[i]->is_ref);
    vm::field_slot(all.get(), i) = copy;
  }
  vm::share_items(all.get());
  vm::set_global(*fibril_, arguments_symbol, type, all.get());
}

void Mapper::begin(std::shared_ptr<Attempt> attempt, const std::function<void()>& wake) {
  attempt_ = std::move(attempt);
  wake_ = wake;
  // The last attempt may have been cancelled while it was reading ahead.
  if (!job_.tables.empty()) vm::set_global(*fibril_, vm::WarningHold::symbol, types::basic(types::TypeKind::none), 0);
  typed_.begin_split();
  vectors_.begin_split();
  start_split();
}

// Returns false if the limit of the stack does not allow it.
bool Mapper::start_function() {
  const code::FnCode* const code = typed_.code();
  vm::restart(*fibril_, job_.code);
  if (fibril_->stack_end - fibril_->base < code->register_count &&
      !vm::grow_stack(*fibril_, fibril_->base, code->register_count))
    return false;
  vm::restart(*fibril_, code);
  const Slot arguments = vm::get_global(*fibril_, arguments_symbol);
  for (std::uint32_t i = 0; i < code->parameter_count; ++i)
    vm::argument_slots(*fibril_)[i] = vm::field_slot(arguments, i);
  return true;
}

// Whatever a typed loop cannot do, the ordinary function may still be able to.
bool Mapper::starts_again(vm::RunStatus status) {
  if (typed_.needs_other_code() && typed_.find_other_code() && start_function()) return true;
  const bool has_failed =
      status == vm::RunStatus::trapped || (status == vm::RunStatus::blocked && !outcome_.has_succeeded);
  if (!typed_.is_on() || !has_failed || is_broken() || is_to_end(*fibril_) || source_->could_not_read()) return false;
  typed_.fall_back();
  start_split();
  return true;
}

void Mapper::start_split() {
  outcome_ = {};
  relay_ = {};
  // In an exchange, the time includes waiting for the depot, and giving up would bring the split to the shell.
  is_patient_ = leaves_parcel();
  rows_.reset();
  while (!start_function()) typed_.fall_back();
  const Split& split = attempt_->split;
  words::Counted<vm::ChunkSource> files(split.range.empty() ? nullptr : split.range.open(*job_.origin, wake_));
  source_.reset(new SplitSource(split, std::move(files), *job_.origin, attempt_->entry));
  if (job_.program) output_.reset(new MappedOutput(job_.program, blocks_up_to_cut(*source_), wake_));
  split_began_ = std::chrono::steady_clock::now();
}

void Mapper::end_program() {
  const words::Counted<MappedOutput> output = std::move(output_);
  output->stop();
  outcome_.program_errors = output->take_errors();
  outcome_.program_failure = output->program_failure();
  outcome_.program_node = job_.program->settings.node;
  outcome_.work.read_ns = ns_since(split_began_);
}

Mapper::Progress Mapper::run() {
  const ThreadWatch watch;
  if (job_.budget) metered_ns_ = job_.budget->thread_time_ns();
  const bool is_carry_new = !relay_.received.empty() && !relay_.before;
  if (is_carry_new) {
    relay_.before = Carry::decode(*job_.code, relay_.received);
    outcome_.work.copy_ns += watch.read().passed_ns;
  }
  vm::retry(*fibril_);
  const vm::RunStatus status = is_to_end(*fibril_) || (is_carry_new && !relay_.before)
                                   ? vm::RunStatus::trapped
                                   : vm::run(*fibril_, *this, mapper_slice_fuel);
  const auto [passed_ns, busy_ns] = watch.read();
  outcome_.work.read_ns += passed_ns;
  outcome_.work.stalled_ns += passed_ns - busy_ns;
  if (is_within_budget() && status == vm::RunStatus::yielded &&
      (is_patient_ ||
       !attempt_->patience.is_over(source_->bytes_taken(), outcome_.work.read_ns - outcome_.work.stalled_ns)))
    return Progress::going;
  if (outcome_.is_paused) return Progress::finished;
  if (status == vm::RunStatus::blocked && !outcome_.has_succeeded && !has_just_given_up()) return Progress::waiting;
  if (starts_again(status)) return Progress::going;
  if (output_) end_program();
  if (source_->range().has_rows) outcome_.work.busy_ns = std::exchange(outcome_.work.read_ns, ns_since(split_began_));
  outcome_.work.read_ns -= std::min(outcome_.work.read_ns, outcome_.work.copy_ns);
  outcome_.work.bytes = source_->bytes_taken();
  outcome_.could_not_read = source_->could_not_read();
  outcome_.ends = source_->ends();
  attempt_.reset();
  wake_ = nullptr;
  source_.reset();
  rows_.reset();
  lines_.reset();
  return Progress::finished;
}

Outcome Mapper::take_outcome() {
  return outcome_.is_paused ? Outcome{.is_paused = true, .carry = outcome_.carry} : std::exchange(outcome_, {});
}

bool Mapper::resume(const std::string& carry) {
  relay_.received = carry;
  return std::exchange(outcome_.is_paused, false);
}

NativeStatus Mapper::await_carry() {
  outcome_.is_paused = true;
  relay_.earlier_warnings = outcome_.warnings.size();
  return NativeStatus::blocked;
}

NativeStatus Mapper::publish_carry(const types::Type* type, Slot state) {
  const auto began = std::chrono::steady_clock::now();
  outcome_.carry = Carry(*job_.code, type, state).encode(*job_.code).value_or("");
  outcome_.work.copy_ns += ns_since(began);
  return has_published_carry() ? await_carry() : give_up();
}

NativeStatus Mapper::open_split(NativeCall& call) {
  if (!attempt_->entry) {
    lines_.reset(new words::TextStream(
        words::ChunkReader(output_ ? words::retained(*output_).release() : text_up_to_cut(*source_)), job_.stages));
    return done(call, vm::make_handle(call.heap, words::retained(*lines_).release()));
  }
  if (!rows_) {
    rows_.reset(attempt_->entry->open(words::ChunkReader(words::retained(*source_).release())));
    rows_->texts().stop_at_cuts_of(*source_);
    if (!attempt_->split.begins_text()) rows_->texts().stand_in(attempt_->split.first_text(), true);
  }
  if (const NativeStatus status = typed_.open(call, *rows_); status != NativeStatus::done) return status;
  return typed_.needs_other_code() ? give_up()
                                   : done(call, vm::make_handle(call.heap, words::retained(*rows_).release()));
}

NativeStatus Mapper::next_block(NativeCall& call) {
  words::ColumnBlock* block = nullptr;
  if (const NativeStatus status = typed_.next_block(call, *rows_, block); status != NativeStatus::done) return status;
  return block && !typed_.fits(*block) ? give_up() : done(call, std::bit_cast<Slot>(block));
}

// Waiting for rows says nothing about the program's functions. The schedule still gives up a mapper that never answers.
void Mapper::expect_lookups() {
  typed_.skip_split();
  is_patient_ = true;
}

std::string Mapper::leave_parcel(std::string part, bool is_set_aside) {
  if (const std::string_view parcel = parcel_of_part(part); job_.deposit && !parcel.empty())
    outcome_.receipt = job_.deposit(parcel);
  if (outcome_.receipt) part = std::string(part_without_parcel(part));
  if (attempt_->is_repetition || is_set_aside) outcome_.part_aside = std::exchange(part, {});
  return part;
}

NativeStatus Mapper::hand_over(NativeCall& call, const types::Type* type, Slot part) {
  if (rows_) {
    outcome_.exit = rows_->state();
    outcome_.counts = rows_->counts();
    outcome_.counts.taken = rows_->use.taken;
    outcome_.last_text = rows_->texts().number();
  } else if (lines_) {
    outcome_.counts.taken = lines_->loop_use().taken;
  }
  // The warnings from both sides of a carry are not in the order of their items. Nor are those of a reader that is
  // a block ahead of the stages.
  const bool has_mixed_warnings = (relay_.earlier_warnings > 0 && outcome_.warnings.size() > relay_.earlier_warnings) ||
                                  (typed_.is_on() && outcome_.warnings.size() > 1);
  if (has_mixed_warnings || source_->cut() == words::CutSource::Cut::none || outcome_.counts.were_reported ||
      outcome_.counts.kinds_have_changed || (job_.gives_items && !outcome_.warnings.empty()))
    return give_up();
  const auto began = std::chrono::steady_clock::now();
  if (words::is_count_table(type) && leaves_parcel())
    part = words::decode_counts(call.heap, parcel_of_part(leave_parcel(part_of_parcel(words::encode_counts(part)))));
  if (!type->is_ref || !part)
    outcome_.scalar_part = part;
  else if (job_.is_on_agent)
    outcome_.encoded_part = encode_part(job_, type, part);
  else
    outcome_.part.reset(vm::detach(
        call.heap, job_.compacts_counts && words::is_count_table(type) ? words::compact_counts(call.heap, part) : part,
        true));
  outcome_.work.copy_ns += ns_since(began);
  outcome_.has_succeeded = true;
  outcome_.work.is_typed = typed_.is_on();
  typed_.note_success();
  return NativeStatus::blocked;  // The function does not go on to make the flow's result.
}

void Mapper::warn(const vm::Fibril&, std::string_view message) {
  std::vector<std::string>& warnings = outcome_.warnings;
  if (warnings.size() < kept_warnings_max && std::ranges::find(warnings, message) == warnings.end())
    warnings.emplace_back(message);
}

}  // namespace m31::dataflow
