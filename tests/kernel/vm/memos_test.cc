// What is the same for each row is computed once. The work is counted in fuel and in copied bytes, and the values are
// tested in tests/lang/optimiser.
#include <catch2/catch.hpp>

#include "kernel/vm/heap.h"
#include "tests/kernel/vm/whole_program.h"

#ifndef M31_TORMENT  // There, collections are most of the work.
TEST_CASE("memos: four times the rows take less than six times the fuel") {
  const std::string question = GENERATE(
      as<std::string>(), "t | filter(r => r.x > t.meanBy(.x))", "t | map(r => r.x / (t | map(.x) | sum)) | sum",
      "[r for r in t if r.x > t.meanBy(.x)]", "k = 0\nfor r in t: if r.x == t.maxBy(.x).x: k += 1",
      "fn big(r): r.x > median([each.x for each in t])\nt | count(big)",
      "fn shares(ys): ys | map(y => y / sum(ys | map(z => z * 2)))\nshares(xs)",
      "fn shares(ys): [ys[i] - mean(ys) for i in 0..len(ys)]\nshares(xs) | sum", "t | map(r => t.countBy(.s)[r.s])",
      "t | groupBy(r => r.x % 2) | mapValues(g => g | count(r => r.x > g.meanBy(.x)))",
      "t | count(r => r.s in (t | map(.s)))", "names = t | map(.s)\nt | count(r => names.contains(r.s))",
      "names: Any = t | map(.s)\nt | count(r => r.s not in names)",
      "pairs = t | map(r => (r.s, r.x))\nt | count(r => (r.s, r.x) in pairs)");
  const auto slices = [&](int n) {
    const std::string table =
        "xs = list(0.." + std::to_string(n) + ")\nt: List[Any] = [{x, s: \"name \\(x)\"} for x in xs]\n";
    int count = 1;
    const auto counts = [](void* counter, m31::vm::Fibril* fibril, m31::vm::RunStatus) {
      ++*static_cast<int*>(counter);
      return fibril;
    };
    const m31::test::Outcome outcome = m31::test::Programs().run(table + question, 2'000, counts, &count);
    INFO(outcome.text.substr(0, 200));
    REQUIRE(outcome.status == m31::vm::RunStatus::done);
    return count;
  };
  INFO(question);
  CHECK(slices(8'000) < 6 * slices(2'000));
}
#endif

TEST_CASE("memos: a list that keeps changing is only copied a few times") {
  const std::string use = GENERATE(as<std::string>(), "n += above(k)", "if 0 in xs: n += k");
  const std::string program =
      "xs = list(0..8192)\nn = 0\nfn start():\n  for i in 0..9: if xs[i] >= 0: return i\n  0\nfn above(k): k + "
      "start()\n"
      "for i in 1..=200:\n  xs[i] = i\n  for k in 0..40: " +
      use + "\nn";
  const std::uint64_t before = m31::vm::bytes_copied_before_changes();
  CHECK(m31::test::Programs().run(program).text == "156000");
  CHECK(m31::vm::bytes_copied_before_changes() - before < 30 * sizeof(m31::vm::Slot) * 8192);
}
