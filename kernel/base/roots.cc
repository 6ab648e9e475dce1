#include "kernel/base/roots.h"

#include <algorithm>
#include <cmath>
#include <limits>

namespace m31 {

double cube_root(double x) {
  if (x == 0 || !std::isfinite(x)) return x;
  const int thirds = std::ilogb(x) / 3;
  const double reduced = std::scalbn(x, -3 * thirds);
  // The library's result is a few units in the last place off. One step of Newton's method, in which fma recovers the
  // rounding errors of the cube, leaves an error that is about 2^-50 of such a unit.
  const double root = std::cbrt(reduced);
  const double square = root * root;
  const double excess = std::fma(square, root, -reduced) + std::fma(root, root, -square) * root;
  return std::scalbn(root - excess / (3 * square), thirds);
}

// This is the corrected algorithm without fma from Carlos F. Borges, "An Improved Algorithm for hypot(a,b)" (2019).
// The GNU C library uses it on x86-64, so the results there are the library's.
double hypotenuse(double x, double y) {
  if (std::isinf(x) || std::isinf(y)) return std::numeric_limits<double>::infinity();
  if (std::isnan(x) || std::isnan(y)) return x + y;
  double longer = std::max(std::fabs(x), std::fabs(y));
  double shorter = std::min(std::fabs(x), std::fabs(y));
  const double scale = longer > 0x1p400 ? 0x1p600 : longer < 0x1p-400 ? 0x1p-600 : 1;
  if (scale != 1) {
    longer /= scale;
    shorter /= scale;
  }
  if (shorter <= longer * 0x1p-54) return longer * scale;
  const double root = std::sqrt(longer * longer + shorter * shorter);
  double excess = 0;
  if (root <= 2 * shorter) {
    const double gap = root - shorter;
    excess = longer * (2 * gap - longer) + (gap - 2 * (longer - shorter)) * gap;
  } else {
    const double gap = root - longer;
    excess = 2 * gap * (longer - 2 * shorter) + ((4 * gap - shorter) * shorter + gap * gap);
  }
  return (root - excess / (2 * root)) * scale;
}

}  // namespace m31
