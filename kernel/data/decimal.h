// Floats as the decimals that people mean by them. A Float identifies every decimal of up to 15 digits, so no other
// type is needed to round and add those exactly. Pure.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <span>
#include <string>

namespace m31::data {

// These round the 15-digit decimal of `x` to so many places, with halves away from zero. So 2.675 becomes 2.68,
// although its Float is slightly less.
double rounded_to_places(double x, unsigned places);
std::string with_places(double x, unsigned places);

// The most decimal places among the terms of a sum. Rounding their exact binary sum to those gives their decimal sum.
class DecimalPlaces {
 public:
  static constexpr unsigned code_bits = 5;
  static DecimalPlaces of_integers() { return DecimalPlaces(1); }
  static DecimalPlaces of_all(std::span<const std::uint64_t> terms);  // These are the bits of Floats.
  explicit DecimalPlaces(unsigned code) : code_(code <= places_max + 1 ? code : 0) {}
  unsigned code() const { return code_; }  // It is 0 after a term with more than 15 digits.

  [[gnu::always_inline]] void add(double term) {
    if (code_ != 0 && !has_places(term, code_ - 1)) [[unlikely]]
      add(places_of(term));
  }
  void add(DecimalPlaces other) { code_ = code_ == 0 || other.code_ == 0 ? 0 : std::max(code_, other.code_); }
  double rounded(double sum) const;

 private:
  static constexpr unsigned places_max = 22;  // No larger power of ten is a Float.
  static constexpr double tens[] = {1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,  1e8,  1e9,  1e10, 1e11,
                                    1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22};
  friend double rounded_to_places(double x, unsigned places);

  [[gnu::always_inline]] static bool has_places(double x, unsigned places) {
    constexpr double rounder = 0x1.8p52;  // Adding it leaves no bits for a fraction, and needs no call.
    const double digits = (x * tens[places] + rounder) - rounder;
    return std::fabs(digits) < 1e15 && digits / tens[places] == x;
  }
  static DecimalPlaces places_of(double term);

  unsigned code_;  // This is 1 more than the number of places.
};

}  // namespace m31::data
