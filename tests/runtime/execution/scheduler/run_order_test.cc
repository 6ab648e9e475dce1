// Who runs before whom, and where: those that were woken, those that compute, those whose slices are long.
#include <catch2/catch.hpp>

#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/run_queue.h"
#include "tests/runtime/conversation.h"

using namespace m31::runtime;

TEST_CASE("who was woken goes before those that compute, until these have waited for long", "[run_order]") {
  FibrilRecord computes[3], woken[3];
  RunQueue queue;
  for (FibrilRecord& each : computes) queue.push_busy(&each);
  for (FibrilRecord& each : woken) queue.push(&each);
  CHECK(queue.size() == 6);
  CHECK(queue.pop(0) == &woken[0]);
  CHECK(queue.pop(0) == &woken[1]);
  queue.push(&woken[0]);
  // A second later they take turns.
  constexpr std::uint64_t later_ns = 1'000'000'000;
  CHECK(queue.pop(later_ns) == &computes[0]);
  CHECK(queue.pop(later_ns) == &woken[2]);
  CHECK(queue.pop(later_ns) == &computes[1]);
  CHECK(queue.pop(later_ns) == &woken[0]);
  CHECK(queue.pop(later_ns) == &computes[2]);
  CHECK(queue.empty());
  CHECK(queue.pop(later_ns) == nullptr);
}

TEST_CASE("sandboxes take turns, however many fibrils one has", "[run_order]") {
  FibrilRecord crowd[4], neighbour[2];
  RunQueue queue;
  for (FibrilRecord& each : crowd) {
    each.group = RunQueue::group_of(5);
    queue.push(&each);
  }
  for (FibrilRecord& each : neighbour) queue.push(&each);
  for (FibrilRecord* expected : {&neighbour[0], &crowd[0], &neighbour[1], &crowd[1]}) CHECK(queue.pop(0) == expected);
  // Those that were only looked at go back to where they stood.
  RunQueue looked_at;
  looked_at.push(queue.pop(0));
  queue.put_before(looked_at);
  CHECK(queue.size() == 2);
  CHECK(queue.pop(0) == &crowd[2]);
  CHECK(queue.pop(0) == &crowd[3]);
  CHECK(queue.empty());
}

TEST_CASE("fibrils whose slices no fuel ends in time come to the long-running workers, and their answers back", "[run_order]") {
  auto node = make_node({.processors = 2});
  Conversation c(node);
  const auto long_running_workers = [&] {
    int found = 0;
    for (std::uint16_t i = 0; i < node->scheduler().processor_count(); ++i) found += node->scheduler().processor(i).worker_kind() == WorkerKind::long_running;
    return found;
  };
  CHECK(c.eval("fn shown(n: Int) -> Int: len(show([x for x in 0..n]))\nsys.gather([sys.spawn(shown, [3]) for _ in 0..3])") == Outcome::ok);
#if !defined(M31_TORMENT) && !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
  constexpr const char* much = "300000";
#else
  constexpr const char* much = "20000";
#endif
  const std::string program = "print(sys.gather([sys.spawn(shown, [" + std::string(much) + "]) for _ in 0..4]) | uniq | count)";
  // The first slice shows what they are; a second time they begin there.
  for (int i = 0; i < 2; ++i) {
    CHECK(c.eval(program) == Outcome::ok);
    INFO(c.error << c.diagnostics);
    CHECK(c.output == "1\n");
  }
#ifndef M31_TORMENT   // where slices are never detached
  CHECK(long_running_workers() > 0);
#else
  CHECK(long_running_workers() == 0);
#endif
}

TEST_CASE("with one processor everybody shares it", "[run_order]") {
  auto node = make_node({.processors = 1});
  Conversation c(node);
  CHECK(c.eval("fn shown(n: Int) -> Int: len(show([x for x in 0..n]))\nprint(sys.gather([sys.spawn(shown, [20000]) for _ in 0..4]) | count)") == Outcome::ok);
  CHECK(c.output == "4\n");
  CHECK(node->scheduler().processor_count() == 1);
}
