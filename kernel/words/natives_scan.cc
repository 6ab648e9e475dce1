// Words that walk through a list once: sum, max, min, contains; and those that copy a part of it: take, drop, reverse. They pause after
// some ten thousand items, when their fuel is used up, and go on from there.
#include <algorithm>
#include <cmath>
#include <string>

#include "kernel/base/cancel.h"
#include "kernel/data/moment.h"
#include "kernel/dataflow/keyed/order_check.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/held.h"
#include "kernel/vm/held_errors.h"
#include "kernel/vm/list_index.h"
#include "kernel/vm/outlier.h"
#include "kernel/vm/packed_list.h"
#include "kernel/vm/spelt_number.h"
#include "kernel/vm/value_ops.h"
#include "kernel/words/slot_order.h"
#include "kernel/words/streams/native_state.h"

namespace m31::words {
namespace {

constexpr std::size_t items_at_once = 16 * quantum_items;

// Calls step(items, from, to) for parts of the list until it gives false; `so_far`, no reference, is kept between calls. True when the
// word is to return `again`. Slots of the state: the list, `so_far`, the position.
template <class Step>
bool walk(NativeCall& call, Slot& so_far, Step step) {
  std::size_t at = 0;
  if (resumed(call)) {
    so_far = state_slot(call, 1);
    at = state_slot(call, 2);
  }
  const std::size_t count = vm::list_count(first_argument(call));
  while (at < count) {
    const std::size_t to = std::min(count, at + items_at_once);
    if (!step(items_of(first_argument(call)), at, to)) return false;
    const std::size_t done_items = to - at;
    at = to;
    if (at < count && spent(call, done_items)) {
      if (!resumed(call)) suspend_with(call, 3, 1);
      state_slot(call, 1) = so_far;
      state_slot(call, 2) = at;
      return true;
    }
  }
  return false;
}

NativeStatus sum_int(NativeCall& call) {
  Slot so_far = 0;
  bool overflow = false;
  const bool pause = walk(call, so_far, [&](const Slot* items, std::size_t from, std::size_t to) {
    auto sum = static_cast<std::int64_t>(so_far);
    for (std::size_t i = from; i < to && !overflow; ++i)
      overflow = __builtin_add_overflow(sum, static_cast<std::int64_t>(items[i]), &sum);
    so_far = static_cast<Slot>(sum);
    return !overflow;
  });
  if (pause) return NativeStatus::again;
  if (overflow) return call.raise(ErrorKind::overflow, "the sum does not fit in an Int");
  return done(call, so_far);
}

bool is_number(vm::Held x) { return x.type->kind == types::TypeKind::int_ || x.type->kind == types::TypeKind::float_; }

// Looks for the largest (sign 1) or smallest of some values.
struct Search {
  const types::Type* type;
  int sign;
  bool only_cells = false;                 // of Anys that have no order only those that stood in a table are refused
  vm::KeyOrder key_order = vm::key_order_for(type, !only_cells, sign > 0);
  Slot refused[2] = {};
  bool met_spelt_number = false;           // A number was compared with a String cell that spells one.

  // Is `x` to be preferred to the best so far? Where there are numbers, what stands for a missing one is passed over.
  bool prefers(Slot x, Slot best) {
    if (vm::is_boxed(type) && (!x || !best)) return x != 0;
    if (type->kind == types::TypeKind::any) {
      const vm::Held a = vm::held(x), b = vm::held(best);
      if (vm::is_ordered_by_value(x) || vm::is_ordered_by_value(best) || vm::is_doubtful(x) || vm::is_doubtful(best))
          [[unlikely]] {
        if (const auto order = vm::compare_outlier_values({a, x}, {b, best})) return sign * *order > 0;
        if (!vm::why_not_comparable(x, best).empty()) return refuse_pair(x, best);
      }
      if ((dataflow::spells_quantity(x) || dataflow::spells_quantity(best)) && !dataflow::why_misordered(x, best).empty()) return refuse_pair(x, best);
      if (a.type != b.type && !(is_number(a) && is_number(b)) && !(data::is_moment(a.type) && data::is_moment(b.type))) return prefers_across(x, best);
      if (a.type->kind == types::TypeKind::string && is_skipped(x) != is_skipped(best)) return is_skipped(best);
    }
    // In the order of `compare`, NaN is the largest number already.
    if (sign < 0 && (is_nan(x) || is_nan(best))) return !is_nan(best);
    const bool has_string = vm::is_boxed(type) && (vm::held(x).type->kind == types::TypeKind::string || vm::held(best).type->kind == types::TypeKind::string);
    return sign * vm::compare_keys(type, x, best, has_string ? vm::KeyOrder::plain : key_order) > 0;
  }
  bool is_nan(Slot item) const {
    const vm::Held x = vm::held(type, item);
    return x.type->kind == types::TypeKind::float_ && std::isnan(vm::float_of(x.value));
  }
  static bool is_skipped(Slot string) { return vm::is_empty_cell(string) || vm::is_unordered(string); }
  // A string never wins against a number.
  bool prefers_across(Slot x, Slot best) {
    const types::Type *const a = vm::held(x).type, *const b = vm::held(best).type;
    if (dataflow::is_quantity(a) && vm::is_missing_cell(best)) return true;
    if (dataflow::is_quantity(b) && vm::is_missing_cell(x)) return false;
    met_spelt_number = (is_number(vm::held(x)) && vm::spelt_number(best)) || (is_number(vm::held(best)) && vm::spelt_number(x));
    if (met_spelt_number || !only_cells || (vm::cell_format(x) && vm::cell_format(best))) return refuse_pair(x, best);
    if (dataflow::is_quantity(a) && b->kind == types::TypeKind::string) return true;
    if (dataflow::is_quantity(b) && a->kind == types::TypeKind::string) return false;
    return sign * vm::compare(type, x, best) > 0;
  }
  bool refuse_pair(Slot x, Slot best) {
    refused[0] = x;
    refused[1] = best;
    return false;
  }
  NativeStatus refuse(NativeCall& call) const {
    if (const std::string why = vm::why_not_comparable(refused[1], refused[0]); !why.empty())
      return call.raise(ErrorKind::type_error, why);
    if (const std::string why = dataflow::why_misordered(refused[1], refused[0]); !why.empty())
      return call.raise(ErrorKind::type_error, why);
    const vm::Held a = vm::held(refused[0]), b = vm::held(refused[1]);
    return call.raise(ErrorKind::type_error, types::show(a.type) + " and " + types::show(b.type) + " have no order" + vm::about_text(refused[dataflow::is_quantity(a.type)]));
  }
  bool failed() const { return refused[0] || refused[1]; }
};

// Beside numbers, the String cells that spell numbers are compared as numbers, also with each other.
NativeStatus extreme_as_numbers(NativeCall& call, Search search, bool only_place) {
  search.refused[0] = search.refused[1] = 0;
  vm::Root best(call.heap, 0);
  std::size_t place = 0;
  for (std::size_t i = 0; i < vm::list_count(first_argument(call)); ++i) {
    cancellable_work(sizeof(vm::Box));
    Slot item = items_of(first_argument(call))[i];
    vm::replace_with_number(call.heap, item);
    const bool is_better = i == 0 || search.prefers(item, best.get());
    if (search.failed()) return search.refuse(call);
    if (is_better) best.set(item), place = i;
  }
  if (only_place) return done(call, place);
  const Slot item = items_of(first_argument(call))[place];
  vm::share(item);
  return done(call, item);
}

// The place of the largest or smallest item, the first of equal ones, is kept between calls.
NativeStatus extreme(NativeCall& call, int sign, bool only_place) {
  if (vm::list_count(first_argument(call)) == 0)
    return call.raise(ErrorKind::value_error, sign > 0 ? "max of an empty list" : "min of an empty list");
  Search search{call.types[0]->args[0], sign, !only_place};
  if (!resumed(call) && !dataflow::OrderCheck::accepts(call.fibril, search.type,
                                             {items_of(call.args[0]),
                                              std::min<std::size_t>(vm::list_count(call.args[0]), items_at_once)}))
    return NativeStatus::raised;
  Slot best = 0;
  const bool pause = walk(call, best, [&](const Slot* items, std::size_t from, std::size_t to) {
    for (std::size_t i = std::max<std::size_t>(from, 1); i < to && !search.failed(); ++i)
      if (search.prefers(items[i], items[best])) best = i;
    return !search.failed();
  });
  if (pause) return NativeStatus::again;
  if (search.failed()) return search.met_spelt_number ? extreme_as_numbers(call, search, only_place) : search.refuse(call);
  if (only_place) return done(call, best);
  const Slot item = items_of(first_argument(call))[best];
  if (search.type->is_ref) vm::share(item);
  return done(call, item);
}
NativeStatus max(NativeCall& call) { return extreme(call, 1, false); }
NativeStatus min(NativeCall& call) { return extreme(call, -1, false); }
NativeStatus max_place(NativeCall& call) { return extreme(call, 1, true); }
NativeStatus min_place(NativeCall& call) { return extreme(call, -1, true); }

// args: an item, the best so far, whether the largest is wanted.
NativeStatus is_preferred(NativeCall& call) {
  Search search{types::basic(types::TypeKind::any), call.args[2] ? 1 : -1};
  const bool preferred = search.prefers(call.args[0], call.args[1]);
  return search.failed() ? search.refuse(call) : done(call, preferred);
}

NativeStatus contains(NativeCall& call) {
  const types::Type* const type = call.types[0]->args[0];
  if (!resumed(call))
    if (const auto known = vm::look_up_in_list(call.heap, call.types[0], call.args[0], type, call.args[1])) return done(call, *known);
  Slot found = 0;
  const bool pause = walk(call, found, [&](const Slot* items, std::size_t from, std::size_t to) {
    for (std::size_t i = from; i < to && !found; ++i) found = vm::equal(type, items[i], call.args[1]);
    return !found;
  });
  return pause ? NativeStatus::again : done(call, found);
}

// `count` items from `first` on, forwards or backwards, as a new list. Slots of the state: the argument, the new list.
NativeStatus copied(NativeCall& call, std::size_t first, std::size_t count, bool backwards) {
  if (count == 0 && call.types[0]->args[0]->kind == types::TypeKind::any) return done(call, vm::empty_table_like(call.heap, call.args[0]));
  if (vm::is_packed_list(call.args[0])) {
    const vm::ColumnTable part = vm::rows_of(call.args[0], first, count);
    vm::RowNumbers rows(backwards ? count : 0);
    for (std::size_t i = 0; i < rows.size(); ++i) rows[i] = static_cast<std::uint32_t>(count - 1 - i);
    return done(call, vm::list_of_table(call.heap, backwards ? part.select(std::move(rows)) : part, {call.args}));
  }
  if (!backwards && !resumed(call))
    if (const Slot view = vm::view_list(call.heap, call.types[0], call.args[0], first, count)) return done(call, view);
  const bool references = vm::object(first_argument(call))->header & vm::flag_ref_items;
  vm::Root list(call.heap, resumed(call) ? state_slot(call, 1) : vm::make_list(call.heap, references, count));
  // A list that was serialised has lost its spare room.
  if (const std::size_t has = vm::list_count(list.get()); list.as<vm::List>()->room() < count - has) {
    const Slot longer = vm::make_list(call.heap, references, count);
    std::copy_n(items_of(list.get()), has, items_of(longer));
    vm::as<vm::List>(longer)->count = has;
    list.set(longer);
  }
  for (;;) {
    const std::size_t at = vm::list_count(list.get()), to = std::min(count, at + items_at_once);
    if (at == to) return done(call, list.get());
    const Slot* const from = items_of(first_argument(call)) + first;
    Slot* const into = items_of(list.get());
    for (std::size_t i = at; i < to; ++i) {
      into[i] = from[backwards ? count - 1 - i : i];
      if (references) vm::share(into[i]);
    }
    list.as<vm::List>()->count = to;
    if (to < count && spent(call, to - at)) {
      if (!resumed(call)) suspend_with(call, 2, 2);
      state_slot(call, 1) = list.get();
      return NativeStatus::again;
    }
  }
}

std::size_t at_most(Slot number, std::size_t count) {
  const auto n = static_cast<std::int64_t>(number);
  return n < 0 ? 0 : std::min(count, static_cast<std::size_t>(n));
}

NativeStatus take(NativeCall& call) {
  return copied(call, 0, at_most(call.args[1], vm::list_count(first_argument(call))), false);
}
NativeStatus drop(NativeCall& call) {
  const std::size_t count = vm::list_count(first_argument(call)), first = at_most(call.args[1], count);
  return copied(call, first, count - first, false);
}
NativeStatus reverse(NativeCall& call) { return copied(call, 0, vm::list_count(first_argument(call)), true); }

constexpr vm::NativeEntry scan_entries[] = {
    {"sum.int", sum_int},   {"max.list", max},   {"min.list", min},
    {"max.place", max_place}, {"min.place", min_place}, {"any.isPreferred", is_preferred},
    {"contains.list", contains}, {"take.list", take}, {"drop.list", drop}, {"reverse.list", reverse},
};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable scan_natives;
const NativeTable scan_natives = words::scan_entries;
}  // namespace m31::vm
