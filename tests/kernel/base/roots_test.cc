#include "kernel/base/roots.h"

#include <bit>
#include <catch2/catch.hpp>
#include <cmath>
#include <limits>
#include <random>

#include "tests/support/seed.h"

namespace m31 {

TEST_CASE("the cube root of a perfect cube is exact, at every magnitude") {
  for (int root = 1; root < 3000; ++root) {
    for (const int exponent : {-358, -100, 0, 1, 329}) {
      const double expected = std::ldexp(root, exponent);
      const double cube = std::ldexp(1.0 * root * root * root, 3 * exponent);
      REQUIRE(cube_root(cube) == expected);
      REQUIRE(cube_root(-cube) == -expected);
    }
  }
}

TEST_CASE("a cube root is rounded to the nearest double") {
  std::mt19937_64 random(tests::seed());
  for (int round = 0; round < 20000; ++round) {
    const auto x = std::bit_cast<double>(random() % std::bit_cast<std::uint64_t>(std::numeric_limits<double>::max()));
    const double root = cube_root(x);
    // A long double has at least 11 more bits, and the margin allows for its own error.
    REQUIRE(std::fabs(root - std::cbrt(static_cast<long double>(x))) <=
            0.503L * (std::nextafter(root, 2 * root) - root));
  }
}

TEST_CASE("the roots treat zeros, infinities and NaN as the C library does") {
  const double infinity = std::numeric_limits<double>::infinity();
  const double nan = std::numeric_limits<double>::quiet_NaN();
  CHECK(std::signbit(cube_root(-0.0)));
  CHECK(cube_root(-infinity) == -infinity);
  CHECK(std::isnan(cube_root(nan)));
  CHECK(hypotenuse(nan, -infinity) == infinity);
  CHECK(std::isnan(hypotenuse(1, nan)));
  CHECK(hypotenuse(-0.0, 0) == 0);
  CHECK(hypotenuse(0, -7) == 7);
  CHECK(hypotenuse(0x3p1020, -0x4p1020) == 0x5p1020);
  CHECK(hypotenuse(0x3p-1074, 0x4p-1074) == 0x5p-1074);
  CHECK(hypotenuse(0x1.8p1023, 0x1.8p1023) == infinity);
}

TEST_CASE("a hypotenuse is less than one unit in the last place off") {
  std::mt19937_64 random(tests::seed());
  for (int round = 0; round < 20000; ++round) {
    const int exponent = static_cast<int>(random() % 2000) - 1100;
    const double x = std::ldexp(static_cast<double>(random()), exponent);
    const double y = std::ldexp(static_cast<double>(random()), exponent - static_cast<int>(random() % 60));
    const double length = hypotenuse(x, y);
    REQUIRE(std::fabs(length - std::hypot(static_cast<long double>(x), static_cast<long double>(y))) <
            std::nextafter(length, 2 * length + 1) - length);
  }
}

}  // namespace m31
