// A sum for each group (rows._Sums in share/m31/group_summaries.m31). Sums of plain numbers lie side by side in one
// list of words. A sum that needs more is spilled: it becomes a RunningSum, and the library adds to it.
#include <bit>

#include "kernel/dataflow/keyed/word_lists.h"
#include "kernel/dataflow/sums/block_terms.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {
namespace {

using types::TypeKind;
using vm::Slot;

constexpr std::size_t flat_sum_words = sizeof(FlatSum) / sizeof(Slot);

// These are the first fields of the record in share/m31/rows.m31.
struct GroupSums : vm::Object {
  Slot words, spilled;

  std::size_t group_count() const { return vm::list_count(words) / flat_sum_words; }
  FlatSum& flat(std::size_t group) const { return reinterpret_cast<FlatSum*>(vm::items_of(words))[group]; }
  // Returns a copy, whose references are valid until the next allocation.
  RunningSum at(std::size_t group) const {
    if (group >= group_count()) return {};
    const FlatSum& sum = flat(group);
    if (sum.is_spilled) return *vm::as<RunningSum>(vm::list_at(spilled, sum.count));
    return sum.widened();
  }
};

GroupSums& sums_in(const vm::NativeCall& call, std::size_t argument) { return *vm::as<GroupSums>(call.args[argument]); }

// Returns the sum of this group in argument 0, ready to be changed. May collect.
[[gnu::always_inline]] inline FlatSum& own_flat_sum(vm::NativeCall& call, std::size_t group) {
  own_with_fields(call.heap, call.args[0], 0, 1);
  if (group >= sums_in(call, 0).group_count()) [[unlikely]]
    lengthen(call.heap, sums_in(call, 0).words, (group + 1 + group / 4) * flat_sum_words);
  return sums_in(call, 0).flat(group);
}

// REQUIRES: it has no references.
Slot heap_copy_of(vm::Heap& heap, RunningSum value) {
  auto* const made = vm::as<RunningSum>(RunningSum::make(heap));
  value.header = made->header;
  *made = value;
  return vm::slot_of(made);
}

// Returns a RunningSum that is marked as shared. May collect.
Slot running_sum_of(vm::NativeCall& call, std::size_t argument, std::size_t group) {
  const GroupSums& sums = sums_in(call, argument);
  if (group < sums.group_count() && sums.flat(group).is_spilled) {
    const Slot sum = vm::list_at(sums.spilled, sums.flat(group).count);
    vm::share(sum);
    return sum;
  }
  return heap_copy_of(call.heap, sums.at(group));
}

// Returns the index of the group's sum among the spilled ones of argument 0. May collect.
std::size_t spill_sum(vm::NativeCall& call, std::size_t group) {
  own_with_fields(call.heap, call.args[0], 0, 2);
  if (const FlatSum& flat = own_flat_sum(call, group); flat.is_spilled) return flat.count;
  const Slot sum = running_sum_of(call, 0, group);
  vm::Root list(call.heap, sums_in(call, 0).spilled);
  vm::list_append(call.heap, list, sum);
  FlatSum& flat = sums_in(call, 0).flat(group);
  flat.is_spilled = 1;
  return flat.count = vm::list_count(list.get()) - 1;
}

// The same, and that sum is ready to be changed.
std::size_t own_spilled_sum(vm::NativeCall& call, std::size_t group) {
  const std::size_t index = spill_sum(call, group);
  const Slot owned = vm::own(call.heap, vm::list_at(sums_in(call, 0).spilled, index));
  vm::items_of(sums_in(call, 0).spilled)[index] = owned;
  return index;
}

// args: the sums (var), a group, a value. Returns false if the value has to be added to a spilled sum.
vm::NativeStatus add_to_group(vm::NativeCall& call) {
  FlatSum& sum = own_flat_sum(call, call.args[1]);
  sum.has_items = 1;
  const Slot x = call.args[2];
  return done(call, vm::is_boxed(call.types[2]) ? sum.add_cell(x) : sum.add_item(call.types[2]->kind, x));
}

template <TypeKind kind>
std::int64_t fast_add_to_group(vm::Stepper&, Slot& result, Slot record, Slot group, Slot x) noexcept {
  const GroupSums& sums = *vm::as<GroupSums>(record);
  if (sums.shared() || vm::object(sums.words)->shared() || group * flat_sum_words >= vm::list_count(sums.words))
    return 0;
  FlatSum& sum = sums.flat(group);
  result = kind == TypeKind::any ? sum.add_cell(x) : sum.add_item(kind, x);
  if (result == 0 || (kind == TypeKind::any && vm::is_missing_number(x))) sum.has_items = 1;
  return 1;
}

vm::FastPath fast_path_of_add(std::span<const types::Type* const> types) {
  if (vm::is_boxed(types[2])) return fast_add_to_group<TypeKind::any>;
  if (types[2]->kind == TypeKind::float_) return fast_add_to_group<TypeKind::float_>;
  return types[2]->kind == TypeKind::int_ ? fast_add_to_group<TypeKind::int_> : nullptr;
}

// The sums of argument 0, as BlockTerms needs them.
struct SumsForBlock {
  vm::NativeCall& call;
  FlatSum* flat = &sums_in(call, 0).flat(0);

  const void* address_of(std::size_t group) const { return flat + group; }
  [[gnu::always_inline]] bool add_item(std::size_t group, TypeKind kind, Slot x) const {
    return flat[group].add_item(kind, x);
  }
  bool add(std::size_t group, const FlatSum& more) {
    flat[group].has_items = 1;
    if (flat[group].add(more)) return true;
    const std::size_t index = own_spilled_sum(call, group);
    const bool fits = RunningSum::try_merge(call.heap, vm::list_at(sums_in(call, 0).spilled, index), more.widened());
    flat = &sums_in(call, 0).flat(0);
    return fits;
  }
  data::DecimalPlaces places(std::size_t group) const { return sums_in(call, 0).at(group).places(); }
};

vm::NativeStatus add_block_to_groups(vm::NativeCall& call) {
  const BlockTerms terms(call);
  own_flat_sum(call, terms.group_count() - 1);
  return terms.add_to(SumsForBlock{call}, call);
}

// args: the sums (var), a group.
vm::NativeStatus spill_group(vm::NativeCall& call) { return done(call, spill_sum(call, call.args[1])); }

// args: the sums, a group.
vm::NativeStatus sum_of_group(vm::NativeCall& call) { return done(call, running_sum_of(call, 0, call.args[1])); }
vm::NativeStatus group_has_items(vm::NativeCall& call) {
  const GroupSums& sums = sums_in(call, 0);
  return done(call, call.args[1] < sums.group_count() && sums.flat(call.args[1]).has_items != 0);
}

// The list of sums grows ahead of the groups.
std::size_t merged_count(const vm::NativeCall& call) {
  return std::min(sums_in(call, 1).group_count(), vm::list_count(call.args[2]));
}

// args: the sums, those of a part, the number of each of its groups.
vm::NativeStatus can_merge_groups(vm::NativeCall& call) {
  const GroupSums &all = sums_in(call, 0), &part = sums_in(call, 1);
  if (vm::list_count(all.spilled) == 0 && vm::list_count(part.spilled) == 0) return done(call, 1);
  for (std::size_t i = 0; i < merged_count(call); ++i) {
    vm::note_cancellable_work(2 * sizeof(FlatSum));
    if (!all.at(vm::list_at(call.args[2], i)).can_merge(part.at(i))) return done(call, 0);
  }
  return done(call, 1);
}

// The arguments are the same, but the sums are a var.
vm::NativeStatus merge_groups(vm::NativeCall& call) {
  constexpr std::size_t distance = 8;
  for (std::size_t i = 0, count = merged_count(call); i < count; ++i) {
    vm::note_cancellable_work(2 * sizeof(FlatSum));
    if (i + distance < count && vm::list_count(sums_in(call, 0).words) > 0)
      __builtin_prefetch(&sums_in(call, 0).flat(0) + vm::list_at(call.args[2], i + distance));
    const std::size_t group = vm::list_at(call.args[2], i);
    const FlatSum more = sums_in(call, 1).flat(i);
    FlatSum& sum = own_flat_sum(call, group);
    sum.has_items |= more.has_items;
    if (sum.add(more)) continue;
    const std::size_t index = own_spilled_sum(call, group);
    const Slot added = running_sum_of(call, 1, i);
    RunningSum::merge(call.heap, vm::list_at(sums_in(call, 0).spilled, index), added);
  }
  return done(call, 0);
}

// args: the sums, a group. Returns its total, or None unless that is a flat sum of something.
vm::NativeStatus flat_total(vm::NativeCall& call) {
  const GroupSums& sums = sums_in(call, 0);
  const FlatSum sum = call.args[1] < sums.group_count() ? sums.flat(call.args[1]) : FlatSum();
  if (sum.is_spilled || sum.count == 0) return done(call, 0);
  const vm::Held total = sum.widened().value(call.types[0]->args[0]->kind == TypeKind::any);
  return done(call, vm::make_box(call.heap, total.type->id, total.value, false));
}

// For partitions, the flat sums become three columns of Ints, which are short as varints: a tag, and the two Floats
// with their bytes reversed. A tag is 0 without items, and otherwise has the places and the count above these
// bits.
enum SumTag : std::uint8_t { has_items_tag = 1, has_floats_tag = 2, is_spilled_tag = 4, places_unit_tag = 8 };
constexpr Slot count_unit_tag = Slot{places_unit_tag} << data::DecimalPlaces::code_bits;

FlatSum flat_sum_in(Slot columns, std::size_t entry) {
  if (entry >= vm::list_count(vm::field_slot(columns, 0))) return {};
  const auto word = [&](std::uint32_t column) { return vm::list_at(vm::field_slot(columns, column), entry); };
  const Slot tag = word(0);
  return {{vm::float_of(std::byteswap(word(1))), vm::float_of(std::byteswap(word(2)))},
          tag / count_unit_tag,
          tag % count_unit_tag / places_unit_tag,
          (tag & has_floats_tag) != 0,
          (tag & is_spilled_tag) != 0,
          tag != 0};
}

// args: the sums, the number of the column.
vm::NativeStatus column_of_sums(vm::NativeCall& call) {
  const std::size_t count = sums_in(call, 0).group_count();
  const Slot column = vm::make_list(call.heap, false, count);
  vm::as<vm::List>(column)->count = count;
  for (std::size_t i = 0; i < count; ++i) {
    const FlatSum& sum = sums_in(call, 0).flat(i);
    const Slot tag = sum.is_spilled ? Slot{is_spilled_tag}
                                    : sum.count * count_unit_tag + sum.places_code * Slot{places_unit_tag} +
                                          sum.has_floats * Slot{has_floats_tag} + sum.has_items;
    vm::items_of(column)[i] =
        call.args[1] == 0 ? tag : std::byteswap(vm::slot_of_float(call.args[1] == 1 ? sum.pair.high : sum.pair.low));
  }
  return done(call, column);
}

// args: the sums (var), those columns, the group of each entry, the entry to begin at. Returns the first entry that is
// spilled or cannot be added to a flat sum, or else their number.
vm::NativeStatus continue_flat_sums(vm::NativeCall& call) {
  std::size_t i = call.args[3];
  for (; i < vm::list_count(call.args[2]); ++i) {
    const FlatSum more = flat_sum_in(call.args[1], i);
    FlatSum& sum = own_flat_sum(call, vm::list_at(call.args[2], i));
    sum.has_items |= more.has_items;
    if (more.is_spilled || (more.count > 0 && !sum.add(more))) break;
  }
  return done(call, i);
}

// args: those columns, an entry that is not spilled.
vm::NativeStatus sum_of_entry(vm::NativeCall& call) {
  return done(call, heap_copy_of(call.heap, flat_sum_in(call.args[0], call.args[1]).widened()));
}

// args: the sums (var), a group, a sum of its next values. Returns false if that cannot be merged.
vm::NativeStatus continue_group(vm::NativeCall& call) {
  const RunningSum before = sums_in(call, 0).at(call.args[1]);
  if (before.kind != RunningSum::Kind::nothing && !before.can_merge(*vm::as<RunningSum>(call.args[2])))
    return done(call, 0);
  const std::size_t index = own_spilled_sum(call, call.args[1]);
  RunningSum::merge(call.heap, vm::list_at(sums_in(call, 0).spilled, index), call.args[2]);
  return done(call, 1);
}

constexpr vm::NativeEntry group_sum_entries[] = {{"sums.total", flat_total},
                                                 {"sums.column", column_of_sums},
                                                 {"sums.continueFlat", continue_flat_sums, 0, 1},
                                                 {"sums.entry", sum_of_entry},
                                                 {"sums.continue", continue_group, 0, 1},
                                                 {"sums.add", add_to_group, 0, 1, fast_path_of_add},
                                                 {"sums.addBlock", add_block_to_groups, 0, 1},
                                                 {"sums.spill", spill_group, 0, 1},
                                                 {"sums.at", sum_of_group},
                                                 {"sums.hasItems", group_has_items},
                                                 {"sums.canMerge", can_merge_groups},
                                                 {"sums.merge", merge_groups, 0, 1}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable group_sum_natives;
const NativeTable group_sum_natives = dataflow::group_sum_entries;
}  // namespace m31::vm
