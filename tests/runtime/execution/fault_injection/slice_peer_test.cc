// A suspended fibril goes on in a separately started process, which gets its cells, checks them and
// compiles them again.
#include "kernel/shipping/packer.h"
#include "runtime/execution/fault_injection/slice_peer.h"

#include <catch2/catch.hpp>
#include <cstdlib>
#include <memory>

#include "kernel/checker/program.h"
#include "runtime/execution/fault_injection/torment.h"
#include "tests/runtime/conversation.h"
#include "tests/support/places.h"

using namespace m31;
using namespace m31::runtime;

namespace {

const std::string peer_program = tests::build_path("m31d");

struct Compiled final : CodeSource {
  types::Program program;
  code::Code code;
  const core::FnInstance* cell = nullptr;
  shipping::Piece::Ptr piece;
  int exports = 0;

  explicit Compiled(std::string text) {
    auto checked = program.check(std::make_shared<const syntax::Source>("<test>", std::move(text)), {});
    REQUIRE(checked.ok());
    cell = checked.cell;
    piece = shipping::Packer(program).pack(checked);
  }
  std::optional<std::string> exported_cell(std::size_t index) override {
    if (index > 0) return std::nullopt;
    ++exports;
    shipping::SentPieces none;
    return shipping::bundle_of({&piece, 1}, none);
  }
  const code::FnCode* find(std::string_view identity) override { return code.find(identity); }
  std::string listing(std::string_view) override { return {}; }
};

}  // namespace

TEST_CASE("a fibril's slices run in another process and its state comes back", "[slice_peer]") {
  constexpr std::int64_t count = is_tormented ? 200 : 1'000'000;
  Compiled compiled("fn add(xs: List[Int], n: Int) -> Int: xs[0] + n\n"
                    "total = 0\nxs = [1]\nfor i in 0.." + std::to_string(count) + ": total = total + add(xs, i)\ntotal");
  SlicePeer peer(peer_program);
  vm::Fibril* fibril = vm::make_fibril(compiled.code.generate(compiled.cell), {});
  int slices = 0;
  while (peer.run(fibril, 1, compiled)) ++slices;
  CHECK(slices > 5);
  CHECK(compiled.exports == 1);

  struct NoHost final : vm::Host {
    vm::HostStatus make_channel(vm::HostCall&, std::uint32_t) override { return vm::HostStatus::blocked; }
    vm::HostStatus send(vm::HostCall&) override { return vm::HostStatus::blocked; }
    vm::HostStatus receive(vm::HostCall&) override { return vm::HostStatus::blocked; }
    vm::HostStatus close(vm::HostCall&) override { return vm::HostStatus::blocked; }
    vm::HostStatus spawn(vm::HostCall&, const code::FnCode*) override { return vm::HostStatus::blocked; }
    vm::HostStatus parent(vm::HostCall&, bool) override { return vm::HostStatus::blocked; }
    vm::HostStatus select(vm::HostCall&, std::uint32_t) override { return vm::HostStatus::blocked; }
    vm::HostStatus operation(vm::HostCall&, std::string_view) override { return vm::HostStatus::blocked; }
  } host;
  vm::RunStatus status = vm::RunStatus::yielded;
  while (status == vm::RunStatus::yielded) status = vm::run(*fibril, host, 1000);
  REQUIRE(status == vm::RunStatus::done);
  CHECK(data::equal(vm::result_datum(*fibril), data::Datum::of_int(count * (count + 1) / 2)));
  vm::destroy(fibril);
}

#ifdef M31_TORMENT
namespace {

struct Variable {                       // of the environment, while it lives
  std::string name;
  Variable(std::string n, const std::string& value) : name(std::move(n)) { ::setenv(name.c_str(), value.c_str(), 1); }
  ~Variable() { ::unsetenv(name.c_str()); }
};

const char* programs[][2] = {
    {"fn work(n: Int): n * n\nprint(sys.gather([sys.spawn(work, [n]) for n in 0..10]))", "[0, 1, 4, 9, 16, 25, 36, 49, 64, 81]\n"},
    {"fn echo():\n  while True:\n    n: Int = PARENT.recv()\n    if n == 0: break\n    PARENT.send(n * 2)\n"
     "s, r = sys.spawn(echo, [])\ntotal = 0\nfor n in 1..=10:\n  s.send(n)\n  total += r.recv()\ns.send(0)\nprint(total)", "110\n"},
    {"fn child(n: Int):\n  s, r = chan(String, 2)\n  s.send(\"n\\(n)\")\n  PARENT.send(r.recv() + \"!\")\n"
     "cs = [sys.spawn(child, [n]) for n in 0..5]\nprint(cs | map(c => c[1].recv()))",
     "[\"n0!\", \"n1!\", \"n2!\", \"n3!\", \"n4!\"]\n"},
};

}  // namespace

TEST_CASE("programs give the same when every slice runs in another process", "[slice_peer]") {
  Variable peer("M31_TORMENT_PEER", peer_program);
  for (const auto& [text, expected] : programs) {
    auto c = Conversation::alone();
    CHECK(c.eval(text) == Outcome::ok);
    INFO(text << c.error << c.diagnostics);
    CHECK(c.output == expected);
  }
}

TEST_CASE("programs give the same when their fibrils die and are started again", "[slice_peer]") {
  for (int seed = 1; seed <= 20; ++seed) {
    Variable kill("M31_TORMENT_KILL", std::to_string(seed));
    Variable delay("M31_TORMENT_DELAY", std::to_string(seed));
    for (const auto& [text, expected] : programs) {
      auto c = Conversation::alone();
      INFO("seed " << seed << "\n" << text);
      CHECK(c.eval(text) == Outcome::ok);
      CHECK(c.output == expected);
    }
  }
}
#endif
