// Sums of Floats without rounding errors, so that neither the order of the additions nor their grouping matters. A sum
// is a FloatPair plus, only if two Floats cannot hold it, a WideSum. It is rounded once, when its value is asked for.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace m31::data {

// The sum is exactly high + low. kernel/code/exact_sum_code.cc generates the same steps as bytecode.
struct FloatPair {
  double high = 0, low = 0;

  // Returns false and changes nothing if the pair cannot hold the result, or if that is not finite.
  [[gnu::always_inline]] bool try_add(double x) {
    const double new_high = high + x, error = error_of(high, x, new_high), new_low = low + error;
    // Subtracting the larger of two terms from their rounded sum is exact, so one of these tests notices any loss.
    if (new_low - low != error || new_low - error != low) return false;
    high = new_high;
    low = new_low;
    return true;
  }

 private:
  // Returns what was lost when a + b was rounded to `sum` (Knuth's two-sum). It is NaN after an overflow.
  static double error_of(double a, double b, double sum) {
    const double moved = sum - a;
    return (a - (sum - moved)) + (b - moved);
  }
};

// A fixed-point number that spans all Floats, and remembers infinities and NaN. It is a view of words that belong to
// the caller and start as zeros.
class WideSum {
 public:
  static constexpr std::size_t word_count = 70;
  using Words = std::span<std::uint64_t, word_count>;
  explicit WideSum(Words words) : words_(words) {}

  void add(double x);
  void add(WideSum other);
  // Returns the Float that is nearest to this number plus `pair`; ties go to the even one.
  double rounded_with(FloatPair pair) const;

 private:
  void count_additions(std::uint64_t count);
  void carry();
  double rounded();

  Words words_;
};

}  // namespace m31::data
