// The driver `sh`: programs in a jail, or the refusal where there is none.
#include <signal.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <fstream>
#include <thread>

#include "tests/runtime/drivers/driver_stage.h"
#include "tests/support/places.h"
#include "tests/support/waiting.h"

using namespace m31;
using namespace m31::runtime;
using namespace m31::runtime::test;
using namespace std::chrono_literals;

namespace {

struct ShStage {
  IoThread io;
  std::unique_ptr<Driver> sh;

  explicit ShStage(std::string jail = tests::build_path("m31-jail")) : sh(make_sh_driver(io, std::move(jail))) {}
  std::future<Reply> ask_for(std::string_view command, bool jailed, std::string_view input = "", std::uint64_t fibril = 1, const char* operation = "sh.text") {
    return ask(*sh, operation, {text_of(input), text_of(command), data::Datum::of_bool(jailed)}, fibril);
  }
  std::string text(std::string_view command, bool jailed, std::string_view input = "") {
    Reply reply = ask_for(command, jailed, input).get();
    return reply ? std::string(reply->text.view()) : failure_of(reply);
  }
  bool has_jail() {
    const std::string said = text("true", true);
    if (said.empty()) return true;
    CHECK(said.starts_with("Denied: sh: programs run in a jail, but no jail can be created here: "));
    return false;
  }
};

}  // namespace

TEST_CASE("input, output and status of a program, free and in a jail") {
  ShStage stage;
  for (bool jailed : {false, true}) {
    if (jailed && !stage.has_jail()) break;
    CAPTURE(jailed);
    CHECK(stage.text("sort", jailed, "b\na\n") == "a\nb\n");
    CHECK(stage.text("echo no >&2; exit 7", jailed) == "ShellError: `echo no >&2; exit 7` ended with status 7: no");
    CHECK(stage.text("kill -15 $$", jailed) == "ShellError: `kill -15 $$` ended with signal 15");
    CHECK(stage.text("/nowhere/program", jailed).starts_with("ShellError: "));
    Reply run = stage.ask_for("echo out; echo err >&2; exit 300", jailed, "", 1, "sh.run").get();
    REQUIRE(run);
    CHECK(run->items[0].integer == 300 % 256);
    CHECK(run->items[1].text.view() == "out\n");
    CHECK(run->items[2].text.view() == "err\n");
  }
}

TEST_CASE("a jail that cannot be had is refused with what is missing, and what to write") {
  ShStage stage("/no/such/m31-jail");
  CHECK(stage.text("true", true) ==
        "Denied: sh: programs run in a jail, but no jail can be created here: cannot start /no/such/m31-jail: No such file or directory; "
        "`sh(\"..\", jail: False)` runs this program without one");
  CHECK(stage.text("echo free", false) == "free\n");
}

TEST_CASE("a program that runs into the restrictions of its jail is told of them") {
  ShStage stage;
  if (!stage.has_jail()) return;
  CHECK(stage.text("touch /etc/m31-new", true) ==
        "ShellError: `touch /etc/m31-new` ended with status 1: touch: cannot touch '/etc/m31-new': Read-only file system "
        "(it ran in a jail: it can write only in $TMPDIR and has no network; `jail: False` runs it without a jail)");
  CHECK(stage.text("echo other >&2; exit 1", true).ends_with(": other"));
}

TEST_CASE("a cancelled call takes its program with it, and no other") {
  ShStage stage;
  for (bool jailed : {false, true}) {
    if (jailed && !stage.has_jail()) break;
    CAPTURE(jailed);
    auto doomed = stage.ask_for("sleep 86400; true", jailed, "", 7);
    auto other = stage.ask_for("sleep 0.3; echo fine", jailed, "", 8);
    m31::tests::let_time_pass(100ms);
    stage.sh->cancel(7);
    CHECK(failure_of(doomed.get()) == "Killed: cancelled");
    CHECK(other.get()->text.view() == "fine\n");
  }
}

TEST_CASE("nothing of ours is open in a program") {
  ShStage stage;
  for (bool jailed : {false, true}) {
    if (jailed && !stage.has_jail()) break;
    CAPTURE(jailed);
    CHECK(stage.text("for fd in 3 4 5 6 7 8 9; do test -e /proc/$$/fd/$fd && echo $fd; done; true", jailed) == "");
  }
}

TEST_CASE("many programs, one after the other and at once") {
  ShStage stage;
  const bool jailed = stage.has_jail();
  std::vector<std::future<Reply>> replies;
  for (int i = 0; i < 40; ++i) replies.push_back(stage.ask_for("echo " + std::to_string(i), jailed, "", static_cast<std::uint64_t>(i)));
  for (int i = 0; i < 40; ++i) CHECK(replies[static_cast<std::size_t>(i)].get()->text.view() == std::to_string(i) + "\n");
}

TEST_CASE("programs that run when the node stops are answered and killed") {
  std::vector<std::future<Reply>> replies;
  {
    ShStage stage;
    const bool jailed = stage.has_jail();
    for (std::uint64_t i = 0; i < 12; ++i) replies.push_back(stage.ask_for("sleep 86400", jailed, "", i));
    m31::tests::let_time_pass(100ms);
  }
  for (auto& reply : replies) CHECK(failure_of(reply.get()).starts_with("Killed: "));
}
