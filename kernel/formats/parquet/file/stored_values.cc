#include "kernel/formats/parquet/file/stored_values.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/data/batch_values.h"
#include "kernel/data/moment.h"
#include "kernel/data/moment_text.h"
#include "kernel/formats/parquet/file/cursor.h"

namespace m31::parquet {
namespace {

constexpr std::size_t decimal_bytes_max = 512;

std::int64_t nearest_int64(__int128 number) {
  return static_cast<std::int64_t>(std::clamp<__int128>(number, INT64_MIN, INT64_MAX));
}

bool is_negative(std::string_view stored) { return !stored.empty() && stored.front() < 0; }

}  // namespace

std::optional<__int128> decimal_digits(std::string_view stored) {
  const bool has_sign = is_negative(stored);
  for (; stored.size() > sizeof(__int128); stored.remove_prefix(1))
    if (stored.front() != (has_sign ? -1 : 0)) return std::nullopt;
  if (is_negative(stored) != has_sign) return std::nullopt;
  __uint128_t bits = has_sign ? ~__uint128_t{0} : 0;
  for (; stored.size() >= 8; stored.remove_prefix(8))
    bits = bits << 64 | std::byteswap(Cursor(stored).fixed<std::uint64_t>());
  for (const char byte : stored) bits = bits << 8 | static_cast<std::uint8_t>(byte);
  return static_cast<__int128>(bits);
}

std::string spelt_decimal(std::string_view stored, unsigned scale) {
  constexpr std::uint64_t digits_per_step = 16, step = 10'000'000'000'000'000;
  if (stored.size() > decimal_bytes_max) fail_damaged("a decimal has too many digits");
  // The complement of a negative number is one less than its magnitude.
  std::string magnitude(stored), text;
  bool carries = is_negative(stored);
  for (auto byte = magnitude.rbegin(); is_negative(stored) && byte != magnitude.rend(); ++byte) {
    *byte = static_cast<char>(~*byte + (carries ? 1 : 0));
    carries &= *byte == 0;
  }
  while (!magnitude.erase(0, magnitude.find_first_not_of('\0')).empty()) {
    std::uint64_t rest = 0;
    for (char& byte : magnitude) {
      rest = rest << 8 | static_cast<std::uint8_t>(byte);
      byte = static_cast<char>(rest / step);
      rest %= step;
    }
    text.insert(0, fmt::format("{:0{}}", rest, digits_per_step));
  }
  text = fmt::format("{:0>{}}", text.erase(0, text.find_first_not_of('0')), scale + 1);
  if (scale > 0) text.insert(text.size() - scale, 1, '.');
  return is_negative(stored) ? "-" + text : text;
}

// An INT96 has the nanoseconds of a day, and then its Julian number. Spark computes that from microseconds, which
// overflow in the last 6,700 years of their range, so they have to wrap around here too.
__int128 wide_time(const Field& leaf, std::string_view stored) {
  constexpr std::int64_t julian_day_of_1970 = 2'440'588, us_per_day = data::seconds_per_day * 1'000'000;
  Cursor in(stored);
  const auto low = in.fixed<std::int64_t>();
  const __int128 high = in.fixed<std::int32_t>();
  if (leaf.physical != Physical::int96) return high << 64 | static_cast<std::uint64_t>(low);
  const auto us = static_cast<std::int64_t>((high - julian_day_of_1970) * us_per_day + low / 1000);
  return __int128{us} * 1000 + low % 1000;
}

std::int64_t number_of_plain(const Field& leaf, std::string_view stored) {
  Cursor in(stored);
  if (leaf.kind == Field::Kind::real)
    return std::bit_cast<std::int64_t>(leaf.width == 8   ? in.fixed<double>()
                                       : leaf.width == 4 ? data::widened(in.fixed<float>())
                                                         : data::widened(static_cast<float>(in.fixed<_Float16>())));
  if (leaf.is_stored_as_bytes() && leaf.kind == Field::Kind::time) return nearest_int64(wide_time(leaf, stored));
  if (leaf.is_stored_as_bytes())
    return nearest_int64(decimal_digits(stored).value_or(is_negative(stored) ? INT64_MIN : INT64_MAX));
  if (leaf.width == 8) return in.fixed<std::int64_t>();
  return leaf.is_unsigned ? std::int64_t{in.fixed<std::uint32_t>()} : in.fixed<std::int32_t>();
}

std::optional<std::int64_t> Interval::nanoseconds() const {
  const __int128 ns = (__int128{days} * data::seconds_per_day * 1000 + ms) * 1'000'000;
  return months == 0 && ns == nearest_int64(ns) ? std::optional(nearest_int64(ns)) : std::nullopt;
}

std::string Interval::text() const {
  std::string text;
  for (const auto& [count, unit] : {std::pair(months / 12, "year"), {months % 12, "month"}, {days, "day"}})
    if (count != 0) text += fmt::format("{} {}{} ", count, unit, count == 1 || count == -1 ? "" : "s");
  return ms == 0 ? text.substr(0, text.size() - 1) : text + data::clock_text(ms * 1'000'000UL);
}

}  // namespace m31::parquet
