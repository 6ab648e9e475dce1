// Two functions that the C library rounds differently on x86-64 and on arm64. A fibril has to get the same answers on
// every node, so these versions use only operations whose results IEEE 754 fixes.
#pragma once

namespace m31 {

// The result is rounded to the nearest double, so the root of a perfect cube is exact.
double cube_root(double x);

// Returns the square root of x * x + y * y, without overflow or underflow on the way.
double hypotenuse(double x, double y);

}  // namespace m31
