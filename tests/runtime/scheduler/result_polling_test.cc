#include "runtime/scheduler/result_polling.h"

#include <catch2/catch.hpp>

namespace m31::runtime {

TEST_CASE("a processor polls only for a turn that should be back soon") {
  constexpr std::uint64_t us = 1000, now = 1'000'000 * us;
  ResultPolling polling;
  polling.turn_came_back(100 * us);
  CHECK_FALSE(polling.polls(now));
  polling.turn_left(now);
  CHECK(polling.polls(now + 200 * us));
  CHECK_FALSE(polling.polls(now + 1000 * us));

  SECTION("not after a long turn") {
    polling.turn_came_back(5000 * us);
    polling.turn_left(now);
    CHECK_FALSE(polling.polls(now));
  }
  SECTION("not for a while on a core that others keep busy") {
    polling.yielded(now, now + 3000 * us);
    polling.turn_left(now + 4000 * us);
    CHECK_FALSE(polling.polls(now + 4000 * us));
    polling.turn_left(2 * now);
    CHECK(polling.polls(2 * now));
  }
}

}  // namespace m31::runtime
