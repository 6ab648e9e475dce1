// Measures what verifying adds to restoring a state. Each line has a name, the bytes of the state, and the median times
// of restoring and of verifying it, in nanoseconds.
#include <algorithm>
#include <chrono>
#include <cstdio>

#include "kernel/vm/verify.h"
#include "tests/kernel/vm/whole_program.h"

namespace m31::test {
namespace {

struct Sample {
  const char *name, *value;
  int rounds;
};
constexpr Sample samples[] = {
    {"small", "[1, 2, 3]", 20'001},
    {"numbers", "list(0..1_000_000)", 21},
    {"records", "[{id: i, name: show(i), tags: [i]} for i in 0..100_000]", 21},
    {"map", "[show(i): i for i in 0..100_000]", 21},
    {"table", "csv(\"a,b\\n\" + repeat(\"1,x\\n\", 100_000))", 21},
};

long median_of(std::vector<std::chrono::nanoseconds> times) {
  std::ranges::sort(times);
  return times[times.size() / 2].count();
}

bool measure(const Sample& sample) {
  using Clock = std::chrono::steady_clock;
  Programs programs;
  programs.host.block_receives = true;
  const std::string source = std::string("fn wait(r: Receiver[Int]):\n  value = ") + sample.value +
                             "\n  n = r.recv()\n  n + len(value)\nwait(chan(Int)[1])";
  const auto checked = programs.program.check(std::make_shared<syntax::Source>("bench", source), programs.environment);
  if (!checked.ok()) return std::fprintf(stderr, "%s\n", checked.diagnostics.front().message.c_str()), false;
  const std::unique_ptr<vm::Fibril, void (*)(vm::Fibril*)> earlier(
      vm::make_fibril(programs.code.generate(checked.cell), {}), vm::destroy);
  run_to_end(*earlier, programs.host);
  std::vector<vm::HostObject*> handles;
  const std::string bytes = vm::serialise(*earlier, handles);
  const auto find = [](void* code, std::string_view identity, std::uint64_t) {
    return static_cast<code::Code*>(code)->find(identity);
  };
  std::vector<std::chrono::nanoseconds> restoring, verifying;
  for (int round = 0; round < sample.rounds; ++round) {
    const auto began = Clock::now();
    vm::Fibril* const restored = vm::restore(bytes, find, &programs.code, handles, {}, types::Writer::foreign).value();
    const auto between = Clock::now();
    vm::Reach reach(*earlier);
    const bool is_valid = vm::verify(*restored, reach).empty();
    verifying.push_back(Clock::now() - between);
    restoring.push_back(between - began);
    vm::destroy(restored);
    if (!is_valid) return false;
  }
  std::printf("%s %zu %ld %ld\n", sample.name, bytes.size(), median_of(restoring), median_of(verifying));
  return true;
}

}  // namespace
}  // namespace m31::test

int main() try {
  return std::ranges::all_of(m31::test::samples, m31::test::measure) ? 0 : 1;
} catch (const std::exception& error) {
  std::fprintf(stderr, "%s\n", error.what());
  return 1;
}
