#include "kernel/dataflow/sums/running_sum.h"

#include <algorithm>
#include <limits>

namespace m31::dataflow {
namespace {

using types::TypeKind;
using vm::Slot;

constexpr std::uint32_t sum_field_count = 8, sum_references = 0b1100'0000;
static_assert(sizeof(RunningSum) == sizeof(vm::Object) + sum_field_count * sizeof(Slot));

std::uint64_t magnitude_of(std::int64_t x) {
  return x < 0 ? -static_cast<std::uint64_t>(x) : static_cast<std::uint64_t>(x);
}

// The code keeps it in an Any, where a forged state may have put something else.
bool is_wide_part(Slot wide) {
  const vm::Held words = vm::held(wide);
  return words.type->kind == TypeKind::list && !words.type->args[0]->is_ref &&
         vm::list_count(words.value) == data::WideSum::word_count;
}

data::WideSum wide_sum_of(Slot wide) {
  return data::WideSum(data::WideSum::Words(vm::items_of(vm::as<vm::Box>(wide)->value), data::WideSum::word_count));
}

// Returns a wide part that may be changed.
Slot owned_wide(vm::Heap& heap, Slot wide) {
  if (!is_wide_part(wide)) wide = 0;
  if (wide && !vm::object(wide)->shared() && !vm::object(vm::as<vm::Box>(wide)->value)->shared()) return wide;
  const vm::Root before(heap, wide);
  const Slot words = vm::make_list(heap, false, data::WideSum::word_count);
  vm::as<vm::List>(words)->count = data::WideSum::word_count;
  if (before.get())
    std::copy_n(vm::items_of(before.as<vm::Box>()->value), data::WideSum::word_count, vm::items_of(words));
  return vm::make_box(heap, types::list_of(types::basic(TypeKind::int_))->id, words, true);
}

}  // namespace

Slot add_to_wide(vm::Heap& heap, Slot wide, double x) {
  wide = owned_wide(heap, wide);
  wide_sum_of(wide).add(x);
  return wide;
}

double rounded_sum(data::FloatPair pair, Slot wide) {
  return is_wide_part(wide) ? wide_sum_of(wide).rounded_with(pair) : pair.high + pair.low;
}

Slot RunningSum::make(vm::Heap& heap) { return vm::make_fixed(heap, sum_field_count, sum_references); }

bool RunningSum::add_whole(std::int64_t x) {
  std::int64_t total = 0;
  if (__builtin_add_overflow(whole, x, &total)) return false;
  whole = total;
  reach = std::max(reach, magnitude_of(total));
  return true;
}

void RunningSum::add_float(vm::Heap& heap, Slot sum, double x) {
  if (vm::as<RunningSum>(sum)->pair.try_add(x)) [[likely]]
    return;
  const vm::Root kept(heap, sum);
  const Slot wide = add_to_wide(heap, kept.as<RunningSum>()->wide, x);
  kept.as<RunningSum>()->wide = wide;
}

RunningSum::Added RunningSum::add(vm::Heap& heap, Slot sum, vm::Held x) {
  RunningSum& self = *vm::as<RunningSum>(sum);
  const auto integer = static_cast<std::int64_t>(x.value);
  const bool is_float = x.type->kind == TypeKind::float_;
  if (x.type->kind == TypeKind::duration && (self.kind == Kind::nothing || self.kind == Kind::durations)) {
    self.kind = Kind::durations;
    ++self.count;
    return self.add_whole(integer) ? Added::yes : Added::overflow;
  }
  if ((!is_float && x.type->kind != TypeKind::int_) || self.kind > Kind::floats) return Added::misfit;
  ++self.count;
  Added added = Added::yes;
  if (is_float) {
    self.add_places(vm::float_of(x.value));
    self.kind = Kind::floats;
  } else if (self.kind <= Kind::ints) {
    if (!self.add_whole(integer)) added = Added::overflow;
    self.kind = added == Added::yes ? Kind::ints : Kind::overflowed_ints;
  }
  add_float(heap, sum, is_float ? vm::float_of(x.value) : static_cast<double>(integer));
  return added;
}

bool RunningSum::can_merge(const RunningSum& part) const {
  if (part.other || part.kind == Kind::overflowed_ints) return false;
  if (part.kind == Kind::nothing) return true;
  if (kind == Kind::other || (kind != Kind::nothing && (kind == Kind::durations) != (part.kind == Kind::durations)))
    return false;
  // A mapper adds the small Ints of a block before the others, so its sums on the way may be off by this margin.
  constexpr std::uint64_t margin = std::uint64_t{1} << 56, largest = std::numeric_limits<std::int64_t>::max() - margin;
  return kind == Kind::floats || (part.reach <= largest && magnitude_of(whole) <= largest - part.reach);
}

void RunningSum::add_plain(vm::Heap& heap, Slot sum, const RunningSum& part) {
  const vm::Root all(heap, sum);
  RunningSum& self = *all.as<RunningSum>();
  if (self.kind != Kind::floats) self.add_whole(part.whole);
  self.count += part.count;
  data::DecimalPlaces most = self.places();
  most.add(part.places());
  self.kind = std::max(self.kind, part.kind);
  self.places_code = self.kind == Kind::floats ? most.code() : 0;
  add_float(heap, all.get(), part.pair.high);
  add_float(heap, all.get(), part.pair.low);
}

void RunningSum::merge(vm::Heap& heap, Slot sum, Slot part) {
  const vm::Root all(heap, sum), more(heap, part);
  const RunningSum added = *more.as<RunningSum>();
  add_plain(heap, sum, added);
  if (!is_wide_part(more.as<RunningSum>()->wide)) return;
  const Slot wide = owned_wide(heap, all.as<RunningSum>()->wide);
  all.as<RunningSum>()->wide = wide;
  wide_sum_of(wide).add(wide_sum_of(more.as<RunningSum>()->wide));
}

vm::Held RunningSum::value(bool is_of_cells) const {
  if (kind == Kind::floats) {
    const double binary = rounded_sum(pair, wide);
    return {types::basic(TypeKind::float_), vm::slot_of_float(is_of_cells ? places().rounded(binary) : binary)};
  }
  return {types::basic(kind == Kind::durations ? TypeKind::duration : TypeKind::int_), static_cast<Slot>(whole)};
}

}  // namespace m31::dataflow
