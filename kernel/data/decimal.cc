#include "kernel/data/decimal.h"

#include <fmt/format.h>

#include <bit>
#include <charconv>
#include <limits>
#include <optional>

namespace m31::data {
namespace {

constexpr int short_decimal_digits = std::numeric_limits<double>::digits10;

// Returns the magnitude in units of the last place, or nothing if that takes all 15 digits.
std::optional<std::uint64_t> units_of_last_place(double x, unsigned places) {
  if (!std::isfinite(x)) return std::nullopt;
  char text[32];  // It gets the form 1.23456789012345e+02.
  const char* const end =
      std::to_chars(text, std::end(text), std::fabs(x), std::chars_format::scientific, short_decimal_digits - 1).ptr;
  const char* const sign = text + short_decimal_digits + 2;
  int exponent = 0;
  std::from_chars(sign + 1, end, exponent);
  const int kept = (*sign == '-' ? -exponent : exponent) + 1 + static_cast<int>(places);
  if (kept >= short_decimal_digits) return std::nullopt;
  if (kept < 0) return 0;
  text[1] = text[0];
  std::uint64_t units = 0;
  std::from_chars(text + 1, text + 1 + kept, units);
  return units + (text[1 + kept] >= '5' ? 1 : 0);
}

}  // namespace

std::string with_places(double x, unsigned places) {
  const auto units = units_of_last_place(x, places);
  if (!units) return fmt::format("{:.{}f}", x == 0 ? 0.0 : x, places);
  std::string text = fmt::format("{}{:0{}}", x < 0 && *units > 0 ? "-" : "", *units, places + 1);
  if (places > 0) text.insert(text.size() - places, 1, '.');
  return text;
}

double rounded_to_places(double x, unsigned places) {
  if (places <= DecimalPlaces::places_max) {
    const double scaled = x * DecimalPlaces::tens[places], units = std::round(scaled);
    const bool is_far_from_half = 0.5 - std::fabs(scaled - units) > std::fabs(scaled) * 1e-14;
    if (is_far_from_half) return units / DecimalPlaces::tens[places] + 0.0;
  }
  const std::string text = with_places(x, places);
  std::from_chars(text.data(), text.data() + text.size(), x);
  return x;
}

DecimalPlaces DecimalPlaces::places_of(double term) {
  for (unsigned places = 0; places <= places_max; ++places)
    if (has_places(term, places)) return DecimalPlaces(places + 1);
  return DecimalPlaces(0);
}

// The test of a whole run of terms needs no branch, so it takes vector instructions.
DecimalPlaces DecimalPlaces::of_all(std::span<const std::uint64_t> terms) {
  constexpr std::size_t run_terms = 16;
  constexpr double rounder = 0x1.8p52;
  DecimalPlaces most = of_integers();
  for (; !terms.empty() && most.code_ != 0; terms = terms.subspan(std::min(run_terms, terms.size()))) {
    std::uint64_t misfits = terms.size() < run_terms ? 1 : 0;
    for (std::size_t i = 0; i < run_terms && terms.size() >= run_terms; ++i) {
      const double x = std::bit_cast<double>(terms[i]), digits = (x * tens[most.code_ - 1] + rounder) - rounder;
      misfits |= std::bit_cast<std::uint64_t>(digits / tens[most.code_ - 1] - x) << 1 |
                 std::bit_cast<std::uint64_t>(1e15 - 1 - std::fabs(digits)) >> 63;
    }
    for (std::size_t i = 0; misfits != 0 && i < std::min(run_terms, terms.size()); ++i)
      most.add(std::bit_cast<double>(terms[i]));
  }
  return most;
}

double DecimalPlaces::rounded(double sum) const {
  const double units = code_ == 0 ? HUGE_VAL : std::round(sum * tens[code_ - 1]);
  return std::fabs(units) < 1e15 ? units / tens[code_ - 1] + 0.0 : sum;
}

}  // namespace m31::data
