// A simulated store with a space of counters, in which a scenario begins.
#pragma once

#include <catch2/catch.hpp>

#include "tests/replica/counters.h"

namespace m31::tests {

struct Stage {
  explicit Stage(std::size_t machines, const Tuning& tuning = {}) : world(1, machines, tuning), user(world) {
    world.create_store();
    REQUIRE(user.await(write_of({counters_space()})));
    world.run_for(2 * second_ns);
    REQUIRE(increment() == 1);
    calm_down();
  }
  std::int64_t increment() { return incremented(user.await(increment_of({1}))); }
  void calm_down() {
    const bool is_calm = world.run_until([&] { return world.is_calm(); });
    INFO(world.trace << world.violation);
    REQUIRE(is_calm);
  }
  Machine& follower() { return world.machines[world.leader() == &world.machines[1] ? 2 : 1]; }
  store::Error error_of(Question question) {
    const auto answer = user.await(std::move(question));
    REQUIRE(!answer);
    return answer.error();
  }

  World world;
  User user;
};

}  // namespace m31::tests
