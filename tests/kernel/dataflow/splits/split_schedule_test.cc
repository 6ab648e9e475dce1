#include "kernel/dataflow/splits/split_schedule.h"

#include <catch2/catch.hpp>
#include <string>

namespace {

using m31::dataflow::SplitSchedule;
using Reach = SplitSchedule::Reach;
constexpr std::uint64_t millisecond = 1'000'000, split_ns = 100 * millisecond;

// Returns the orders as, for example, "start 7 at 1; ".
std::string orders_of(SplitSchedule& schedule, std::uint64_t now_ms) {
  constexpr std::array names = {"start ", "stop ", "dismiss ", "give up "};
  std::string all;
  while (const auto order = schedule.next_order(now_ms * millisecond))
    all += names.at(static_cast<std::size_t>(order->kind)) + std::to_string(order->ticket) + " at " +
           std::to_string(order->mapper) + "; ";
  return all;
}

}  // namespace

TEST_CASE("a split only goes to a mapper that can get its text") {
  SplitSchedule schedule;
  schedule.add_mapper(1, Reach::blocks);
  schedule.add_mapper(2, Reach::shared_files);
  schedule.add(7, Reach::here, split_ns);
  schedule.add(8, Reach::shared_files, split_ns);
  schedule.add(9, Reach::shared_files, split_ns);
  schedule.add(10, Reach::blocks, split_ns);
  CHECK(orders_of(schedule, 0) == "give up 7 at 0; start 8 at 2; start 10 at 1; ");
  CHECK(schedule.finished(1, 50 * millisecond) == 10);
  CHECK(orders_of(schedule, 50).empty());
}

TEST_CASE("a late split is tried again before later ones, and the mapper that lost rests") {
  SplitSchedule schedule;
  schedule.add_mapper(1, Reach::shared_files);
  schedule.add(7, Reach::blocks, split_ns);
  schedule.add(8, Reach::blocks, split_ns);
  CHECK(orders_of(schedule, 0) == "start 7 at 1; ");
  CHECK(orders_of(schedule, 400).empty());
  schedule.add_mapper(2, Reach::here);
  CHECK(orders_of(schedule, 400) == "start 7 at 2; ");
  CHECK(schedule.finished(2, 500 * millisecond) == 7);
  schedule.add(9, Reach::blocks, split_ns);
  CHECK(orders_of(schedule, 500) == "stop 7 at 1; start 8 at 2; ");
  CHECK(schedule.finished(1, 501 * millisecond) == std::nullopt);
  CHECK(orders_of(schedule, 900).empty());
  CHECK(orders_of(schedule, 1100) == "start 9 at 1; ");
}

TEST_CASE("a split that has ended two mappers is not given to a third agent") {
  SplitSchedule schedule;
  for (const unsigned id : {1U, 2U, 3U}) schedule.add_mapper(id, Reach::blocks);
  schedule.add(7, Reach::blocks, split_ns);
  CHECK(orders_of(schedule, 0) == "start 7 at 1; ");
  schedule.remove_mapper(1);
  CHECK(orders_of(schedule, 1) == "start 7 at 2; ");
  schedule.remove_mapper(2);
  CHECK(orders_of(schedule, 2) == "give up 7 at 0; ");
}

TEST_CASE("the only mapper is dismissed if it never answers, and the owner gets its split") {
  SplitSchedule schedule;
  schedule.add_mapper(1, Reach::shared_files);
  schedule.add(7, Reach::blocks, split_ns);
  CHECK(orders_of(schedule, 0) == "start 7 at 1; ");
  CHECK(orders_of(schedule, 400).empty());
  CHECK(orders_of(schedule, 5400) == "dismiss 0 at 1; give up 7 at 0; ");
  CHECK(schedule.finished(1, 5500 * millisecond) == std::nullopt);
}

TEST_CASE("the splits of the only mapper wait for the one that replaces it") {
  SplitSchedule schedule;
  schedule.add_mapper(1, Reach::shared_files);
  for (const unsigned ticket : {7U, 8U}) schedule.add(ticket, Reach::blocks, split_ns);
  CHECK(orders_of(schedule, 0) == "start 7 at 1; ");
  schedule.expect_mappers(true);
  schedule.remove_mapper(1);
  schedule.add(9, Reach::here, split_ns);
  CHECK(orders_of(schedule, 1) == "give up 9 at 0; ");
  schedule.expect_mappers(false);
  SECTION("it starts") {
    schedule.add_mapper(2, Reach::shared_files);
    CHECK(orders_of(schedule, 2) == "start 7 at 2; ");
  }
  SECTION("it fails to start") { CHECK(orders_of(schedule, 2) == "give up 7 at 0; give up 8 at 0; "); }
}

TEST_CASE("a mapper that has lost a race stops resting when the winner is gone") {
  SplitSchedule schedule;
  for (const unsigned id : {1U, 2U}) schedule.add_mapper(id, Reach::shared_files);
  schedule.add(7, Reach::blocks, split_ns);
  CHECK(orders_of(schedule, 0) == "start 7 at 1; ");
  CHECK(orders_of(schedule, 400) == "start 7 at 2; ");
  CHECK(schedule.finished(2, 500 * millisecond) == 7);
  CHECK(orders_of(schedule, 500) == "stop 7 at 1; ");
  CHECK(schedule.finished(1, 501 * millisecond) == std::nullopt);
  schedule.remove_mapper(2);
  for (const unsigned ticket : {8U, 9U}) schedule.add(ticket, Reach::blocks, split_ns);
  CHECK(orders_of(schedule, 502) == "start 8 at 1; ");
  // A mapper that cannot get the text would be of no use.
  schedule.declined(1, 503 * millisecond);
  CHECK(orders_of(schedule, 503) == "give up 8 at 0; give up 9 at 0; ");
}

TEST_CASE("a held split only goes to its holders, and the one with less other work gets it") {
  SplitSchedule schedule;
  for (const unsigned holder : {1U, 2U, 3U}) schedule.add_holder(holder, holder);
  schedule.add_mapper(9, Reach::here);
  schedule.add_held(7, {1, 2}, split_ns);
  schedule.add_held(8, {1}, split_ns);
  schedule.add_held(10, {1, 2}, split_ns);
  CHECK(orders_of(schedule, 0) == "start 7 at 2; start 8 at 1; ");
  CHECK(schedule.finished(1, 50 * millisecond) == 8);
  CHECK(orders_of(schedule, 50) == "start 10 at 1; ");
}

TEST_CASE("a held split moves to its next holder, and is read here when none is left") {
  SplitSchedule schedule;
  for (const unsigned holder : {1U, 2U}) schedule.add_holder(holder, holder);
  schedule.add_mapper(9, Reach::here);
  schedule.add_held(7, {1, 2}, split_ns);
  CHECK(orders_of(schedule, 0) == "start 7 at 1; ");
  schedule.declined(1, millisecond);
  CHECK(orders_of(schedule, 1) == "start 7 at 2; ");
  schedule.remove_mapper(2);
  CHECK(orders_of(schedule, 2) == "start 7 at 9; ");
  schedule.add_held(8, {1}, split_ns);
  CHECK(orders_of(schedule, 3) == "start 8 at 1; ");
}

TEST_CASE("a held split that is late is also given to its other holder") {
  SplitSchedule schedule;
  for (const unsigned holder : {1U, 2U}) schedule.add_holder(holder, holder);
  schedule.add_mapper(9, Reach::here);
  schedule.add_held(7, {1, 2}, split_ns);
  CHECK(orders_of(schedule, 0) == "start 7 at 1; ");
  CHECK(orders_of(schedule, 400) == "start 7 at 2; ");
  CHECK(schedule.finished(2, 450 * millisecond) == 7);
  CHECK(orders_of(schedule, 450) == "stop 7 at 1; ");
}

TEST_CASE("a held split waits for holders that are still starting") {
  SplitSchedule schedule;
  schedule.add_mapper(9, Reach::here);
  schedule.expect_mappers(true);
  schedule.add_held(7, {1}, split_ns);
  schedule.add_held(8, {2}, split_ns);
  CHECK(orders_of(schedule, 0).empty());
  schedule.add_holder(1, 1);
  CHECK(orders_of(schedule, 30) == "start 7 at 1; ");
  schedule.expect_mappers(false);
  CHECK(orders_of(schedule, 60) == "start 8 at 9; ");
}
