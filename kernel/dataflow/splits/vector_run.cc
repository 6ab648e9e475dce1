#include "kernel/dataflow/splits/vector_run.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <utility>

#include "kernel/base/ensure.h"
#include "kernel/base/wide_vectors.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/step.h"

namespace m31::dataflow {
namespace {

using code::VectorStep;
using core::Prim;
using vm::Slot;
using Bits = VectorRun::Bits;

constexpr std::size_t vector_pause_max = 32, first_run_rows_max = 64;
// SSE2 cannot shift each lane by its own distance.
constexpr auto single_bits = [] {
  std::array<std::uint64_t, 64> bits{};
  for (std::size_t i = 0; i < bits.size(); ++i) bits[i] = std::uint64_t{1} << i;
  return bits;
}();

// The two inputs of a step, and where its results go.
struct Operands {
  const Slot *a, *b;
  std::size_t count;
  Slot* words;
  Bits& bits;

  [[gnu::always_inline]] void set_bits(auto test) const {
    for (std::size_t first = 0; first < count; first += 64) {
      std::uint64_t all = 0;
      for (std::size_t i = 0, size = std::min<std::size_t>(count - first, 64); i < size; ++i)
        all |= -std::uint64_t{test(first + i)} & single_bits[i];
      bits[first / 64] = all;
    }
  }
  template <class Number>
  void compare(auto test) const {
    set_bits(
        [test, x = a, y = b](std::size_t i) { return test(std::bit_cast<Number>(x[i]), std::bit_cast<Number>(y[i])); });
  }
  template <class Number>
  void compute(auto operation) const {
    Slot* __restrict const to = words;
    for (std::size_t i = 0, size = count; i < size; ++i)
      to[i] = std::bit_cast<Slot>(operation(std::bit_cast<Number>(a[i]), std::bit_cast<Number>(b[i])));
  }
  // fails(x, y, &result) may set any result if it returns true.
  void compute_checked(auto fails) const {
    set_bits([fails, x = a, y = b, to = reinterpret_cast<std::int64_t*>(words)](std::size_t i) {
      return fails(std::bit_cast<std::int64_t>(x[i]), std::bit_cast<std::int64_t>(y[i]), to + i);
    });
  }
};

template <class Number>
void compare_words(const Operands& operands, Prim prim, Prim first) {
  static_assert(std::to_underlying(Prim::int_ge) - std::to_underlying(Prim::int_eq) == 5 &&
                std::to_underlying(Prim::float_ge) - std::to_underlying(Prim::float_eq) == 5);
  switch (std::to_underlying(prim) - std::to_underlying(first)) {
    case 0:
      return operands.compare<Number>(std::equal_to());
    case 1:
      return operands.compare<Number>(std::not_equal_to());
    case 2:
      return operands.compare<Number>(std::less());
    case 3:
      return operands.compare<Number>(std::less_equal());
    case 4:
      return operands.compare<Number>(std::greater());
    default:
      return operands.compare<Number>(std::greater_equal());
  }
}

// A divisor that is not positive is left to the loop.
template <bool wants_rest>
bool fails_to_divide(std::int64_t x, std::int64_t y, std::int64_t* to) {
  if (y <= 0) return true;
  const std::int64_t rest = x % y;
  *to = wants_rest ? rest + (rest < 0 ? y : 0) : x / y - (rest < 0 ? 1 : 0);
  return false;
}

void compute_words(const Operands& operands, Prim prim) {
  switch (prim) {
    case Prim::int_add:
      operands.compare<Slot>([](Slot x, Slot y) { return ((x ^ (x + y)) & (y ^ (x + y))) >> 63 != 0; });
      [[fallthrough]];
    case Prim::wrap_add:
      return operands.compute<Slot>(std::plus());
    case Prim::int_sub:
      operands.compare<Slot>([](Slot x, Slot y) { return ((x ^ y) & (x ^ (x - y))) >> 63 != 0; });
      return operands.compute<Slot>(std::minus());
    case Prim::int_mul:
      return operands.compute_checked([](auto x, auto y, auto* to) { return __builtin_mul_overflow(x, y, to); });
    case Prim::int_neg:
      return operands.compute_checked([](auto x, auto, auto* to) { return __builtin_sub_overflow(0, x, to); });
    case Prim::int_floordiv:
      return operands.compute_checked([](auto x, auto y, auto* to) { return fails_to_divide<false>(x, y, to); });
    case Prim::int_mod:
      return operands.compute_checked([](auto x, auto y, auto* to) { return fails_to_divide<true>(x, y, to); });
    case Prim::wrap_mul:
      return operands.compute<Slot>(std::multiplies());
    case Prim::float_add:
      return operands.compute<double>(std::plus());
    case Prim::float_sub:
      return operands.compute<double>(std::minus());
    case Prim::float_mul:
      return operands.compute<double>(std::multiplies());
    case Prim::float_div:
      operands.compare<double>([](double, double y) { return y == 0; });
      return operands.compute<double>(std::divides());
    case Prim::float_neg:
      return operands.compute<double>([](double x, double) { return -x; });
    default:
      ENSURE(prim == Prim::int_to_float, std::to_underlying(prim));
      return operands.compute<std::int64_t>([](std::int64_t x, std::int64_t) { return static_cast<double>(x); });
  }
}

vm::FastPath fast_path_of(const core::Expr& native) {
  std::array<const types::Type*, 3> types{};
  std::ranges::transform(native.kids, types.begin(), &core::Expr::type);
  return vm::find_native_entry(native.text)->fast_path(std::span(types).first(native.kids.size()));
}

Bits first_bits(std::size_t count) {
  Bits bits{};
  std::fill_n(bits.begin(), count / 64, UINT64_MAX);
  if (count % 64 != 0) bits[count / 64] = (std::uint64_t{1} << count % 64) - 1;
  return bits;
}

Bits combined(Bits a, const Bits& b, auto operation) {
  std::ranges::transform(a, b, a.begin(), operation);
  return a;
}
Bits without(const Bits& a, const Bits& b) {
  return combined(a, b, [](std::uint64_t x, std::uint64_t y) { return x & ~y; });
}

[[gnu::always_inline]] inline void for_each_bit(const Bits& bits, auto visit) {
  for (std::size_t word = 0; word < bits.size(); ++word)
    for (std::uint64_t rest = bits[word]; rest != 0; rest &= rest - 1) visit(64 * word + std::countr_zero(rest));
}

}  // namespace

// No bit is set beyond the rows of the part.
void VectorRun::run_step(const VectorStep& step, Result& result, vm::Fibril& fibril, const Slot* arguments) {
  using enum VectorStep::Kind;
  const auto input = [&](std::size_t number) -> const Result& { return results_[step.inputs[number]]; };
  const std::span<Slot> room(result.room.data(), row_count_);
  const Operands operands{input(0).words, input(1).words, row_count_, room.data(), result.bits};
  const auto list = [&] {
    return std::span(vm::items_of(arguments[step.value]), vm::list_count(arguments[step.value]));
  };
  result.words = room.data();
  result.bits = {};
  switch (step.kind) {
    case constant:
    case argument:
      std::ranges::fill(room, step.kind == constant ? step.value : arguments[step.value]);
      return;
    case column:
      if (list().size() < first_row_ + row_count_) return void(std::ranges::fill(room, 0));  // No row reads it.
      result.words = list().data() + first_row_;
      return;
    case gather:
      return operands.compute<Slot>([items = list()](Slot at, Slot) { return at < items.size() ? items[at] : 0; });
    case row_number:
      return void(std::ranges::iota(room, first_row_));
    case choose:
      if (input(0).bits == first_bits(row_count_)) return void(result.words = input(1).words);
      std::copy_n(input(2).words, row_count_, room.begin());
      return for_each_bit(input(0).bits, [=, chosen = input(1).words](std::size_t i) { room[i] = chosen[i]; });
    case arithmetic:
      return compute_words(operands, step.prim);
    case call: {
      vm::Stepper stepper{&fibril};
      const vm::FastPath path = fast_path_of(*step.native);
      const Slot *const x = input(1).words, *const y = input(2).words, *const z = input(3).words;
      return for_each_bit(input(0).bits, [&](std::size_t i) {
        if (path(stepper, room[i], x[i], y[i], z[i]) == 0) result.bits[i / 64] |= std::uint64_t{1} << i % 64;
      });
    }
    case bit:
    case flag:
      return void(result.bits = first_bits((step.kind == bit ? step.value : arguments[step.value]) ? row_count_ : 0));
    case compare:
      return step.prim < Prim::float_eq ? compare_words<std::int64_t>(operands, step.prim, Prim::int_eq)
                                        : compare_words<double>(operands, step.prim, Prim::float_eq);
    case is_small:
      return operands.compare<Slot>([limit = step.value](Slot x, Slot) { return x + limit <= 2 * limit; });
    case both:
      return void(result.bits = combined(input(0).bits, input(1).bits, std::bit_and()));
    case either:
      return void(result.bits = combined(input(0).bits, input(1).bits, std::bit_or()));
    case first_only:
      return void(result.bits = without(input(0).bits, input(1).bits));
    case earliest:
      for (std::size_t i = 0; i < result.bits.size(); ++i)
        if (const std::uint64_t bits = input(0).bits[i]) return void(result.bits[i] = bits & -bits);
  }
}

void VectorRun::leave_rows(const Bits& rows) {
  Slot* next = outputs_.back().begin() + counts_.back();
  for_each_bit(rows, [&](std::size_t i) { *next++ = first_row_ + i; });
  counts_.back() = next - outputs_.back().begin();
}

void VectorRun::write_outputs(const code::VectorPlan& plan) {
  Bits left = results_[plan.left_rows].bits;
  // The loop runs after the outputs have been applied, so it also gets the ordered rows that follow one of its own.
  const bool keeps_order = counts_.back() > 0 || left != Bits{};
  for (const code::VectorOutput& output : plan.outputs)
    if (keeps_order && output.is_ordered) left = combined(left, results_[output.rows].bits, std::bit_or());
  leave_rows(left);
  for (std::size_t i = 0; i < plan.outputs.size(); ++i) {
    const Bits rows = without(results_[plan.outputs[i].rows].bits, left);
    const Slot* const words = results_[plan.outputs[i].words].words;
    Slot *const start = outputs_[i].begin(), *next = start + counts_[i];
    if (rows == first_bits(row_count_))
      next = plan.outputs[i].has_words ? std::copy_n(words, row_count_, next) : next + row_count_;
    else if (plan.outputs[i].has_words)
      for_each_bit(rows, [&](std::size_t row) { *next++ = words[row]; });
    else
      for (const std::uint64_t some : rows) next += std::popcount(some);
    counts_[i] = next - start;
  }
}

void VectorRun::run(const code::VectorPlan& plan, std::size_t rows, vm::NativeCall& call, std::size_t first_argument) {
  if (results_.size() < plan.steps.size()) results_.extend(plan.steps.size() - results_.size());
  counts_.assign(plan.outputs.size() + 1, 0);
  outputs_.resize(counts_.size());
  for (GrowingArray<Slot>& output : outputs_)
    if (output.size() < rows) output.extend(rows - output.size());
  const std::size_t start = std::exchange(next_row_, 0);
  if (is_first_run_ && rows > 1) next_row_ = std::min(rows / 2, first_run_rows_max);
  if (std::exchange(is_first_run_, false) || paused_blocks_ > 0) {
    paused_blocks_ -= paused_blocks_ > 0 ? 1 : 0;
    counts_.back() = has_more_rows() ? next_row_ : rows;
    return std::iota(outputs_.back().begin(), outputs_.back().begin() + counts_.back(), 0);
  }
  // The first step stands for the inputs that others do not have.
  results_[0].words = results_[0].room.data();
  results_[0].room = {};
  for (first_row_ = start; first_row_ < rows; first_row_ += part_rows) {
    row_count_ = std::min(part_rows, rows - first_row_);
    with_wide_vectors([&] {
      for (std::size_t i = 0; i < plan.steps.size(); ++i)
        if (first_row_ == start || plan.steps[i].kind > VectorStep::Kind::argument)
          run_step(plan.steps[i], results_[i], call.fibril, call.args + first_argument);
      write_outputs(plan);
    });
  }
  call.fuel -= static_cast<std::int64_t>(rows * plan.steps.size() / 64);
  // The steps are tried less and less often while they leave most rows.
  const bool has_paid = 4 * counts_.back() < 3 * (rows - start);
  paused_blocks_ = has_paid ? 0 : pause_;
  pause_ = has_paid ? 0 : std::min(2 * pause_ + 1, vector_pause_max);
}

}  // namespace m31::dataflow
