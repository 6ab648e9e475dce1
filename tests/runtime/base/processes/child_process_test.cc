#include "runtime/base/processes/child_process.h"

#include <fcntl.h>

#include <catch2/catch.hpp>

namespace m31::runtime {
namespace {

HelperCommand script(const std::string& text) { return {{"/bin/sh", {"sh", "-c", text}}}; }

TEST_CASE("a helper inherits neither descriptors nor variables") {
  const Fd inherited(::fcntl(STDERR_FILENO, F_DUPFD, 7));
  ChildProcess helper;
  REQUIRE(helper.start(script("[ -z \"$HOME\" ] && [ ! -e /dev/fd/" + std::to_string(inherited.get()) + " ]")));
  CHECK(ending_text(helper.wait()) == "ended with status 0");
}

TEST_CASE("two descriptors can trade places in the child") {
  const Fd zero(::open("/dev/zero", O_RDONLY | O_CLOEXEC)), root(::open("/", O_RDONLY | O_CLOEXEC));
  HelperCommand command =
      script("[ -d /dev/fd/" + std::to_string(zero.get()) + " ] && [ -c /dev/fd/" + std::to_string(root.get()) + " ]");
  command.process.descriptors = {{zero.get(), root.get()}, {root.get(), zero.get()}};
  ChildProcess helper;
  REQUIRE(helper.start(command));
  CHECK(helper.wait() == 0);
}

TEST_CASE("a missing program is an error of the start") {
  ChildProcess helper;
  CHECK(helper.start({{"/no/such/program", {"program"}}}).error() == ENOENT);
  CHECK(helper.has_ended());
}

TEST_CASE("a supervised helper is restarted after its death") {
  EventLoop loop;
  ChildProcess helper;
  std::vector<std::string> events;
  const auto came = [&](std::string_view frame) {
    events.emplace_back(frame);
    helper.kill();
  };
  REQUIRE(helper.supervise(loop, script("exec cat >&0"),
                           {100, came, [&](int status) { events.push_back(ending_text(status)); },
                            [&] { helper.frames()->send("second"); }}));
  helper.frames()->send("first");
  loop.run_until([&] { return events.size() >= 3; });
  CHECK(events == std::vector<std::string>{"first", "was killed by signal 9", "second"});
}

TEST_CASE("an oversized frame or a missed deadline ends a helper, whose handler may destroy it") {
  EventLoop loop;
  auto helper = std::make_unique<ChildProcess>();
  std::string ending;
  const auto ended = [&](int status) {
    helper.reset();
    ending = ending_text(status);
  };
  REQUIRE(
      helper->supervise(loop, script("exec cat >&0"), {4, [](std::string_view) { FAIL("a frame has come"); }, ended}));
  SECTION("frame") { helper->frames()->send("too long"); }
  SECTION("deadline") { helper->abandon_after({}); }
  loop.run_until([&] { return !helper; });
  CHECK(ending == "was killed by signal 9");
}

}  // namespace
}  // namespace m31::runtime
