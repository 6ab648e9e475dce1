#include "runtime/base/concurrency/polling.h"

#include <catch2/catch.hpp>

namespace m31::runtime {

TEST_CASE("a thread polls only for what should come soon") {
  constexpr std::uint64_t us = 1000, now = 1'000'000 * us;
  Polling polling(1000 * us);
  polling.wait_ended(100 * us);
  CHECK_FALSE(polling.polls(now));
  polling.wait_began(now);
  CHECK(polling.polls(now + 200 * us));
  CHECK_FALSE(polling.polls(now + 1000 * us));

  SECTION("not after a long wait") {
    polling.wait_ended(5000 * us);
    polling.wait_began(now);
    CHECK_FALSE(polling.polls(now));
  }
  SECTION("not for a while on a core that others keep busy") {
    polling.yielded(now, now + 3000 * us);
    polling.wait_began(now + 4000 * us);
    CHECK_FALSE(polling.polls(now + 4000 * us));
    polling.wait_began(2 * now);
    CHECK(polling.polls(2 * now));
  }
}

}  // namespace m31::runtime
