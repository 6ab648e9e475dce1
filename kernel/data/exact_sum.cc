#include "kernel/data/exact_sum.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <limits>

namespace m31::data {
namespace {

// Word i is a signed digit that counts 2^(32 i - 1074). Its upper half is room for carries that are not made yet.
constexpr std::size_t wide_digit_count = WideSum::word_count - 2;
constexpr std::size_t additions_word = wide_digit_count, specials_word = wide_digit_count + 1;
constexpr std::uint64_t additions_before_carry = 1 << 29, wide_digit_mask = 0xffff'ffff;
constexpr int lowest_exponent = -1074;
constexpr std::uint64_t has_plus_infinity = 1, has_minus_infinity = 2;  // NaN counts as both.

}  // namespace

void WideSum::add(double x) {
  if (!std::isfinite(x)) {
    words_[specials_word] |= (x < 0 ? 0 : has_plus_infinity) | (x > 0 ? 0 : has_minus_infinity);
    return;
  }
  const auto bits = std::bit_cast<std::uint64_t>(std::fabs(x));
  const std::uint64_t exponent = bits >> 52, fraction = bits & ((std::uint64_t{1} << 52) - 1);
  const std::uint64_t place = exponent == 0 ? 0 : exponent - 1;
  unsigned __int128 rest = exponent == 0 ? fraction : fraction | std::uint64_t{1} << 52;
  rest <<= place % 32;
  for (std::size_t i = place / 32; rest != 0; ++i, rest >>= 32) {
    const std::uint64_t digit = static_cast<std::uint64_t>(rest) & wide_digit_mask;
    words_[i] += x < 0 ? -digit : digit;
  }
  count_additions(1);
}

void WideSum::add(WideSum other) {
  for (std::size_t i = 0; i < wide_digit_count; ++i) words_[i] += other.words_[i];
  words_[specials_word] |= other.words_[specials_word];
  count_additions(other.words_[additions_word] + 1);
}

void WideSum::count_additions(std::uint64_t count) {
  words_[additions_word] += count;
  if (words_[additions_word] >= additions_before_carry) carry();
}

// Afterwards only the highest digit can be negative.
void WideSum::carry() {
  for (std::size_t i = 0; i + 1 < wide_digit_count; ++i) {
    words_[i + 1] += static_cast<std::uint64_t>(static_cast<std::int64_t>(words_[i]) >> 32);
    words_[i] &= wide_digit_mask;
  }
  words_[additions_word] = 0;
}

double WideSum::rounded_with(FloatPair pair) const {
  std::array<std::uint64_t, word_count> words{};
  std::ranges::copy(words_, words.begin());
  WideSum all(words);
  all.add(pair.high);
  all.add(pair.low);
  return all.rounded();
}

double WideSum::rounded() {
  constexpr double infinity = std::numeric_limits<double>::infinity();
  if (const std::uint64_t specials = words_[specials_word]) {
    if (specials == has_plus_infinity) return infinity;
    return specials == has_minus_infinity ? -infinity : std::numeric_limits<double>::quiet_NaN();
  }
  carry();
  const bool is_negative = static_cast<std::int64_t>(words_[wide_digit_count - 1]) < 0;
  if (is_negative) {
    for (std::uint64_t& digit : words_.first<wide_digit_count>()) digit = -digit;
    carry();
  }
  std::size_t top = wide_digit_count - 1;
  while (top > 2 && words_[top] == 0) --top;
  // Three digits have over 64 bits, so the lowest bit can stand for all digits below them and decide a tie. The
  // conversion then is the only rounding: a result that is too small for 53 bits has no more than that.
  unsigned __int128 bits = 0;
  for (std::size_t i = 0; i < 3; ++i) bits = bits << 32 | words_[top - i];
  if (std::ranges::any_of(words_.first(top - 2), [](std::uint64_t digit) { return digit != 0; })) bits |= 1;
  const double size = std::ldexp(static_cast<double>(bits), 32 * static_cast<int>(top - 2) + lowest_exponent);
  return is_negative ? -size : size;
}

}  // namespace m31::data
