// sort, sort.keys, uniq, top: what puts items in order.
#include <algorithm>
#include <cmath>
#include <set>

#include "kernel/base/cancel.h"
#include "kernel/dataflow/keyed/order_check.h"
#include "kernel/dataflow/sorting/radix_order.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/held.h"
#include "kernel/vm/held_errors.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/raise.h"
#include "kernel/vm/work.h"
#include "kernel/words/slot_order.h"

namespace m31::words {
namespace {

constexpr std::size_t kept_max = 1024;  // top: more than so many are found by sorting everything

// The items of `list` at `order`, the first `count` of them, as a new list. Its items stand in two lists now.
Slot picked(NativeCall& call, const std::vector<std::uint32_t>& order, std::size_t count) {
  if (count == 0 && call.types[0]->args[0]->kind == types::TypeKind::any) return vm::empty_table_like(call.heap, first_argument(call));
  const bool references = call.types[0]->args[0]->is_ref;
  vm::Root list(call.heap, first_argument(call));
  const Slot made = vm::make_list(call.heap, references, count);
  const Slot* const from = items_of(list.get());
  Slot* const to = items_of(made);
  for (std::size_t i = 0; i < count; ++i) {
    cancellable_work(sizeof(Slot));
    to[i] = from[order[i]];
  }
  // If all items are picked, they are marked in their original order, which causes fewer cache misses.
  if (references) std::for_each_n(count == vm::list_count(list.get()) ? from : to, count, vm::share);
  vm::as<vm::List>(made)->count = count;
  return made;
}

// ------------------------------------------------------------------------------------------------ sort
// What a word's argument number `arg` says, if it has so many.
bool is_missing_first(const NativeCall& call, std::uint32_t arg) { return call.arg_count > arg && call.args[arg]; }

std::span<Slot> slots_of(Slot list) { return {items_of(list), vm::list_count(list)}; }

// These two return false after raising an error.
bool can_sort(NativeCall& call, std::uint32_t keys) {
  return resumed(call) || dataflow::OrderCheck::accepts(call.fibril, call.types[keys]->args[0], slots_of(call.args[keys]));
}

// A sort puts other text after numerals, but neither of them is the larger one.
bool can_rank(NativeCall& call, const types::Type* type, std::span<const Slot> keys) {
  const auto find = [&](bool (*test)(Slot)) {
    for (const Slot key : keys) {
      cancellable_work(sizeof(vm::Box));
      if (test(key)) return key;
    }
    return Slot{0};
  };
  const Slot numeral = type->kind == types::TypeKind::any ? find(vm::is_numeral) : 0,
             text = numeral ? find(vm::is_non_numeric_text) : 0;
  return !text || vm::raise_error(call.fibril, ErrorKind::type_error, vm::why_not_comparable(numeral, text));
}

// args: the keys of `topBy`.
NativeStatus check_ranks(NativeCall& call) {
  return can_rank(call, call.types[0]->args[0], slots_of(call.args[0])) ? done(call, 0) : NativeStatus::raised;
}

// Returns the order for the list in argument `keys`. A call that is resumed has it in its job.
dataflow::CellOrder order_of_list(NativeCall& call, std::uint32_t keys, dataflow::CellOrder::Of what, bool is_mirrored) {
  if (resumed(call)) return native_object<CellJob>(state_slot(call, 1))->cells;
  return {call.types[keys]->args[0], what, is_mirrored, slots_of(call.args[keys])};
}

// Sorts the first argument by the list in argument `keys`.
NativeStatus sort_by_list(NativeCall& call, std::uint32_t keys, const dataflow::CellOrder& cells) {
  const std::size_t count = vm::list_count(first_argument(call));
  if (!resumed(call) && cells.follows_key_order())
    if (const auto order = dataflow::radix_order(cells.type(), slots_of(call.args[keys]), cells.key_order())) return done(call, picked(call, *order, count));
  OrderJob& job = job_of<OrderJob>(call, [&] { return new OrderJob(count, cells); });
  const bool sorted = with_less(cells.type(), cells, [&](auto less) {
    const Slot* const items = items_of(keys == 0 ? first_argument(call) : call.args[keys]);
    return job.run(call, [&](std::uint32_t a, std::uint32_t b) { return less(items[a], items[b]); });
  });
  return sorted ? done(call, picked(call, job.order(), count)) : NativeStatus::again;
}

// args: the list, whether what stands for a missing number comes first.
NativeStatus sort_items(NativeCall& call, dataflow::CellOrder::Of what) {
  if (!resumed(call) && vm::list_count(call.args[0]) == 0) return done(call, picked(call, {}, 0));
  if (what != dataflow::CellOrder::Of::plain_values && !can_sort(call, 0)) return NativeStatus::raised;
  const dataflow::CellOrder cells = order_of_list(call, 0, what, is_missing_first(call, 1));
  if (resumed(call) || vm::list_count(call.args[0]) > quantum_items) return sort_by_list(call, 0, cells);
  const Slot list = vm::own(call.heap, call.args[0]);
  with_less(cells.type(), cells, [&](auto less) { std::stable_sort(items_of(list), items_of(list) + vm::list_count(list), less); });
  spent(call, 16 * vm::list_count(list));
  return done(call, list);
}
NativeStatus sort_list(NativeCall& call) { return sort_items(call, dataflow::CellOrder::Of::items); }
NativeStatus sort_plainly(NativeCall& call) { return sort_items(call, dataflow::CellOrder::Of::plain_values); }

// args: the list, a key for each of its items, whether what stands for a missing number comes first.
NativeStatus sort_keys(NativeCall& call) {
  if (vm::list_count(call.args[1]) != vm::list_count(first_argument(call)))
    return call.raise(ErrorKind::value_error, "the number of keys must equal the number of items");
  if (!can_sort(call, 1)) return NativeStatus::raised;
  return sort_by_list(call, 1, order_of_list(call, 1, dataflow::CellOrder::Of::keys, is_missing_first(call, 2)));
}

// Moves the number with this rank to its place, and partitions the others around it. The loop has no branch on their values.
void select_rank(std::span<Slot> numbers, std::size_t rank) {
  const auto less = [](Slot a, Slot b) { return vm::float_of(a) < vm::float_of(b); };
  const auto move_to_front = [](std::span<Slot> all, auto is_wanted) {
    std::size_t count = 0;
    for (std::size_t first = 0; first < all.size(); first += quantum_items, cancellable_work(quantum_bytes))
      for (Slot& each : all.subspan(first, std::min(quantum_items, all.size() - first))) {
        const Slot moved = std::exchange(each, all[count]);
        all[count] = moved;
        count += is_wanted(moved);
      }
    return count;
  };
  for (unsigned rounds_left = 64; numbers.size() > 8 && rounds_left > 0; --rounds_left) {
    const auto [low, high] = std::minmax(numbers[numbers.size() / 4], numbers[numbers.size() / 4 * 3], less);
    const Slot pivot = std::clamp(numbers[numbers.size() / 2], low, high, less);
    std::size_t cut = move_to_front(numbers, [&](Slot each) { return less(each, pivot); });
    if (cut == 0 && rank < (cut = move_to_front(numbers, [&](Slot each) { return each == pivot; }))) return;
    numbers = rank < cut ? numbers.first(cut) : numbers.subspan(cut);
    rank -= rank < cut ? 0 : cut;
  }
  std::ranges::nth_element(numbers, numbers.begin() + static_cast<std::ptrdiff_t>(rank), less);
}

// args: Floats, and fractions. Returns a list that is in order at those quantiles. It is empty if sorting is quicker, or if NaN or -0.0 need its rules.
NativeStatus select_quantiles(NativeCall& call) {
  constexpr std::size_t fractions_max = 8;
  const std::size_t count = vm::list_count(call.args[0]);
  const auto is_special = [](Slot number) { return std::isnan(vm::float_of(number)) || number == vm::slot_of_float(-0.0); };
  vm::note_work(count * sizeof(Slot));
  if (count == 0 || vm::list_count(call.args[1]) > fractions_max || std::ranges::any_of(slots_of(call.args[0]), is_special))
    return done(call, vm::make_list(call.heap, false, 0));
  std::set<std::size_t> ranks;
  for (const Slot fraction : slots_of(call.args[1]))
    if (const double at = vm::float_of(fraction) * static_cast<double>(count - 1); at >= 0 && at < static_cast<double>(count))
      ranks.insert({static_cast<std::size_t>(at), std::min(static_cast<std::size_t>(at) + 1, count - 1)});
  const Slot list = vm::own(call.heap, call.args[0]);
  for (std::size_t settled = 0; const std::size_t rank : ranks) {
    select_rank(slots_of(list).subspan(settled), rank - settled);
    settled = rank + 1;
  }
  return done(call, list);
}

// ------------------------------------------------------------------------------------------------- top
// The best `limit` of numbered items, kept in a heap while walking over all.
class BestJob final : public CellJob {
 public:
  BestJob(std::size_t limit, dataflow::CellOrder order) : CellJob(order), limit_(limit) {}

  // Offers numbers up to `count`; true when all were offered and the kept ones are in order.
  template <class Less>
  bool run(NativeCall& call, std::size_t count, Less less) {
    for (std::size_t offered = 0; next_ < count; ++next_) {
      if (++offered > quantum_items && (offered = 0, spent(call, 4 * quantum_items))) return false;
      offer(static_cast<std::uint32_t>(next_), less);
    }
    std::sort_heap(kept_.begin(), kept_.end(), less);
    return true;
  }
  const std::vector<std::uint32_t>& order() const { return kept_; }

 private:
  template <class Less>
  void offer(std::uint32_t number, Less less) {
    if (kept_.size() < limit_) {
      kept_.push_back(number);
      std::push_heap(kept_.begin(), kept_.end(), less);
    } else if (limit_ > 0 && less(number, kept_.front())) {
      std::pop_heap(kept_.begin(), kept_.end(), less);
      kept_.back() = number;
      std::push_heap(kept_.begin(), kept_.end(), less);
    }
  }
  std::size_t limit_;
  std::size_t next_ = 0;
  std::vector<std::uint32_t> kept_;
};

// Numbers below `count` in the order of `less`, the first `limit` of them, by the cheaper way: null when fuel is used up.
template <class Less>
const std::vector<std::uint32_t>* first_by(NativeCall& call, std::size_t count, std::size_t limit, dataflow::CellOrder cells, Less less) {
  if (limit <= kept_max) {
    BestJob& job = job_of<BestJob>(call, [&] { return new BestJob(limit, cells); });
    return job.run(call, count, less) ? &job.order() : nullptr;
  }
  OrderJob& job = job_of<OrderJob>(call, [&] { return new OrderJob(count, cells); });
  return job.run(call, less) ? &job.order() : nullptr;
}

std::size_t limit_of(Slot n) {
  const auto wanted = static_cast<std::int64_t>(n);
  return wanted < 0 ? 0 : static_cast<std::size_t>(wanted);
}

// args: the list, n. The largest items, equal ones as they stood. The number is compared last, so that the order is total.
NativeStatus top_list(NativeCall& call) {
  const std::size_t limit = limit_of(call.args[1]);
  const std::size_t count = vm::list_count(first_argument(call));
  const types::Type* const type = call.types[0]->args[0];
  if (!can_sort(call, 0) || (!resumed(call) && !can_rank(call, type, slots_of(call.args[0]))))
    return NativeStatus::raised;
  // Between two calls the first argument may have moved: what the comparison reads is fetched by it each time.
  const dataflow::CellOrder cells = order_of_list(call, 0, dataflow::CellOrder::Of::items, true);
  const auto* const order = with_less(type, cells, [&](auto less) {
    return first_by(call, count, limit, cells, [&, less](std::uint32_t a, std::uint32_t b) {
      const Slot* const items = items_of(first_argument(call));
      if (less(items[b], items[a])) return true;
      return !less(items[a], items[b]) && a < b;
    });
  });
  if (!order) return NativeStatus::again;
  return done(call, picked(call, *order, std::min(order->size(), limit)));
}

std::vector<Slot> values_of_map(Slot map) {
  std::vector<Slot> values;
  for (const vm::MapEntry& entry : vm::entries_of(map))
    if (entry.hash) values.push_back(entry.value);
  return values;
}

// args: the map, n. Pairs of key and value, the largest values first, then by key.
NativeStatus top_map(NativeCall& call) {
  const types::Type* const key_type = call.types[0]->args[0];
  const types::Type* const value_type = call.types[0]->args[1];
  const std::size_t limit = limit_of(call.args[1]);
  const std::size_t count = vm::entries_of(first_argument(call)).size();
  const auto values =
      !resumed(call) && value_type->kind == types::TypeKind::any ? values_of_map(call.args[0]) : std::vector<Slot>();
  if (!dataflow::OrderCheck::accepts(call.fibril, value_type, values) || !can_rank(call, value_type, values))
    return NativeStatus::raised;
  const dataflow::CellOrder cells = resumed(call) ? native_object<CellJob>(state_slot(call, 1))->cells
                                        : dataflow::CellOrder(value_type, dataflow::CellOrder::Of::items, true, values);
  const bool has_text_keys = vm::key_kind(key_type) == vm::KeyKind::text;
  const auto* const order = with_less(value_type, cells, [&](auto value_less) {
    return first_by(call, count, limit, cells, [&, value_less](std::uint32_t a, std::uint32_t b) {
      const auto entries = vm::entries_of(first_argument(call));
      const vm::MapEntry &x = entries[a], &y = entries[b];
      if (x.hash == 0 || y.hash == 0) return x.hash != 0 && y.hash == 0;  // removed entries come last
      if (value_less(y.value, x.value)) return true;
      return !value_less(x.value, y.value) && (has_text_keys ? vm::text_of(x.key) < vm::text_of(y.key) : vm::compare(key_type, x.key, y.key) < 0);
    });
  });
  if (!order) return NativeStatus::again;
  const std::size_t pairs = std::min({order->size(), limit, static_cast<std::size_t>(vm::as<vm::Map>(first_argument(call))->live)});
  const std::uint32_t references = (key_type->is_ref ? 1u : 0u) | (value_type->is_ref ? 2u : 0u);
  vm::Root list(call.heap, vm::make_list(call.heap, true, pairs));
  for (std::size_t i = 0; i < pairs; ++i) {
    const Slot pair = vm::make_fixed(call.heap, 2, references);
    const vm::MapEntry& entry = vm::entries_of(first_argument(call))[(*order)[i]];
    vm::as<vm::Fixed>(pair)->slots[0] = entry.key;
    vm::as<vm::Fixed>(pair)->slots[1] = entry.value;
    if (key_type->is_ref) vm::share(entry.key);
    if (value_type->is_ref) vm::share(entry.value);
    vm::list_append(call.heap, list, pair);
  }
  return done(call, list.get());
}

// ------------------------------------------------------------------------------------------------ uniq
enum UniqSlots : std::uint32_t { argument, seen_items, result, position, slot_count };

NativeStatus uniq_list(NativeCall& call) {
  const types::Type* const type = call.types[0]->args[0];
  if (!resumed(call)) {
    if (vm::list_count(call.args[0]) == 0) return done(call, picked(call, {}, 0));
    suspend_with(call, slot_count, 3);
    const Slot seen = vm::make_map(call.heap, type->is_ref, false, 0);
    state_slot(call, seen_items) = seen;
    const Slot list = vm::make_list(call.heap, type->is_ref, 0);
    state_slot(call, result) = list;
  }
  vm::Root input(call.heap, state_slot(call, argument));
  vm::Root seen(call.heap, state_slot(call, seen_items));
  vm::Root list(call.heap, state_slot(call, result));
  const std::size_t count = vm::list_count(input.get());
  std::size_t i = state_slot(call, position);
  for (std::size_t tried = 0; i < count; ++i) {
    if (++tried > quantum_items) {
      tried = 0;
      state_slot(call, position) = i;
      if (spent(call, 16 * quantum_items)) return NativeStatus::again;
    }
    const Slot item = vm::list_at(input.get(), i);
    if (vm::map_find(seen.get(), type, item)) continue;
    if (type->is_ref) vm::share(item);
    vm::list_append(call.heap, list, item);
    vm::map_set(call.heap, seen, type, vm::list_at(list.get(), vm::list_count(list.get()) - 1), 0);
  }
  return done(call, list.get());
}

constexpr vm::NativeEntry order_entries[] = {
    {"sort.list", sort_list, 1},
    {"sort.keys", sort_keys},
    {"top.list", top_list},
    {"top.map", top_map},
    {"uniq.list", uniq_list},
    {"sort.plain", sort_plainly, 1},
    {"sort.quantiles", select_quantiles, 1},
    {"top.check", check_ranks},
};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable order_natives;
const NativeTable order_natives = words::order_entries;
}  // namespace m31::vm
