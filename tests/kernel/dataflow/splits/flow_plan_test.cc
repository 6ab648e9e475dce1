#include "kernel/dataflow/splits/flow_plan.h"

#include <catch2/catch.hpp>

namespace {

using m31::dataflow::FlowPlan;
constexpr std::size_t megabyte = std::size_t{1} << 20;
constexpr std::uint64_t ms = 1'000'000;

FlowPlan plan_after_a_megabyte(unsigned threads, bool gives_items) {
  FlowPlan plan(threads, gives_items, {});
  plan.owner_read(megabyte, 10 * ms);
  return plan;
}

void commit_splits(FlowPlan& plan, int count, std::uint64_t merge_ns, std::uint64_t elapsed_ns = 5 * ms) {
  for (int i = 0; i < count && plan.wants_splits(); ++i)
    plan.committed({.bytes = megabyte, .read_ns = 10 * ms, .merge_ns = merge_ns, .elapsed_ns = elapsed_ns});
}

}  // namespace

TEST_CASE("the owner reads alone for five milliseconds") {
  FlowPlan plan(2, false, {});
  plan.owner_read(megabyte, 4 * ms);
  CHECK_FALSE(plan.wants_splits());
  plan.owner_read(megabyte, ms);
  CHECK(plan.wants_splits());
}

TEST_CASE("splits grow to twenty milliseconds, but all that wait stay within 24 MiB") {
  FlowPlan few = plan_after_a_megabyte(2, false), many = plan_after_a_megabyte(32, false);
  CHECK(few.split_bytes() < megabyte / 4);
  commit_splits(few, 30, 0);
  commit_splits(many, 30, 0);
  CHECK(few.split_bytes() == Approx(2 * megabyte).margin(1));
  CHECK(many.split_bytes() * many.window() == 24 * megabyte);
}

TEST_CASE("splits get longer if their tables keep having the same keys, but not if each has new ones") {
  FlowPlan same = plan_after_a_megabyte(2, false), fresh = plan_after_a_megabyte(2, false);
  for (std::uint64_t i = 1; i < 30; ++i) {
    FlowPlan::Work work{.bytes = megabyte, .read_ns = 10 * ms, .merge_ns = 2 * ms, .keys = 1000, .earlier_keys = 1000};
    same.committed(work);
    work.earlier_keys *= i;
    fresh.committed(work);
  }
  CHECK(same.range_bytes({1000 * megabyte}) > 7 * megabyte);
  CHECK(fresh.range_bytes({1000 * megabyte}) == Approx(2 * megabyte).margin(1));
  // Each core still gets a share of the rest.
  CHECK(same.range_bytes({12 * megabyte}) == Approx(3 * megabyte).margin(1));
}

TEST_CASE("the owner goes alone when handing over items does not pay, and tries again after twice as much input") {
  FlowPlan cheap = plan_after_a_megabyte(2, true), dear = plan_after_a_megabyte(2, true);
  commit_splits(cheap, 100, 4 * ms);
  commit_splits(dear, 100, 6 * ms);
  CHECK(cheap.wants_splits());
  CHECK_FALSE(dear.wants_splits());
  dear.owner_read(13 * megabyte, 130 * ms);
  CHECK_FALSE(dear.wants_splits());
  dear.owner_read(megabyte, 10 * ms);
  CHECK(dear.wants_splits());
}

TEST_CASE("the owner goes alone when it is slower with splits, but not after one stall") {
  FlowPlan slow = plan_after_a_megabyte(2, false), stalled = plan_after_a_megabyte(2, false);
  commit_splits(slow, 12, 6 * ms, 12 * ms);
  CHECK_FALSE(slow.wants_splits());
  commit_splits(stalled, 100, 6 * ms, 7 * ms);
  commit_splits(stalled, 1, 6 * ms, 150 * ms);
  CHECK(stalled.wants_splits());
}

TEST_CASE("the owner goes alone when parts are so large that merging them would take as long as reading") {
  FlowPlan plan = plan_after_a_megabyte(16, false);
  for (int i = 0; i < 6; ++i) plan.committed({.bytes = megabyte, .read_ns = 10 * ms, .copy_ns = 4 * ms});
  CHECK_FALSE(plan.wants_splits());
}

TEST_CASE("splits that cost next to nothing go on while other programs keep the cores busy") {
  FlowPlan plan = plan_after_a_megabyte(2, false);
  commit_splits(plan, 100, ms, 30 * ms);
  CHECK(plan.wants_splits());
}

TEST_CASE("a flow that is as quick as reading is not split, unless it waits for its files to be unpacked") {
  FlowPlan plan(2, false, {});
  plan.owner_read(40 * megabyte, 10 * ms);
  CHECK_FALSE(plan.wants_splits());
  plan.owner_waited(100 * ms);
  CHECK(plan.wants_splits());
}

TEST_CASE("the owner goes alone when most guesses fail, but not when some do") {
  FlowPlan plan = plan_after_a_megabyte(2, false);
  for (int i = 0; i < 50; ++i) {
    plan.guess_failed();
    commit_splits(plan, 1, 0);
  }
  CHECK(plan.wants_splits());
  for (int i = 0; i < 4; ++i) plan.guess_failed();
  CHECK_FALSE(plan.wants_splits());
}

TEST_CASE("large values are copied to mappers only once the flow has run ten times as long") {
  FlowPlan plan = plan_after_a_megabyte(2, false);
  CHECK_FALSE(plan.affords_mapper(50 * ms));
  plan.owner_read(megabyte, 490 * ms);
  CHECK(plan.affords_mapper(50 * ms));
  plan.mapper_was_made(50 * ms);
  CHECK_FALSE(plan.affords_mapper(50 * ms));
}

TEST_CASE("splits for agents grow to a quarter of a second, and shrink towards the end") {
  FlowPlan plan = plan_after_a_megabyte(2, false);
  plan.set_mappers(2, 8);
  CHECK(plan.range_bytes({100'000 * megabyte}) == Approx(2 * megabyte).margin(1));
  commit_splits(plan, 500, 0);
  CHECK(plan.range_bytes({100'000 * megabyte}) == Approx(25 * megabyte).margin(1));
  CHECK(plan.range_bytes({200 * megabyte}) == Approx(5 * megabyte).margin(1));
  CHECK(plan.range_bytes({megabyte}) == Approx(megabyte).margin(1));
}

TEST_CASE("a short flow starts no agents, and large values make it need longer") {
  const FlowPlan plan = plan_after_a_megabyte(2, false);
  CHECK(plan.mappers_worth_starting({5 * megabyte}, 0) == 0);
  CHECK(plan.mappers_worth_starting({1005 * megabyte}, 0) == 100);
  CHECK(plan.mappers_worth_starting({1005 * megabyte}, 100 * megabyte) == 5);
}

TEST_CASE("text that is quick to read is only worth sending while it is packed") {
  FlowPlan quick = plan_after_a_megabyte(2, false), slow(2, false, {});
  CHECK_FALSE(quick.is_worth_sending(false));
  CHECK(quick.is_worth_sending(true));
  slow.owner_read(megabyte, 20 * ms);
  CHECK(slow.is_worth_sending(false));
}

TEST_CASE("whether packed files are worth sending depends on how well they were packed") {
  // At 2 ns for each byte of text, the usual ratio of 5 does not reach the 16 ns that make sending pay.
  FlowPlan plan(1, false, {});
  plan.owner_read(10'000'000, 20 * ms);
  CHECK_FALSE(plan.is_worth_sending(true));
  plan.owner_unpacked(0, 1'000'000);
  CHECK_FALSE(plan.is_worth_sending(true));
  plan.owner_unpacked(10'000, 1'000'000);
  CHECK(plan.is_worth_sending(true));
  CHECK_FALSE(plan.is_worth_sending(false));
  CHECK(plan.expected_ns({.bytes = 1'000'000, .is_packed = true}) == 200 * ms);
  CHECK(plan.mappers_worth_starting({.bytes = 1'000'000, .is_packed = true}, 0) == 2);
  plan.owner_unpacked(1'000'000, 1'000'000);
  CHECK_FALSE(plan.is_worth_sending(true));
}

TEST_CASE("one result of an agent that takes as long to merge as to compute ends the splitting") {
  FlowPlan plan = plan_after_a_megabyte(2, false);
  plan.committed({.bytes = 25 * megabyte, .result_bytes = megabyte, .read_ns = 250 * ms, .merge_ns = 100 * ms});
  CHECK_FALSE(plan.abandons_splits());
  plan.committed({.bytes = 25 * megabyte, .result_bytes = megabyte, .read_ns = 250 * ms, .merge_ns = 240 * ms});
  CHECK(plan.abandons_splits());
}

TEST_CASE("large results of short splits lead to longer splits first") {
  FlowPlan here = plan_after_a_megabyte(2, false), there = plan_after_a_megabyte(2, false);
  commit_splits(here, 6, 6 * ms, 12 * ms);
  CHECK(here.wants_splits());
  CHECK(here.split_bytes() == Approx(2 * megabyte).margin(1));
  there.set_mappers(0, 2);
  for (int i = 0; i < 10; ++i)
    there.committed(
        {.bytes = megabyte, .result_bytes = megabyte, .read_ns = 10 * ms, .merge_ns = 10 * ms, .elapsed_ns = 15 * ms});
  CHECK(there.wants_splits());
  CHECK(there.range_bytes({1000 * megabyte}) == Approx(25 * megabyte).margin(1));
}

TEST_CASE("a busy machine neither shortens splits nor gives up its agents, but allows them more time") {
  const auto plan_with = [](std::uint64_t crowding) {
    FlowPlan plan = plan_after_a_megabyte(2, false);
    plan.set_mappers(0, 16);
    for (int i = 0; i < 100; ++i)
      plan.committed({.bytes = 2 * megabyte,
                      .result_bytes = 1000,
                      .read_ns = crowding * 20 * ms,
                      .copy_ns = crowding * 3 * ms,
                      .merge_ns = ms,
                      .elapsed_ns = crowding * 4 * ms,
                      .stalled_ns = (crowding - 1) * 23 * ms});
    return plan;
  };
  const FlowPlan idle = plan_with(1), busy = plan_with(8);
  CHECK(busy.wants_splits());
  CHECK(busy.range_bytes({1000 * megabyte}) == Approx(idle.range_bytes({1000 * megabyte})).epsilon(0.01));
  CHECK(busy.allowed_ns({megabyte}) == Approx(8 * idle.allowed_ns({megabyte})).epsilon(0.01));
}

TEST_CASE("many cores get few splits until the first results are known, and then no shorter ones than 32 cores") {
  FlowPlan plan = plan_after_a_megabyte(256, false);
  CHECK(plan.window() == 12);
  commit_splits(plan, 300, 0);
  CHECK(plan.window() == 768);
  CHECK(plan.split_bytes() == megabyte / 4);
  CHECK_FALSE(plan.wants_long_ranges());
  plan.committed({.bytes = megabyte, .read_ns = 10 * ms, .merge_ns = 2 * ms, .keys = 1000, .earlier_keys = 1000});
  CHECK(plan.wants_long_ranges());
}

TEST_CASE("after many agents, the owner goes alone for as long as the flow has run, not for as many bytes") {
  FlowPlan plan = plan_after_a_megabyte(2, false);
  plan.set_mappers(0, 100);
  commit_splits(plan, 1000, 0, ms / 10);
  plan.go_alone();
  plan.owner_read(10 * megabyte, 100 * ms);
  CHECK_FALSE(plan.wants_splits());
  plan.owner_read(2 * megabyte, 20 * ms);
  CHECK(plan.wants_splits());
}

TEST_CASE("a mapper may take longer for a long split than for a short one, also when splits are forced") {
  for (const std::size_t forced_bytes : {0UL, 4000UL}) {
    FlowPlan plan(1, false, m31::vm::SplitSizes::for_tests(forced_bytes));
    plan.owner_read(megabyte, 1000 * ms);
    CHECK(plan.patience().is_over(100, 500 * ms));
    CHECK_FALSE(plan.patience().is_over(megabyte / 8, 500 * ms));
  }
}

TEST_CASE("a flow over held texts stays at the holders unless its results are larger than its input") {
  const auto stays_with = [](std::uint64_t result_bytes) {
    FlowPlan plan(2, true, {});
    plan.texts_are_held();
    plan.owner_read(megabyte / 8, ms / 100);
    plan.set_mappers(0, 5);
    for (int i = 0; i < 20 && plan.wants_splits(); ++i)
      plan.committed({.bytes = megabyte, .result_bytes = result_bytes, .read_ns = ms, .merge_ns = 9 * ms});
    return plan.wants_splits();
  };
  CHECK(stays_with(megabyte / 2));
  CHECK_FALSE(stays_with(2 * megabyte));
}

TEST_CASE("the ranges of mappers with a limit fit into it, also over held texts") {
  FlowPlan plan(2, false, {});
  if (GENERATE(false, true)) plan.texts_are_held();
  plan.owner_read(100 * megabyte, 10 * ms);
  plan.set_mappers(0, 3);
  CHECK(plan.range_bytes({1000 * megabyte}) > 6 * megabyte);
  plan.restrict_to(1, 6 * megabyte);
  CHECK(plan.range_bytes({1000 * megabyte}) == 2 * megabyte);
}

TEST_CASE("cuts that fall into quoted cells are repeated at once while the owner is in the first stored chunk") {
  FlowPlan plan(2, false, {});
  plan.texts_are_held();
  plan.owner_read(96 << 10, ms / 100);
  for (int i = 0; i < 30; ++i) {
    plan.cut_was_in_vain();
    plan.owner_read(plan.portion_bytes(), ms / 100);
    REQUIRE(plan.wants_splits());
  }
  CHECK(plan.bytes_read() < 256 << 10);
}

TEST_CASE("a long table gets its mappers sooner, also if their values are large") {
  for (const bool is_long : {false, true}) {
    FlowPlan plan(2, false, {});
    plan.rows_may_be_typed((is_long ? 50 : 1) * megabyte);
    plan.owner_read(megabyte / 8, 2 * ms);
    CHECK(plan.wants_splits() == is_long);
    CHECK(plan.affords_mapper(ms) == is_long);
  }
}
