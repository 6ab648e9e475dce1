// The best few items of each group (rows._Leaders in share/m31/group_summaries.m31).
#include <bit>
#include <cmath>
#include <limits>

#include "kernel/code/typed/cell_words.h"
#include "kernel/data/moment.h"
#include "kernel/dataflow/keyed/order_check.h"
#include "kernel/dataflow/keyed/word_lists.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/fast_paths.h"
#include "kernel/vm/flat_cell.h"
#include "kernel/vm/held.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {
namespace {

using types::TypeKind;
using vm::Slot;

// Marks of one kind have a total order, on which min, minBy and topBy agree. The first two are as in `_commonKind`.
enum class MarkKind : std::int8_t { unordered = -1, missing, number, string, duration, date, time, tuple, numeral };
// The library passes these as Ints.
enum class Wanted : std::uint8_t { smallest, largest, top };

// These are the first fields of the record in share/m31/rows.m31. The lists of a group have the best item first.
struct Leaders : vm::Object {
  Slot items, marks;
  Slot bars;  // A number or date must be beyond the bar of its group to become a leader. A bar of 0 is not set.
  // If the best mark is all that is wanted, a plain number or date is a FlatMark here instead of an item of the lists.
  Slot flat;
  Slot sample;  // This list has one of those marks. It provides the type of dates, whose id differs between processes.
  std::int64_t kind;
  std::uint64_t limit, wanted, wants_mark;

  struct FlatMark {
    vm::CellForm form;  // It has no `moment_type`. Its kind is `none` if the group has no flat mark.
    Slot word;
  };
  std::span<FlatMark> flat_marks() const {
    return {reinterpret_cast<FlatMark*>(vm::items_of(flat)), vm::list_count(flat) / 2};
  }
  bool has_flat_mark(std::size_t group) const {
    return group < flat_marks().size() && flat_marks()[group].form.kind != vm::CellForm::Kind::none;
  }
  bool has_list(std::size_t group) const {
    return group < vm::list_count(marks) && vm::list_count(vm::list_at(marks, group)) > 0;
  }
};

[[gnu::always_inline]] inline MarkKind kind_of_mark(const types::Type* type, Slot mark, Wanted wanted) {
  if (vm::is_boxed(type) && (vm::is_missing_number(mark))) return MarkKind::missing;
  const vm::Held x = vm::held(type, mark);
  switch (x.type->kind) {
    case TypeKind::float_:
      return std::isnan(vm::float_of(x.value)) || (vm::is_boxed(type) && vm::exact_whole(mark)) ? MarkKind::unordered
                                                                                                : MarkKind::number;
    case TypeKind::int_:
      return MarkKind::number;
    case TypeKind::string:
      if (!vm::is_boxed(type)) return MarkKind::string;
      if (vm::is_numeral(mark)) return MarkKind::numeral;
      return vm::is_doubtful(mark) || spells_quantity(mark) ? MarkKind::unordered : MarkKind::string;
    case TypeKind::duration:
      return MarkKind::duration;
    case TypeKind::tuple:
      if (vm::is_boxed(type)) return MarkKind::unordered;
      return wanted == Wanted::top || vm::key_order_for(type, false, false) != vm::KeyOrder::plain
                 ? MarkKind::tuple
                 : MarkKind::unordered;
    default:
      return !data::is_moment(x.type) ? MarkKind::unordered : data::is_time(x.type) ? MarkKind::time : MarkKind::date;
  }
}

[[gnu::always_inline]] inline bool is_better_mark(const types::Type* type, Slot mark, Slot other, Wanted wanted) {
  if (wanted == Wanted::smallest) std::swap(mark, other);
  const vm::Held a = vm::held(type, mark), b = vm::held(type, other);
  if (a.type == b.type && a.type->kind == TypeKind::float_) return vm::float_of(a.value) > vm::float_of(b.value);
  if (type->kind != TypeKind::tuple) return vm::compare(type, mark, other) > 0;
  return vm::compare_keys(type, mark, other, vm::key_order_for(type, false, wanted != Wanted::smallest)) > 0;
}

// Inserts argument `argument` into the list of a group, and keeps at most `limit` items there. May collect.
void insert_leader(vm::NativeCall& call, std::uint32_t field, std::size_t argument, std::size_t place,
                   std::size_t limit) {
  const std::size_t group = call.args[1];
  const auto lists = [&] { return vm::field_slot(call.args[0], field); };
  while (vm::list_count(lists()) <= group) {
    const Slot empty = vm::make_list(call.heap, call.types[argument]->is_ref, std::min<std::size_t>(limit, 4));
    vm::Root all(call.heap, lists());
    vm::list_append(call.heap, all, empty);
  }
  vm::Root list(call.heap, vm::own(call.heap, vm::list_at(lists(), group)));
  vm::items_of(lists())[group] = list.get();
  if (vm::list_count(list.get()) < limit) vm::list_append(call.heap, list, call.args[argument]);
  Slot* const items = vm::items_of(list.get());
  std::copy_backward(items + place, items + vm::list_count(list.get()) - 1, items + vm::list_count(list.get()));
  items[place] = call.args[argument];
  if (call.types[argument]->is_ref) vm::share(items[place]);
}

// Returns the number as a Float that is larger if the number is better, or NaN if it has no such Float.
[[gnu::always_inline]] inline double merit_of(vm::Held x, const Leaders& leaders) {
  constexpr Slot exact_max = Slot{1} << 53;
  double number = std::numeric_limits<double>::quiet_NaN();
  if (x.type->kind == TypeKind::float_) number = vm::float_of(x.value);
  if (x.type->kind == TypeKind::int_ && x.value + exact_max <= 2 * exact_max)
    number = static_cast<double>(static_cast<std::int64_t>(x.value));
  if (x.type->kind == TypeKind::named && leaders.kind == std::to_underlying(MarkKind::date)) {
    const auto part = [&](std::uint32_t i) { return static_cast<std::int64_t>(vm::field_slot(x.value, i)); };
    if (const data::CivilDay day{part(0), part(1), part(2)}; day.year >= 0 && day.year <= 9999 && day.exists())
      number = static_cast<double>(day.number());
  }
  return static_cast<Wanted>(leaders.wanted) == Wanted::smallest ? -number : number;
}

// The bits of a bar are inverted, so that 0 stands for NaN, which drops nothing.
void set_bar(vm::NativeCall& call, std::size_t group) {
  const auto leaders = [&]() -> const Leaders& { return *vm::as<Leaders>(call.args[0]); };
  if (vm::list_count(vm::list_at(leaders().marks, group)) < leaders().limit) return;
  if (group >= vm::list_count(leaders().bars)) lengthen(call.heap, leaders().bars, group + 1);
  const Slot last = vm::list_at(vm::list_at(leaders().marks, group), leaders().limit - 1);
  vm::items_of(leaders().bars)[group] = ~vm::slot_of_float(merit_of(vm::held(call.types[2], last), leaders()));
}

[[gnu::always_inline]] inline bool is_below_bar(const Leaders& leaders, std::size_t group, vm::Held mark,
                                                MarkKind kind = MarkKind::number) {
  return leaders.kind == std::to_underlying(kind) && group < vm::list_count(leaders.bars) &&
         merit_of(mark, leaders) <= vm::float_of(~vm::list_at(leaders.bars, group));
}

// Returns false and changes nothing unless the mark is plain, and there is room to keep it flat.
bool offer_flat_mark(const Leaders& leaders, std::size_t group, const types::Type* type, Slot mark) {
  using enum vm::CellForm::Kind;
  const Slot box = vm::is_boxed(type) ? mark : 0;
  if (leaders.kind <= 0 || group >= leaders.flat_marks().size() || group >= vm::list_count(leaders.bars) ||
      leaders.has_list(group) || leaders.shared() || vm::object(leaders.flat)->shared() ||
      vm::object(leaders.bars)->shared() || (box && (vm::object(box)->header & vm::flag_wide) != 0))
    return false;
  const vm::Held x = vm::held(type, mark);
  const bool is_date = leaders.kind == std::to_underlying(MarkKind::date);
  if (is_date && x.type != vm::held(type, vm::list_at(leaders.sample, 0)).type) return false;
  const double merit = merit_of(x, leaders);
  if (std::isnan(merit)) return false;
  if (merit <= vm::float_of(~vm::list_at(leaders.bars, group))) return true;
  const double number = static_cast<Wanted>(leaders.wanted) == Wanted::smallest ? -merit : merit;
  leaders.flat_marks()[group] = {{is_date                          ? date
                                  : x.type->kind == TypeKind::int_ ? integer
                                                                   : real,
                                  false, vm::cell_format(box)},
                                 is_date ? static_cast<Slot>(static_cast<std::int64_t>(number)) : x.value};
  vm::items_of(leaders.bars)[group] = ~vm::slot_of_float(merit);
  return true;
}

// Makes room in argument 0 for the flat mark of a group, which is of the same kind as `sample`. May collect.
void prepare_flat_mark(vm::NativeCall& call, std::size_t group, Slot sample) {
  const auto leaders = [&]() -> const Leaders& { return *vm::as<Leaders>(call.args[0]); };
  const bool is_ref = call.types[0]->args[0]->is_ref;
  const vm::Root kept(call.heap, is_ref ? sample : 0);
  own_with_fields(call.heap, call.args[0], 0, 5);
  if (vm::Root list(call.heap, leaders().sample); vm::list_count(list.get()) == 0) {
    if (is_ref) vm::share(kept.get());
    vm::list_append(call.heap, list, is_ref ? kept.get() : sample);
  }
  const std::size_t count = group + 1 + group / 4;
  if (group >= vm::list_count(leaders().bars)) lengthen(call.heap, leaders().bars, count);
  if (group >= leaders().flat_marks().size()) lengthen(call.heap, leaders().flat, 2 * count);
}

// May collect.
Slot value_of_flat_mark(vm::Heap& heap, const Leaders& leaders, std::size_t group, const types::Type* type) {
  vm::FlatCell mark{leaders.flat_marks()[group].form, leaders.flat_marks()[group].word};
  mark.form.moment_type = vm::held(type, vm::list_at(leaders.sample, 0)).type->id;
  return vm::is_boxed(type) ? mark.make_any(heap) : mark.make_value(heap);
}

// Returns false if the offered mark has to go to the lists. The earlier one of its group then moves there first.
bool keep_flat(vm::NativeCall& call) {
  const std::size_t group = call.args[1];
  prepare_flat_mark(call, group, call.args[2]);
  const Leaders& leaders = *vm::as<Leaders>(call.args[0]);
  if (offer_flat_mark(leaders, group, call.types[2], call.args[2])) return true;
  if (!leaders.has_flat_mark(group)) return false;
  // The item is the same value as the mark, so its argument can serve as a root for the earlier one.
  call.args[3] = value_of_flat_mark(call.heap, leaders, group, call.types[3]);
  vm::as<Leaders>(call.args[0])->flat_marks()[group] = {};
  for (const std::uint32_t field : {0, 1}) insert_leader(call, field, 3, 0, 1);
  call.args[3] = call.args[2];
  return false;
}

// args: the leaders (var), a group, a mark, its item. Returns false and changes nothing unless the mark is of the same
// kind as those before it.
vm::NativeStatus offer_leader(vm::NativeCall& call) {
  const Leaders& leaders = *vm::as<Leaders>(call.args[0]);
  const std::size_t group = call.args[1], limit = leaders.limit;
  const auto wanted = static_cast<Wanted>(leaders.wanted);
  if (is_below_bar(leaders, group, vm::held(call.types[2], call.args[2]))) return done(call, 1);
  if (leaders.kind <= 0 || leaders.kind != std::to_underlying(kind_of_mark(call.types[2], call.args[2], wanted)))
    return done(call, 0);
  const bool has_merit =
      leaders.kind == std::to_underlying(MarkKind::number) || leaders.kind == std::to_underlying(MarkKind::date);
  if (leaders.wants_mark && has_merit && keep_flat(call)) return done(call, 1);
  const Slot all_marks = vm::as<Leaders>(call.args[0])->marks;
  const Slot marks = group < vm::list_count(all_marks) ? vm::list_at(all_marks, group) : 0;
  std::size_t place = marks ? vm::list_count(marks) : 0;
  while (place > 0 && is_better_mark(call.types[2], call.args[2], vm::list_at(marks, place - 1), wanted)) --place;
  if (place >= limit) return done(call, 1);
  call.fuel -= static_cast<std::int64_t>(limit);
  own_with_fields(call.heap, call.args[0], 0, 3);
  insert_leader(call, 0, 3, place, limit);
  insert_leader(call, 1, 2, place, limit);
  set_bar(call, group);
  return done(call, 1);
}

// args: the leaders (var), those of a part, the number of each of its groups. Returns false and changes nothing unless
// all marks of both are flat.
vm::NativeStatus merge_flat_marks(vm::NativeCall& call) {
  const auto leaders = [&](std::size_t argument) -> const Leaders& { return *vm::as<Leaders>(call.args[argument]); };
  if (vm::list_count(leaders(0).marks) > 0 || vm::list_count(leaders(1).marks) > 0) return done(call, 0);
  if (leaders(1).flat_marks().empty() || vm::list_count(call.args[2]) == 0) return done(call, 1);
  prepare_flat_mark(call, std::ranges::max(std::span(vm::items_of(call.args[2]), vm::list_count(call.args[2]))),
                    vm::list_at(leaders(1).sample, 0));
  const Leaders &all = leaders(0), &part = leaders(1);
  vm::note_work(vm::list_count(call.args[2]) * sizeof(Leaders::FlatMark));
  for (std::size_t i = 0; i < vm::list_count(call.args[2]); ++i) {
    const std::size_t group = vm::list_at(call.args[2], i);
    if (!part.has_flat_mark(i) ||
        vm::float_of(~vm::list_at(part.bars, i)) <= vm::float_of(~vm::list_at(all.bars, group)))
      continue;
    all.flat_marks()[group] = part.flat_marks()[i];
    vm::items_of(all.bars)[group] = vm::list_at(part.bars, i);
  }
  return done(call, 1);
}

// args: a group, the leaders. Returns its list in this field, which has the flat mark if there is one.
template <std::uint32_t field>
vm::NativeStatus leaders_of_group(vm::NativeCall& call) {
  const Leaders& leaders = *vm::as<Leaders>(call.args[1]);
  if (leaders.has_list(call.args[0])) {
    const Slot list = vm::list_at(vm::field_slot(call.args[1], field), call.args[0]);
    vm::share(list);
    return done(call, list);
  }
  const bool is_flat = leaders.has_flat_mark(call.args[0]);
  const types::Type* const type = call.result_type->args[0];
  vm::Root list(call.heap, vm::make_list(call.heap, type->is_ref, is_flat ? 1 : 0));
  if (is_flat)
    vm::list_append(call.heap, list, value_of_flat_mark(call.heap, *vm::as<Leaders>(call.args[1]), call.args[0], type));
  return done(call, list.get());
}

template <TypeKind kind>
std::int64_t fast_drop_mark(vm::Stepper&, Slot& result, Slot leaders, Slot group, Slot rest) noexcept {
  const Slot mark = *std::bit_cast<const Slot*>(rest);
  const vm::Held x = kind == TypeKind::any ? vm::held(mark) : vm::Held{types::basic(kind), mark};
  const Leaders& best = *vm::as<Leaders>(leaders);
  if (!is_below_bar(best, group, x) && !offer_flat_mark(best, group, types::basic(kind), mark)) return 0;
  result = 1;
  return 1;
}

vm::FastPath fast_path_of_offer(std::span<const types::Type* const> types) {
  if (vm::is_boxed(types[2])) return fast_drop_mark<TypeKind::any>;
  if (types[2]->kind == TypeKind::float_) return fast_drop_mark<TypeKind::float_>;
  return types[2]->kind == TypeKind::int_ ? fast_drop_mark<TypeKind::int_> : nullptr;
}

// args: the leaders, a group, and the word of a cell. A typed loop asks this before it makes the mark and its item.
template <MarkKind kind>
bool is_behind(Slot of_leaders, Slot group, Slot word) {
  const Leaders& leaders = *vm::as<Leaders>(of_leaders);
  if (leaders.kind != std::to_underlying(kind) || group >= vm::list_count(leaders.bars)) return false;
  if (kind == MarkKind::date && word == code::odd_word) return false;
  const double number =
      kind == MarkKind::date ? static_cast<double>(static_cast<std::int64_t>(word)) : vm::float_of(word);
  const double merit = static_cast<Wanted>(leaders.wanted) == Wanted::smallest ? -number : number;
  return merit <= vm::float_of(~vm::list_at(leaders.bars, group));
}
template <MarkKind kind>
std::int64_t fast_is_behind(vm::Stepper&, Slot& result, Slot leaders, Slot group, Slot word) noexcept {
  result = is_behind<kind>(leaders, group, word);
  return 1;
}
template <MarkKind kind>
constexpr vm::NativeEntry is_behind_entry(const char* name) {
  const auto native = [](vm::NativeCall& call) {
    return done(call, is_behind<kind>(call.args[0], call.args[1], call.args[2]));
  };
  return {name, native, 0, 0, vm::for_all_types<fast_is_behind<kind>>};
}

// args: a mark, Wanted.
vm::NativeStatus mark_kind(vm::NativeCall& call) {
  const MarkKind kind = kind_of_mark(call.types[0], call.args[0], static_cast<Wanted>(call.args[1]));
  return done(call, static_cast<Slot>(std::int64_t{std::to_underlying(kind)}));
}

constexpr vm::NativeEntry leader_entries[] = {{"groups.lead", offer_leader, 0, 1, fast_path_of_offer},
                                              is_behind_entry<MarkKind::number>("groups.isNumberBehind"),
                                              is_behind_entry<MarkKind::date>("groups.isDateBehind"),
                                              {"groups.mergeFlat", merge_flat_marks, 0, 1},
                                              {"groups.leadingItems", leaders_of_group<0>},
                                              {"groups.leadingMarks", leaders_of_group<1>},
                                              {"groups.markKind", mark_kind}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable leader_natives;
const NativeTable leader_natives = dataflow::leader_entries;
}  // namespace m31::vm
