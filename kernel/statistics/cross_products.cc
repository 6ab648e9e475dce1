#include "kernel/statistics/cross_products.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <vector>

#include "kernel/base/ensure.h"
#include "kernel/data/codec.h"
#include "kernel/vm/work.h"

namespace m31::statistics {
namespace {

// The products of so many digits of this size add up within 128 bits.
constexpr int digit_bits = 60;
constexpr std::size_t run_rows = 64, batch_rows_max = 2048;
constexpr std::size_t encoded_digit_bytes_max = 600;
constexpr int encoded_place_bias = 2400;  // No product has a digit that far from the point.

// The values of a term in a batch are the sums of its layers, each of which is fixed-point. The first layer holds most
// values whole, and later ones the last bits of the small values.
struct Layer {
  std::vector<std::int64_t> digits;
  std::vector<std::uint16_t> nonzero_rows;
  int place = 0;
};

std::vector<Layer> layers_of(std::vector<double> rests) {
  std::vector<std::uint16_t> rows(rests.size());
  std::size_t count = 0;
  std::uint64_t largest = 0;  // Magnitudes have the order of their bits, which are quicker to compare.
  const auto note_rest = [&](std::size_t row, double rest) {
    const auto bits = std::bit_cast<std::uint64_t>(std::fabs(rest));
    rows[count] = static_cast<std::uint16_t>(row);
    count += bits != 0;
    largest = std::max(largest, bits);
  };
  for (std::size_t row = 0; row < rests.size(); ++row) note_rest(row, rests[row]);
  std::vector<Layer> layers;
  while (count > 0) {
    rows.resize(std::exchange(count, 0));
    const int place = std::ilogb(std::bit_cast<double>(std::exchange(largest, 0))) + 1 - digit_bits;
    Layer& layer = layers.emplace_back(std::vector<std::int64_t>(rests.size()), rows, place);
    // A single factor could overflow.
    const double unit = std::ldexp(1.0, place / 2), other_unit = std::ldexp(1.0, place - place / 2);
    const double scale = 1 / unit, other_scale = 1 / other_unit;
    for (const std::uint16_t row : layer.nonzero_rows) {
      const auto digit = static_cast<std::int64_t>(rests[row] * scale * other_scale);
      layer.digits[row] = digit;
      note_rest(row, rests[row] -= static_cast<double>(digit) * unit * other_unit);
    }
  }
  return layers;
}

boost::multiprecision::cpp_int sum_of_products(const Layer& x, const Layer& y) {
  const auto& fewer_rows = x.nonzero_rows.size() < y.nonzero_rows.size() ? x.nonzero_rows : y.nonzero_rows;
  __int128 high = 0, low = 0;
  const auto add = [&](std::size_t count, auto row_at) {
    vm::note_cancellable_work(sizeof(__int128) * count);
    for (std::size_t first = 0; first < count; first += run_rows) {
      __int128 run = 0;
      for (std::size_t i = first; i < std::min(first + run_rows, count); ++i)
        run += static_cast<__int128>(x.digits[row_at(i)]) * y.digits[row_at(i)];
      high += run >> 64;
      low += static_cast<std::uint64_t>(run);
    }
  };
  if (2 * fewer_rows.size() > x.digits.size())
    add(x.digits.size(), [](std::size_t i) { return i; });
  else
    add(fewer_rows.size(), [&](std::size_t i) { return fewer_rows[i]; });
  return (boost::multiprecision::cpp_int(high) << 64) + low;
}

struct EncodedSum {
  std::uint64_t a = 0, b = 0, place = 0;
  bool is_negative = false;
  std::string digits;
  auto fields() { return std::tie(a, b, place, is_negative, digits); }
};

}  // namespace

void CrossProducts::Exact::add(const Exact& other) {
  if (other.digits == 0) return;
  if (digits == 0) place = other.place;
  if (other.place < place) digits <<= std::exchange(place, other.place) - other.place;
  digits += other.digits << (other.place - place);
}

Real CrossProducts::Exact::rounded() const { return ldexp(Real(digits), place); }

void CrossProducts::add(const Rows& rows) {
  ENSURE(rows.width > 0 && rows.width < term_ids_max, rows.width);
  for (std::size_t first = 0; first < rows.count(); first += batch_rows_max)
    add_batch({rows.words.subspan(first * rows.width, std::min(batch_rows_max, rows.count() - first) * rows.width),
               rows.width});
}

void CrossProducts::add_batch(const Rows& rows) {
  const std::size_t row_count = rows.count();
  std::vector<std::vector<double>> values(rows.width + 1);
  for (std::size_t column = 0; column < rows.width; ++column)
    for (std::size_t row = 0; row < row_count; ++row) {
      const auto [term, value] = rows.at(row, column);
      if (term >= values.size()) values.resize(term + 1);
      if (values[term].empty()) values[term].resize(row_count);
      values[term][row] = value;
    }
  std::vector<std::vector<Layer>> terms;
  terms.reserve(values.size());
  for (std::vector<double>& each : values) terms.push_back(layers_of(std::move(each)));
  terms[0] = {{std::vector<std::int64_t>(row_count, 1), std::vector<std::uint16_t>(row_count)}};
  std::ranges::iota(terms[0][0].nonzero_rows, 0);
  for (std::size_t a = 0; a < terms.size(); ++a)
    for (std::size_t b = a; b < terms.size(); ++b) {
      Exact sum;
      for (const Layer& x : terms[a])
        for (const Layer& y : terms[b]) sum.add({sum_of_products(x, y), x.place + y.place});
      if (sum.digits != 0) sums_[{a, b}].add(sum);
    }
}

void CrossProducts::add(const CrossProducts& other, std::span<const TermId> terms) {
  for (const auto& [pair, sum] : other.sums_)
    if (pair.second < terms.size()) sums_[std::minmax(terms[pair.first], terms[pair.second])].add(sum);
}

auto CrossProducts::exact(TermId a, TermId b) const -> Exact {
  const auto found = sums_.find(std::minmax(a, b));
  return found == sums_.end() ? Exact() : found->second;
}

Real CrossProducts::centred(TermId a, TermId b) const {
  const Exact n = exact(0, 0), products = exact(a, b), of_a = exact(0, a), of_b = exact(0, b);
  Exact difference{n.digits * products.digits, n.place + products.place};
  difference.add({-of_a.digits * of_b.digits, of_a.place + of_b.place});
  return difference.rounded() / n.rounded();
}

std::string CrossProducts::encode() const {
  std::vector<EncodedSum> all;
  all.reserve(sums_.size());
  for (const auto& [pair, sum] : sums_) {
    all.push_back(
        {pair.first, pair.second, static_cast<std::uint64_t>(sum.place + encoded_place_bias), sum.digits < 0});
    export_bits(sum.digits, std::back_inserter(all.back().digits), 8);
  }
  return codec::encode(all);
}

std::optional<CrossProducts> CrossProducts::decode(std::string_view bytes) {
  CrossProducts made;
  if (bytes.empty()) return made;
  const auto all = codec::decode<std::vector<EncodedSum>>(bytes);
  if (!all) return std::nullopt;
  for (const EncodedSum& each : *all) {
    if (each.a > each.b || each.b >= term_ids_max || each.place >= std::size_t{2} * encoded_place_bias ||
        each.digits.empty() || each.digits.size() > encoded_digit_bytes_max)
      return std::nullopt;
    Exact& sum = made.sums_[{each.a, each.b}];
    const auto* const first = reinterpret_cast<const unsigned char*>(each.digits.data());
    import_bits(sum.digits, first, first + each.digits.size(), 8);
    if (each.is_negative) sum.digits = -sum.digits;
    sum.place = static_cast<int>(each.place) - encoded_place_bias;
  }
  return made;
}

}  // namespace m31::statistics
