#include "runtime/cluster/constellation/agent_watch.h"

#include <catch2/catch.hpp>

namespace m31::runtime {
namespace {

constexpr std::uint64_t one_ms = 1'000'000, one_s = 1000 * one_ms;

void answer_after(AgentWatch& watch, std::uint64_t asked_ns, std::uint64_t delay_ns) {
  REQUIRE(watch.ask_if_due(asked_ns).has_value());
  watch.take(Echo{asked_ns, 0}, asked_ns + delay_ns);
}

}  // namespace

TEST_CASE("A round trip ignores one late echo, and follows a lasting delay") {
  AgentWatch watch;
  watch.connected(90 * one_ms, one_s);
  answer_after(watch, one_s, one_ms);
  CHECK(watch.figures().round_trip_ns == one_ms);
  answer_after(watch, 3 * one_s, 50 * one_ms);
  CHECK(watch.figures().round_trip_ns == one_ms);
  answer_after(watch, 5 * one_s, 50 * one_ms);
  CHECK(watch.figures().round_trip_ns == 50 * one_ms);
}

TEST_CASE("An agent that does not answer is asked only once") {
  AgentWatch watch;
  watch.connected(one_ms, one_s);
  CHECK(watch.ask_if_due(one_s).has_value());
  CHECK_FALSE(watch.ask_if_due(100 * one_s).has_value());
  watch.take(Echo{7, 0}, 101 * one_s);
  CHECK(watch.figures().round_trip_ns == one_ms);
  watch.link_ended();
  CHECK(watch.ask_if_due(200 * one_s).has_value());
}

TEST_CASE("A probe measures the bandwidth, and not the round trip") {
  AgentWatch watch;
  watch.connected(one_ms, one_s);
  const AskReport probe = watch.probe(one_s);
  CHECK(watch.is_probing());
  watch.take(Echo{probe.asked_ns, 5'000'000}, 3 * one_s);
  CHECK_FALSE(watch.is_probing());
  CHECK(watch.figures().bytes_per_s == 5'000'000);
  CHECK(watch.figures().round_trip_ns == one_ms);
}

TEST_CASE("A malformed report leaves the last facts, which grow older") {
  AgentWatch watch;
  REQUIRE(watch.take(MachineReport{encode_facts({.cores = 4})}, one_s).has_value());
  CHECK_FALSE(watch.take(MachineReport{"\xff"}, 9 * one_s).has_value());
  CHECK(watch.figures().facts.value_or(MachineFacts()).cores == 4);
  CHECK(watch.figures().reported_ns == one_s);
}

}  // namespace m31::runtime
