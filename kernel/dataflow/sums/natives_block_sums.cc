// The native functions that add a row, or the outputs of a VectorRun, to counts and to RunningSums by group.
#include "kernel/dataflow/keyed/word_lists.h"
#include "kernel/dataflow/splits/vector_run.h"
#include "kernel/dataflow/sums/block_terms.h"
#include "kernel/vm/fast_paths.h"

namespace m31::dataflow {
namespace {

using vm::Slot;

// Argument 0 is one sum, or a list with a sum for each group.
template <bool is_list>
struct RunningSumsForBlock {
  vm::NativeCall& call;

  Slot& sum(std::size_t group) const { return is_list ? vm::items_of(call.args[0])[group] : call.args[0]; }
  const void* address_of(std::size_t group) const { return &vm::as<RunningSum>(sum(group))->whole; }
  [[gnu::always_inline]] bool add_item(std::size_t group, types::TypeKind kind, Slot x) const {
    return !vm::object(sum(group))->shared() && vm::as<RunningSum>(sum(group))->add_in_place(kind, x);
  }
  bool add(std::size_t group, const FlatSum& more) const {
    const Slot owned = vm::own(call.heap, sum(group));
    return RunningSum::try_merge(call.heap, sum(group) = owned, more.widened());
  }
  data::DecimalPlaces places(std::size_t group) const { return vm::as<RunningSum>(sum(group))->places(); }
};

vm::NativeStatus add_block_to_sum(vm::NativeCall& call) {
  return BlockTerms(call).add_to(RunningSumsForBlock<false>{call}, call);
}

vm::NativeStatus add_block_to_sums(vm::NativeCall& call) {
  call.args[0] = vm::own(call.heap, call.args[0]);
  return BlockTerms(call).add_to(RunningSumsForBlock<true>{call}, call);
}

// args: a list of sums (var), a group, a value. Returns false and changes nothing unless the group has a sum of such
// numbers.
bool add_in_place_at(Slot sums, Slot group, vm::Held x) {
  if (vm::object(sums)->shared() || group >= vm::list_count(sums)) return false;
  auto* const sum = vm::as<RunningSum>(vm::list_at(sums, group));
  return !sum->shared() && sum->add_in_place(x.type->kind, x.value);
}
vm::NativeStatus add_at_group(vm::NativeCall& call) {
  const bool is_long = vm::is_boxed(call.types[2]) && vm::loses_cents(call.args[2]);
  return done(call, !is_long && add_in_place_at(call.args[0], call.args[1], vm::held(call.types[2], call.args[2])));
}
template <types::TypeKind kind>
std::int64_t fast_add_at_group(vm::Stepper&, Slot& result, Slot sums, Slot group, Slot x) noexcept {
  result = kind == types::TypeKind::any ? !vm::loses_cents(x) && add_in_place_at(sums, group, vm::held(x))
                                        : add_in_place_at(sums, group, {types::basic(kind), x});
  return 1;
}
vm::FastPath fast_path_of_add_at(std::span<const types::Type* const> types) {
  using enum types::TypeKind;
  if (vm::is_boxed(types[2])) return fast_add_at_group<any>;
  return types[2]->kind == float_ ? fast_add_at_group<float_>
         : types[2]->kind == int_ ? fast_add_at_group<int_>
                                  : nullptr;
}

// Argument 0 is a list of counts (var), which ends at the last group that has been counted.
vm::NativeStatus count_groups(vm::NativeCall& call, std::span<const Slot> groups) {
  call.args[0] = vm::own(call.heap, call.args[0]);
  const std::size_t size = groups.empty() ? 0 : std::ranges::max(groups) + 1;
  if (vm::list_count(call.args[0]) < size) lengthen(call.heap, call.args[0], size);
  for (Slot* const counts = vm::items_of(call.args[0]); const Slot group : groups) ++counts[group];
  return done(call, 0);
}
vm::NativeStatus count_group(vm::NativeCall& call) { return count_groups(call, std::array{call.args[1]}); }
vm::NativeStatus count_block(vm::NativeCall& call) {
  return count_groups(call, VectorRun::at(call.args[1]).words(call.args[2]));
}
std::int64_t fast_count_group(vm::Stepper&, Slot& result, Slot counts, Slot group, Slot) noexcept {
  if (vm::object(counts)->shared() || group >= vm::list_count(counts)) return 0;
  ++vm::items_of(counts)[group];
  result = 0;
  return 1;
}

constexpr vm::NativeEntry block_sum_entries[] = {
    {"sum.addBlock", add_block_to_sum, 0, 1},
    {"sum.addAt", add_at_group, 0, 1, fast_path_of_add_at},
    {"sum.addBlockAt", add_block_to_sums, 0, 1},
    {"groups.count", count_group, 0, 1, vm::for_all_types<fast_count_group>},
    {"groups.countBlock", count_block, 0, 1}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable block_sum_natives;
const NativeTable block_sum_natives = dataflow::block_sum_entries;
}  // namespace m31::vm
