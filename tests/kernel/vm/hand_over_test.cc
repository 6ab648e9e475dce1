#include "kernel/vm/hand_over.h"

#include <catch2/catch.hpp>

#include "kernel/vm/layout.h"
#include "kernel/vm/message.h"
#include "tests/kernel/vm/whole_program.h"

namespace m31::test {
namespace {

// Hands each message over to the heap that it came from, and notes whether its array has stayed where it was.
struct HandingHost final : LoneHost {
  std::vector<bool> was_handed_over;

  vm::HostStatus send(vm::HostCall& call) override {
    vm::Heap& heap = vm::heap_of(call.fibril);
    const vm::Slot* const items = vm::items_of(call.args[1]);
    const std::size_t bytes_before = heap.outside_bytes;
    vm::Message* const message = vm::hand_over(heap, call.args[1]);
    was_handed_over.push_back(message != nullptr);
    if (message) {
      CHECK(vm::held_bytes(message) >= bytes_before - heap.outside_bytes);
      CHECK(vm::items_of(vm::attach(heap, message)) == items);
    }
    *call.result = 0;
    return vm::HostStatus::done;
  }
};

}  // namespace

TEST_CASE("a large list is handed over only if nothing else refers to it") {
  Programs programs;
  const auto checked = programs.program.check(std::make_shared<syntax::Source>("test", R"(
fn f(s: Sender[List[Int]]) -> Int:
  xs = list(0..100_000)
  s.send(xs)
  s.send(xs)
  s.send(list(0..1000))
  holder = [list(0..100_000)]
  s.send(holder[0])
  len(holder)
s, r = chan(List[Int])
global = list(0..100_000)
s.send(global)
f(s))"),
                                              programs.environment);
  REQUIRE(checked.ok());
  HandingHost host;
  vm::Fibril* const fibril = vm::make_fibril(programs.code.generate(checked.cell), {});
  CHECK(run_to_end(*fibril, host) == vm::RunStatus::done);
  CHECK(host.was_handed_over == std::vector{false, false, true, false, false});
  vm::destroy(fibril);
}

}  // namespace m31::test
