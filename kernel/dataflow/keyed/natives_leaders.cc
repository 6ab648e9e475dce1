// The best few items of each group (rows._Leaders in share/m31/group_summaries.m31).
#include <bit>
#include <cmath>
#include <limits>

#include "kernel/data/moment.h"
#include "kernel/dataflow/keyed/order_check.h"
#include "kernel/dataflow/keyed/word_lists.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/fast_paths.h"
#include "kernel/vm/held.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/value_ops.h"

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
  std::int64_t kind;
  std::uint64_t limit, wanted;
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

// args: the leaders (var), a group, a mark, its item. Returns false and changes nothing unless the mark is of the same
// kind as those before it.
vm::NativeStatus offer_leader(vm::NativeCall& call) {
  const Leaders& leaders = *vm::as<Leaders>(call.args[0]);
  const std::size_t group = call.args[1], limit = leaders.limit;
  const auto wanted = static_cast<Wanted>(leaders.wanted);
  if (is_below_bar(leaders, group, vm::held(call.types[2], call.args[2]))) return done(call, 1);
  if (leaders.kind <= 0 || leaders.kind != std::to_underlying(kind_of_mark(call.types[2], call.args[2], wanted)))
    return done(call, 0);
  const Slot marks = group < vm::list_count(leaders.marks) ? vm::list_at(leaders.marks, group) : 0;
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

template <TypeKind kind>
std::int64_t fast_drop_mark(vm::Stepper&, Slot& result, Slot leaders, Slot group, Slot rest) noexcept {
  const Slot mark = *std::bit_cast<const Slot*>(rest);
  const vm::Held x = kind == TypeKind::any ? vm::held(mark) : vm::Held{types::basic(kind), mark};
  if (!is_below_bar(*vm::as<Leaders>(leaders), group, x)) return 0;
  result = 1;
  return 1;
}

vm::FastPath fast_path_of_offer(std::span<const types::Type* const> types) {
  if (vm::is_boxed(types[2])) return fast_drop_mark<TypeKind::any>;
  if (types[2]->kind == TypeKind::float_) return fast_drop_mark<TypeKind::float_>;
  return types[2]->kind == TypeKind::int_ ? fast_drop_mark<TypeKind::int_> : nullptr;
}

// args: the leaders, a group, and the word of a cell. A typed loop asks this before it makes the mark and its item.
template <TypeKind word, MarkKind kind>
std::int64_t fast_is_behind(vm::Stepper&, Slot& result, Slot leaders, Slot group, Slot mark) noexcept {
  result = is_below_bar(*vm::as<Leaders>(leaders), group, {types::basic(word), mark}, kind);
  return 1;
}
template <TypeKind word, MarkKind kind>
constexpr vm::NativeEntry is_behind_entry(const char* name) {
  const auto is_behind = [](vm::NativeCall& call) {
    return done(call,
                is_below_bar(*vm::as<Leaders>(call.args[0]), call.args[1], {types::basic(word), call.args[2]}, kind));
  };
  return {name, is_behind, 0, 0, vm::for_all_types<fast_is_behind<word, kind>>};
}

// args: a mark, Wanted.
vm::NativeStatus mark_kind(vm::NativeCall& call) {
  const MarkKind kind = kind_of_mark(call.types[0], call.args[0], static_cast<Wanted>(call.args[1]));
  return done(call, static_cast<Slot>(std::int64_t{std::to_underlying(kind)}));
}

constexpr vm::NativeEntry leader_entries[] = {
    {"groups.lead", offer_leader, 0, 1, fast_path_of_offer},
    is_behind_entry<TypeKind::float_, MarkKind::number>("groups.isNumberBehind"),
    is_behind_entry<TypeKind::int_, MarkKind::date>("groups.isDateBehind"),
    {"groups.markKind", mark_kind}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable leader_natives;
const NativeTable leader_natives = dataflow::leader_entries;
}  // namespace m31::vm
