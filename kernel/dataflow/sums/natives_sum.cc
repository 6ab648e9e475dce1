// The native parts of sum, mean, sumBy and meanBy. Sums of Floats are exact until they are rounded at the end.
#include <fmt/format.h>

#include "kernel/base/cancel.h"
#include "kernel/dataflow/sums/block_terms.h"
#include "kernel/dataflow/sums/running_sum.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/convert.h"
#include "kernel/vm/held_errors.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/spelt_number.h"
#include "kernel/vm/work.h"
#include "kernel/words/streams/native_state.h"

namespace m31::dataflow {
namespace {

using types::TypeKind;

// args: a List[Float].
NativeStatus sum_of_floats(NativeCall& call) {
  enum : std::uint8_t { list, wide, high, low, position, slot_count };
  const auto saved = [&](std::uint32_t slot) { return words::resumed(call) ? words::state_slot(call, slot) : 0; };
  data::FloatPair pair{vm::float_of(saved(high)), vm::float_of(saved(low))};
  vm::Root rest(call.heap, saved(wide));
  const std::size_t count = vm::list_count(words::first_argument(call));
  const auto add = [&](double x) {
    if (!pair.try_add(x)) rest.set(add_to_wide(call.heap, rest.get(), x));
  };
  const auto items = [&] { return vm::items_of(words::first_argument(call)); };
  constexpr std::size_t grid_terms_min = 32;
  for (std::size_t at = saved(position); at < count;) {
    const std::size_t size = std::min(count - at, grid_terms_max);
    if (const auto total = size < grid_terms_min ? std::nullopt : sum_on_grid({items() + at, size})) {
      add(total->high);
      add(total->low);
    } else {
      for (std::size_t i = 0; i < size; ++i) add(vm::float_of(items()[at + i]));
    }
    at += size;
    if (at == count || !words::spent(call, 4 * grid_terms_max)) continue;
    if (!words::resumed(call)) words::suspend_with(call, slot_count, 2);
    words::state_slot(call, wide) = rest.get();
    words::state_slot(call, high) = vm::slot_of_float(pair.high);
    words::state_slot(call, low) = vm::slot_of_float(pair.low);
    words::state_slot(call, position) = at;
    return NativeStatus::again;
  }
  return done(call, vm::slot_of_float(rounded_sum(pair, rest.get())));
}

// These two are for fused loops (kernel/code/exact_sum_code.h). args: the wide part, a Float.
NativeStatus sum_spill(NativeCall& call) {
  return done(call, add_to_wide(call.heap, call.args[0], vm::float_of(call.args[1])));
}
// args: the wide part, high, low.
NativeStatus sum_rounded(NativeCall& call) {
  const data::FloatPair pair{vm::float_of(call.args[1]), vm::float_of(call.args[2])};
  return done(call, vm::slot_of_float(rounded_sum(pair, call.args[0])));
}

NativeStatus sum_start(NativeCall& call) { return done(call, RunningSum::make(call.heap)); }

NativeStatus raise_sum_overflow(NativeCall& call, Slot sum, vm::Held x) {
  vm::raise_overflow(call.fibril, "+", static_cast<Slot>(vm::as<RunningSum>(sum)->whole), x.value);
  return NativeStatus::raised;
}

bool is_too_long_to_add(const NativeCall& call, std::size_t argument) {
  return vm::is_boxed(call.types[argument]) && vm::loses_cents(call.args[argument]);
}
NativeStatus refuse_long_summand(NativeCall& call, Slot cell) {
  return call.raise(ErrorKind::overflow, vm::about_lost_cents(cell));
}

// Returns what a string counts as in a sum by key: 0 if it is a missing cell, or else the number that it spells.
std::optional<vm::Held> summand_of_string(Slot boxed) {
  return vm::is_missing_cell(boxed) ? vm::Held{types::basic(TypeKind::int_), 0} : vm::spelt_number(boxed);
}

// Adds argument 1 as `+` would, except that None counts for nothing and a missing cell for 0. Returns whether it could.
NativeStatus add_as_plus(NativeCall& call, Slot& sum) {
  vm::Held x = vm::held(call.types[1], call.args[1]);
  if (x.type->kind == TypeKind::none) return done(call, 1);
  if (is_too_long_to_add(call, 1)) return refuse_long_summand(call, call.args[1]);
  if (x.type->kind == TypeKind::string) {
    const std::optional<vm::Held> number = summand_of_string(call.args[1]);
    if (!number) return call.raise(ErrorKind::type_error, vm::refused_in_sum(call.args[1]));
    x = *number;
  }
  const RunningSum::Added added = RunningSum::add(call.heap, sum, x);
  if (added == RunningSum::Added::overflow) return raise_sum_overflow(call, sum, x);
  return done(call, added == RunningSum::Added::yes);
}

// args: a sum (var), a value.
NativeStatus sum_add(NativeCall& call) {
  if (vm::object(call.args[0])->shared()) call.args[0] = vm::own(call.heap, call.args[0]);
  return add_as_plus(call, call.args[0]);
}

template <TypeKind kind>
std::int64_t fast_sum_add(vm::Stepper&, Slot& result, Slot sum, Slot value, Slot) noexcept {
  const vm::Held x = kind == TypeKind::any ? vm::held(value) : vm::Held{types::basic(kind), value};
  if (kind == TypeKind::any && vm::loses_cents(value)) return 0;
  if (vm::object(sum)->shared() || !vm::as<RunningSum>(sum)->add_in_place(x.type->kind, x.value)) return 0;
  result = 1;
  return 1;
}

vm::FastPath fast_path_of_sum_add(std::span<const types::Type* const> types) {
  if (vm::is_boxed(types[1])) return fast_sum_add<TypeKind::any>;
  if (types[1]->kind == TypeKind::float_) return fast_sum_add<TypeKind::float_>;
  return types[1]->kind == TypeKind::int_ ? fast_sum_add<TypeKind::int_> : nullptr;
}

// args: a value. Returns a sum of it alone, even if it is not a number.
NativeStatus sum_first(NativeCall& call) {
  vm::Root sum(call.heap, RunningSum::make(call.heap));
  vm::Held x = vm::held(call.types[0], call.args[0]);
  if (x.type->kind == TypeKind::none) return done(call, sum.get());
  if (is_too_long_to_add(call, 0)) return refuse_long_summand(call, call.args[0]);
  if (x.type->kind == TypeKind::string) {
    const std::optional<vm::Held> number = summand_of_string(call.args[0]);
    if (!number) return call.raise(ErrorKind::type_error, vm::refused_in_sum(call.args[0]));
    x = *number;
  }
  if (RunningSum::add(call.heap, sum.get(), x) == RunningSum::Added::misfit) {
    vm::share(call.args[0]);
    sum.as<RunningSum>()->kind = RunningSum::Kind::other;
    sum.as<RunningSum>()->other = call.args[0];
  }
  return done(call, sum.get());
}

// May collect.
Slot value_as(vm::Heap& heap, const types::Type* type, const RunningSum& sum) {
  if (!vm::is_boxed(type)) return sum.value(false).value;
  if (sum.kind == RunningSum::Kind::other) return sum.other;
  const vm::Held value = sum.value(type->kind == TypeKind::any);
  return vm::make_box(heap, value.type->id, value.value, false);
}

// args: a sum.
NativeStatus sum_value(NativeCall& call) {
  return done(call, value_as(call.heap, call.result_type, *vm::as<RunningSum>(call.args[0])));
}

// args: the place of each key, the sums at these places. The result is a copy of that Map, so no key is hashed again.
NativeStatus sum_values(NativeCall& call) {
  const types::Type* const type = call.result_type->args[1];
  vm::share(call.args[0]);
  const vm::Root totals(call.heap, vm::own(call.heap, call.args[0]));
  for (vm::MapEntry& entry : vm::entries_of(totals.get())) entry.value = 0;
  if (type->is_ref) vm::object(totals.get())->header |= vm::flag_ref_values;
  for (std::size_t i = 0; i < vm::entries_of(totals.get()).size(); ++i) {
    vm::note_cancellable_work(sizeof(RunningSum));
    const Slot sum = vm::list_at(call.args[1], vm::entries_of(call.args[0])[i].value);
    const Slot total = value_as(call.heap, type, *vm::as<RunningSum>(sum));
    vm::entries_of(totals.get())[i].value = total;
  }
  return done(call, totals.get());
}

// `sum` and `mean` of cells leave out what is missing. An overflow is only an error if no Float follows.
NativeStatus add_summand(NativeCall& call, Slot cell) {
  if (vm::is_missing_number(cell)) return done(call, 0);
  if (vm::loses_cents(cell)) return refuse_long_summand(call, cell);
  const vm::Held x = vm::held(cell);
  const RunningSum::Added added = RunningSum::add(call.heap, call.args[0], x);
  if (added == RunningSum::Added::overflow && x.type->kind == TypeKind::duration)
    return raise_sum_overflow(call, call.args[0], x);
  if (added != RunningSum::Added::misfit) return done(call, 0);
  if (const auto number = vm::spelt_number(cell);
      number && RunningSum::add(call.heap, call.args[0], *number) != RunningSum::Added::misfit)
    return done(call, 0);
  const RunningSum& sum = *vm::as<RunningSum>(call.args[0]);
  data::Datum made;
  std::string misfit;
  const TypeKind wanted = sum.kind < RunningSum::Kind::floats ? TypeKind::int_ : TypeKind::float_;
  vm::convert(x.type, vm::read(x.type, x.value), types::basic(wanted), made, &misfit);
  return call.raise(ErrorKind::type_error,
                    fmt::format("`{}` does not take this List[Any]: item {}: {}{}", vm::text_of(call.args[2]),
                                sum.count, misfit, vm::about_number_text(cell)));
}

// args: a sum (var), a cell, the name of the function.
NativeStatus sum_add_cell(NativeCall& call) {
  if (vm::object(call.args[0])->shared()) call.args[0] = vm::own(call.heap, call.args[0]);
  return add_summand(call, call.args[1]);
}

// args: a sum (var), a list of cells, the name of the function.
NativeStatus sum_add_cells(NativeCall& call) {
  call.args[0] = vm::own(call.heap, call.args[0]);
  const std::size_t count = vm::list_count(call.args[1]);
  call.fuel -= static_cast<std::int64_t>(count / 4);
  for (std::size_t i = 0; i < count; ++i) {
    cancellable_work(sizeof(vm::Box));
    if (const NativeStatus status = add_summand(call, vm::list_at(call.args[1], i)); status != NativeStatus::done)
      return status;
  }
  return done(call, 0);
}

// args: a sum of cells.
NativeStatus sum_of_cells(NativeCall& call) {
  const RunningSum& sum = *vm::as<RunningSum>(call.args[0]);
  if (sum.kind == RunningSum::Kind::overflowed_ints)
    return call.raise(ErrorKind::overflow, "the sum does not fit in an Int");
  const vm::Held value = sum.value(true);
  return done(call, vm::make_box(call.heap, value.type->id, value.value, false));
}

// args: a sum (var), an Int. Unlike sum.add, it continues after an overflow.
NativeStatus sum_add_int(NativeCall& call) {
  call.args[0] = vm::own(call.heap, call.args[0]);
  RunningSum::add(call.heap, call.args[0], {call.types[1], call.args[1]});
  return done(call, 1);
}

// args: a sum of cells.
NativeStatus sum_for_mean(NativeCall& call) {
  const RunningSum& sum = *vm::as<RunningSum>(call.args[0]);
  if (sum.kind != RunningSum::Kind::overflowed_ints) return sum_of_cells(call);
  const Slot total = vm::slot_of_float(rounded_sum(sum.pair, sum.wide));
  return done(call, vm::make_box(call.heap, types::basic(TypeKind::float_)->id, total, false));
}

// args: the totals of the parts of a tuple. Returns a tuple of Anys, as an Any.
NativeStatus tuple_of_totals(NativeCall& call) {
  const auto count = static_cast<std::uint32_t>(vm::list_count(call.args[0]));
  const types::Type* const type = types::tuple_of(std::vector(count, types::basic(TypeKind::any)));
  const Slot tuple = vm::make_record(call.heap, type, 0);
  for (std::uint32_t i = 0; i < count; ++i) vm::share(vm::field_slot(tuple, i) = vm::list_at(call.args[0], i));
  return done(call, vm::make_box(call.heap, type->id, tuple, true));
}

constexpr vm::NativeEntry sum_entries[] = {{"sum.tuple", tuple_of_totals},
                                           {"sum.float", sum_of_floats},
                                           {"sum.spill", sum_spill, 1},
                                           {"sum.rounded", sum_rounded},
                                           {"sum.start", sum_start},
                                           {"sum.first", sum_first},
                                           {"sum.add", sum_add, 0, 1, fast_path_of_sum_add},
                                           {"sum.addInt", sum_add_int, 0, 1, fast_path_of_sum_add},
                                           {"sum.forMean", sum_for_mean},
                                           {"sum.value", sum_value},
                                           {"sum.values", sum_values},
                                           {"sum.addCell", sum_add_cell, 0, 1, fast_path_of_sum_add},
                                           {"sum.addCells", sum_add_cells, 0, 1},
                                           {"sum.ofCells", sum_of_cells}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable sum_natives;
const NativeTable sum_natives = dataflow::sum_entries;
}  // namespace m31::vm
