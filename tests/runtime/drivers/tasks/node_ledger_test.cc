#include "runtime/drivers/tasks/node_ledger.h"

#include <catch2/catch.hpp>

TEST_CASE("tasks get cores and memory in the order in which they ask") {
  using m31::runtime::NodeLedger;
  using Tasks = std::vector<std::string>;
  const NodeLedger::Share big{"big", 4, 100}, small{"small", 1, 10};
  NodeLedger ledger;
  REQUIRE(ledger.ask({"first", 1, 60, {small, big}}) == Tasks{"first"});
  REQUIRE(ledger.node_of("first") == "big");
  REQUIRE(ledger.ask({"hungry", 1, 60, {big}}).empty());
  REQUIRE(ledger.ask({"anywhere", 1, 0, {big, small}}) == Tasks{"anywhere"});
  REQUIRE(ledger.node_of("anywhere") == "small");
  REQUIRE(ledger.ask({"later", 1, 0, {big}}).empty());
  REQUIRE(ledger.ask({"hungry", 1, 60, {big}}).empty());
  SECTION("a running task ends") { CHECK(ledger.release("first") == Tasks{"hungry", "later"}); }
  SECTION("a waiting task gives up") { CHECK(ledger.release("hungry") == Tasks{"later"}); }
}
