#include "kernel/dataflow/partitions/reducer.h"

#include <utility>
#include <vector>

#include "kernel/vm/environment.h"
#include "kernel/vm/layout.h"

namespace m31::dataflow {
namespace {

// No program can have a variable of this name.
constexpr std::string_view reducing_symbol = "function of the reducer";
constexpr std::int64_t reducer_slice_fuel = 50'000;

const code::FnCode* code_in(Slot closure) {
  return static_cast<const code::FnCode*>(vm::as<vm::Closure>(closure)->code);
}

// The library's closures have few captures, so no pointer map precedes them.
std::span<const Slot> captures_in(Slot closure) {
  return {vm::as<vm::Closure>(closure)->captures, code_in(closure)->capture_count};
}

}  // namespace

Reducer::Reducer(vm::Fibril& owner, vm::Held function, const ScratchJobs* jobs)
    : jobs_(jobs),
      code_(code_in(function.value)),
      make_json_parser_(owner.host->json_parser_maker()),
      fibril_(vm::make_fibril(code_, {})) {
  vm::set_global(*fibril_, reducing_symbol, function.type, vm::copy_to(fibril_->heap, function.value, true));
  vm::give_globals(*fibril_, owner, *code_->instance);
}

Reducer::Reducer(OwnedFibril fibril, data::MakeJsonParser make_json_parser)
    : code_(code_in(vm::get_global(*fibril, reducing_symbol))),
      make_json_parser_(make_json_parser),
      fibril_(std::move(fibril)) {}

std::unique_ptr<Reducer> Reducer::decode(std::string_view bytes, vm::FindCode find, void* context,
                                         data::MakeJsonParser make_json_parser) {
  OwnedFibril fibril(vm::restore(bytes, find, context, {}, {}).value_or(nullptr));
  if (!fibril || !vm::get_global(*fibril, reducing_symbol)) return nullptr;
  return std::unique_ptr<Reducer>(new Reducer(std::move(fibril), make_json_parser));
}

std::string Reducer::encode() {
  std::vector<vm::HostObject*> handles;
  return vm::serialise(*fibril_, handles);
}

void Reducer::limit(std::size_t heap_bytes_max, std::size_t stack_bytes_max) {
  vm::set_memory_max(*fibril_, heap_bytes() + heap_bytes_max, {});
  vm::set_stack_max(*fibril_, stack_bytes_max, "a reducer's stack is full");
}

std::size_t Reducer::copied_bytes(vm::Fibril& owner, Slot function) {
  std::vector<Slot> values(code_in(function)->parameter_count);
  values.insert(values.end(), captures_in(function).begin(), captures_in(function).end());
  return size_of_values(owner, *code_in(function)->instance, values).copied_bytes;
}

bool Reducer::holds_handles() const { return handle_count(fibril_->heap) > 0; }

void Reducer::begin(words::Counted<PartitionTask> task, std::size_t expected_bytes) {
  task_ = std::move(task);
  vm::restart(*fibril_, code_);
  vm::make_room(fibril_->heap, expected_bytes);
  const Slot handle = vm::make_handle(fibril_->heap, words::retained(*task_).release());
  Slot* const slots = vm::argument_slots(*fibril_);
  slots[0] = handle;
  for (std::size_t i = 1; const Slot captured : captures_in(vm::get_global(*fibril_, reducing_symbol))) {
    if (code_->instance->locals[i].type->is_ref) vm::share(captured);
    slots[i++] = captured;
  }
}

Reducer::Progress Reducer::run() {
  const vm::RunStatus status = vm::run(*fibril_, *this, reducer_slice_fuel);
  if (has_just_given_up()) task_->findings().ask_for_one_table();
  if (status == vm::RunStatus::yielded) return Progress::going;
  return status == vm::RunStatus::done ? Progress::finished : Progress::failed;
}

void Reducer::free_garbage() {
  vm::restart(*fibril_, code_);
  vm::collect(fibril_->heap);
}

void Reducer::warn(const vm::Fibril&, std::string_view message) {
  task_->findings().add_warning(message, task_->place());
}

}  // namespace m31::dataflow
