#include "runtime/cluster/offload/placement.h"

#include <catch2/catch.hpp>
#include <vector>

using namespace m31::runtime;

TEST_CASE("a turn leaves only when that pays") {
  const std::vector<WorkerLoad> near{{.cores = 1, .slots = 2, .round_trip_ns = 100'000}},
      far{{.cores = 1, .slots = 2, .round_trip_ns = 20'000'000}};
  CHECK(place({.computed_ns = 1'000'000, .competitors = 1}, near));
  CHECK_FALSE(place({.computed_ns = 1'000'000, .competitors = 0}, near));
  CHECK_FALSE(place({.computed_ns = 10'000, .competitors = 1000}, near));
  CHECK_FALSE(
      place({.computed_ns = 1'000'000, .transfer_ns = estimate_transfer_ns(1 << 20), .competitors = 1000}, near));
  CHECK_FALSE(place({.computed_ns = 1'000'000, .competitors = 3}, far));
  CHECK(place({.computed_ns = 1'000'000, .competitors = 1000}, far));
  CHECK(place({.is_forced = true}, far));
}

TEST_CASE("workers fill up by their cores, and never beyond their slots") {
  std::vector<WorkerLoad> workers{{.cores = 1, .slots = 2}, {.cores = 4, .slots = 8}, {}};
  const auto fill = [&](std::size_t competitors) {
    while (const auto chosen = place({.computed_ns = 1'000'000, .competitors = competitors}, workers))
      ++workers[*chosen].turns;
    return std::vector{workers[0].turns, workers[1].turns, workers[2].turns};
  };
  CHECK(fill(1) == std::vector{1U, 4U, 0U});
  CHECK(fill(100) == std::vector{2U, 8U, 0U});
}
