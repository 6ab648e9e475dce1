// A driver that fails: its caller gets an error value, other callers and drivers notice nothing, and the next call finds a new one.
#include <stdlib.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <new>
#include <stdexcept>

#include "runtime/drivers/call_queue.h"
#include "runtime/execution/node/node.h"
#include "tests/runtime/conversation.h"
#include "tests/runtime/drivers/driver_stage.h"

using namespace m31;
using namespace m31::runtime;
using namespace m31::runtime::test;
using namespace std::chrono_literals;

namespace {

// Serves host.read: what it is asked to do.
class Brittle final : public Driver {
 public:
  Brittle(IoThread& io, int number) : io_(io), number_(number), queue_(io, 4, [this](NativeFibril& self, const Call& call) { return perform(self, call); }) {}
  ~Brittle() override { io_.stop(); }
  std::string_view name() const override { return "host"; }
  void call(Call call, Answer answer) override { queue_.call(std::move(call), std::move(answer)); }
  void cancel(std::uint64_t fibril) override { queue_.cancel(fibril); }
  bool has_failed() const override { return queue_.has_failed(); }

 private:
  Reply perform(NativeFibril& self, const Call& call) {
    const std::string_view wish = call.args[0].text.view();
    if (wish == "throw") throw std::runtime_error("a wheel came off");
    if (wish == "throw in the pool") self.run_blocking(io_.pool(), [] { throw std::bad_alloc(); });
    if (wish == "throw an int") throw 7;
    if (wish == "wait") self.sleep_until(deadline_after(200ms));
    if (wish == "wait and throw") {
      self.sleep_until(deadline_after(100ms));
      throw std::runtime_error("a wheel came off late");
    }
    return text_of("driver " + std::to_string(number_));
  }

  IoThread& io_;
  const int number_;
  CallQueue queue_;
};

NodeOptions with_brittle_host(std::shared_ptr<int> made) {
  NodeOptions options = options_of_build();
  options.make_driver = [made](std::string_view name, Node& node) -> std::unique_ptr<Driver> {
    if (name != "host") return nullptr;
    return std::make_unique<Brittle>(node.io(), ++*made);
  };
  return options;
}

}  // namespace

TEST_CASE("what a driver throws is an error value of its caller, and the driver is made anew") {
  auto made = std::make_shared<int>(0);
  auto talk = Conversation::alone(with_brittle_host(made));
  CHECK(talk.eval("host.read(\"a\")") == Outcome::ok);
  CHECK(talk.value == "\"driver 1\"");
  CHECK(talk.eval("try: host.read(\"throw\")\ncatch (e: errors.IoError): e.message") == Outcome::ok);
  CHECK(talk.value == "\"host.read: its driver failed (a wheel came off) and is started again\"");
  CHECK(talk.eval("host.read(\"a\")") == Outcome::ok);
  CHECK(talk.value == "\"driver 2\"");
  CHECK(talk.eval("try: host.read(\"throw in the pool\")\ncatch (e: errors.IoError): e.message") == Outcome::ok);
  CHECK(talk.value.find("std::bad_alloc") != std::string::npos);
  CHECK(talk.eval("try: host.read(\"throw an int\")\ncatch (e: errors.IoError): 0") == Outcome::ok);
  CHECK(talk.eval("host.read(\"a\")") == Outcome::ok);
  CHECK(talk.value == "\"driver 4\"");
}

TEST_CASE("calls under way when a driver fails are answered by it") {
  auto made = std::make_shared<int>(0);
  auto talk = Conversation::alone(with_brittle_host(made));
  CHECK(talk.eval("fn ask(wish: String):\n  try: host.read(wish)\n  catch e: \"failed\"\n"
                  "sys.gather([sys.spawn(ask, [w]) for w in [\"wait\", \"wait and throw\", \"wait\"]])") == Outcome::ok);
  CHECK(talk.value == "[\"driver 1\", \"failed\", \"driver 1\"]");
}

TEST_CASE("a driver that fails on and on is not made anew without end") {
  auto made = std::make_shared<int>(0);
  auto talk = Conversation::alone(with_brittle_host(made));
  CHECK(talk.eval("n = 0\nfor i in 0..200:\n  try: host.read(\"throw\")\n  catch e: n += 1\nn") == Outcome::ok);
  CHECK(talk.value == "200");
  CHECK(*made <= 65);
}

TEST_CASE("a node without its plugin or its helpers answers with error values, and goes on") {
  NodeOptions options = options_of_build();
  options.plugin_directory = "/nowhere";
  options.parse_helper = "/nowhere/m31-parse";
  auto talk = Conversation::alone(options);
  CHECK(talk.eval("try: http.req(\"http://127.0.0.1:1/\").status\ncatch (e: errors.IoError): e.message") == Outcome::ok);
  CHECK(talk.value.find("/nowhere") != std::string::npos);
  CHECK(talk.eval("try: jam.unzip(b\"x\")\ncatch (e: errors.IoError): e.message") == Outcome::ok);
  CHECK(talk.value.find("cannot start /nowhere/m31-parse") != std::string::npos);
  CHECK(talk.eval("1 + 1") == Outcome::ok);
  CHECK(talk.value == "2");
}

TEST_CASE("a store that cannot be opened costs its callers an error value") {
  NodeOptions options = options_of_build();
  options.store_directory = "/proc/no/store";
  auto talk = Conversation::alone(options);
  CHECK(talk.eval("try: fs.write(\"/a\", \"text\")\ncatch e: \"refused\"") == Outcome::ok);
  CHECK(talk.value == "\"refused\"");
  CHECK(talk.eval("host.folder() | isEmpty") == Outcome::ok);
  CHECK(talk.value == "False");
}

TEST_CASE("a store whose folder is removed under it goes on, or says that it cannot") {
  char folder[] = "/tmp/m31_gone_XXXXXX";
  REQUIRE(mkdtemp(folder));
  NodeOptions options = options_of_build();
  options.store_directory = std::string(folder) + "/store";
  auto talk = Conversation::alone(options);
  CHECK(talk.eval("fs.write(\"/a\", \"text\")\nfs.read(\"/a\")") == Outcome::ok);
  CHECK(talk.value == "\"text\"");
  std::filesystem::remove_all(folder);
  CHECK(talk.eval("try:\n  fs.write(\"/b\", \"more\")\n  fs.read(\"/b\")\ncatch e: \"more\"") == Outcome::ok);
  CHECK(talk.value == "\"more\"");
  CHECK(talk.eval("1 + 1") == Outcome::ok);
}
