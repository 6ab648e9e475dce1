#include "kernel/dataflow/sums/block_terms.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "kernel/base/ensure.h"
#include "kernel/base/wide_vectors.h"
#include "kernel/dataflow/splits/mapper.h"

namespace m31::dataflow {
namespace {

using vm::Slot;

// Consecutive terms of a group go to different partial sums, so that none has to wait for the addition before it.
constexpr std::size_t partial_sums = 4, terms_per_group_min = 8;

using TwoFloats = double __attribute__((vector_size(16)));

// Cuts a Float into a high and a low part, which are multiples of two fixed powers of 2 and have at most 42 bits. Such
// parts add up without rounding, in any order.
class Grid {
 public:
  explicit Grid(std::span<const Slot> terms) {
    std::int32_t exponent = 0;
    for (const Slot term : terms) exponent = std::max(exponent, static_cast<std::int32_t>(term >> 52 & 0x7ff));
    const int top = std::max(exponent - 1022, -900);  // All magnitudes are below 2^top.
    upper_ = std::ldexp(1.5, top + 10);
    lower_ = std::ldexp(1.5, top - 32);
  }

  // Any bit of the result is set if a term has lost something, which includes infinities and NaN.
  std::uint64_t cut(std::span<const Slot> terms, std::array<double, 2>* __restrict to) const {
    std::uint64_t lost = 0;
    for (std::size_t i = 0; i < terms.size(); ++i) {
      const Parts parts = parts_of(terms[i]);
      lost |= parts.lost;
      to[i][0] = parts.high;
      to[i][1] = parts.low;
    }
    return lost;
  }

  std::optional<data::FloatPair> sum(std::span<const Slot> terms) const {
    constexpr std::size_t lanes = 8;
    std::array<double, lanes> highs{}, lows{};
    std::array<std::uint64_t, lanes> lost{};
    const auto add = [&](std::size_t lane, Slot term) {
      const Parts parts = parts_of(term);
      highs[lane] += parts.high;
      lows[lane] += parts.low;
      lost[lane] |= parts.lost;
    };
    for (; terms.size() >= lanes; terms = terms.subspan(lanes))
      for (std::size_t lane = 0; lane < lanes; ++lane) add(lane, terms[lane]);
    for (const Slot term : terms) add(0, term);
    if (std::ranges::max(lost) != 0) return std::nullopt;
    return data::FloatPair{std::reduce(highs.begin(), highs.end()), std::reduce(lows.begin(), lows.end())};
  }

 private:
  struct Parts {
    double high, low;
    std::uint64_t lost;
  };
  Parts parts_of(Slot term) const {
    const double x = vm::float_of(term), high = (x + upper_) - upper_, rest = x - high, low = (rest + lower_) - lower_;
    return {high, low, vm::slot_of_float(rest - low) << 1};
  }

  double upper_, lower_;  // Adding one of these rounds to its grid.
};

template <class Number>
struct PartialSum {
  Number total{};
  std::uint64_t count = 0;
};

template <class Number, class Term>
std::vector<PartialSum<Number>> add_by_group(std::span<const Term> terms, std::span<const Slot> groups,
                                             std::size_t group_count) {
  if (groups.empty()) {
    const auto add = [](Number a, Number b) { return a + b; };
    const auto number_of = [](const Term& term) { return std::bit_cast<Number>(term); };
    return {{std::transform_reduce(terms.data(), terms.data() + terms.size(), Number{}, add, number_of), terms.size()}};
  }
  std::vector<PartialSum<Number>> sums(group_count * partial_sums);
  for (std::size_t i = 0; i < terms.size(); ++i) {
    PartialSum<Number>& sum = sums[groups[i] * partial_sums + i % partial_sums];
    sum.total += std::bit_cast<Number>(terms[i]);
    ++sum.count;
  }
  for (std::size_t group = 0; group < group_count; ++group) {
    PartialSum<Number> all;
    for (const PartialSum<Number>& part : std::span(sums).subspan(group * partial_sums, partial_sums))
      all = {all.total + part.total, all.count + part.count};
    sums[group] = all;
  }
  sums.resize(group_count);
  return sums;
}

// The number of a group has at most 32 bits.
std::size_t largest_of(std::span<const Slot> groups) {
  std::uint32_t largest = 0;
  for (const Slot group : groups) largest = std::max(largest, static_cast<std::uint32_t>(group));
  return largest;
}

double float_of_int(Slot x) { return static_cast<double>(static_cast<std::int64_t>(x)); }

}  // namespace

std::optional<data::FloatPair> sum_on_grid(std::span<const Slot> terms) {
  ENSURE(terms.size() <= grid_terms_max, terms.size());
  return with_wide_vectors([&] { return Grid(terms).sum(terms); });
}

BlockTerms::BlockTerms(const vm::NativeCall& call)
    : terms_(VectorRun::at(call.args[1]).words(call.args[call.arg_count - 2])),
      are_floats_(call.args[call.arg_count - 1] != 0) {
  if (call.arg_count > 4) groups_ = VectorRun::at(call.args[1]).words(call.args[2]);
  if (!groups_.empty()) group_count_ = with_wide_vectors([&] { return largest_of(groups_); }) + 1;
}

std::vector<FlatSum> BlockTerms::totals_by_group() const {
  std::vector<FlatSum> totals;
  if (group_count_ * terms_per_group_min > terms_.size() || terms_.size() > grid_terms_max) return totals;
  totals.reserve(group_count_);
  if (!are_floats_) {
    for (const auto& [total, count] : add_by_group<Slot>(terms_, groups_, group_count_))
      totals.push_back({.pair = {float_of_int(total)}, .count = count, .has_items = 1});
    return totals;
  }
  if (groups_.empty()) {
    if (const auto pair = sum_on_grid(terms_))
      totals.push_back({.pair = *pair, .count = terms_.size(), .has_floats = 1, .has_items = 1});
    return totals;
  }
  std::array<std::array<double, 2>, grid_terms_max> parts;  // NOLINT(*-member-init): `cut` fills it
  if (with_wide_vectors([&] { return Grid(terms_).cut(terms_, parts.data()); }) != 0) return totals;
  for (const auto& [total, count] :
       add_by_group<TwoFloats>(std::span(std::as_const(parts)).first(terms_.size()), groups_, group_count_))
    totals.push_back({.pair = {total[0], total[1]}, .count = count, .has_floats = 1, .has_items = 1});
  return totals;
}

unsigned BlockTerms::places_of_terms() const {
  return with_wide_vectors([&] { return data::DecimalPlaces::of_all(terms_).code(); });
}

FlatSum BlockTerms::sum_of_one(Slot x) const {
  if (!are_floats_) return {.pair = {float_of_int(x)}, .count = 1, .has_items = 1};
  const unsigned places = data::DecimalPlaces::of_all({&x, 1}).code();
  return {.pair = {vm::float_of(x)}, .count = 1, .places_code = places, .has_floats = 1, .has_items = 1};
}

vm::NativeStatus BlockTerms::finish(vm::NativeCall& call, bool is_right) const {
  call.fuel -= static_cast<std::int64_t>(terms_.size() / 4);
  return is_right ? done(call, 0) : static_cast<Mapper&>(*call.fibril.host).give_up();
}

}  // namespace m31::dataflow
