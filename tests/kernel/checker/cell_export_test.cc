// The form in which a durable session stores a cell.
#include <catch2/catch.hpp>
#include <string>

#include "kernel/checker/program.h"
#include "tests/kernel/checker/checking.h"

namespace m31 {
namespace {

std::string source_with_many_functions() {
  std::string source;
  for (int i = 0; i < 100; ++i)
    source += "fn scale" + std::to_string(i) + "(value: Int) -> Int: value * " + std::to_string(i) + "\n";
  return source + "scale7(6)";
}

}  // namespace

TEST_CASE("A long cell is stored compressed, and is checked to the same code") {
  types::Program shell, agent;
  const std::string source = source_with_many_functions();
  const types::Checked checked = test::check(shell, source);
  REQUIRE(checked.ok());
  const std::string sent = shell.export_last_cell();
  CHECK(sent.size() < source.size() / 4);
  const auto imported = agent.import_cell(sent);
  REQUIRE(imported);
  CHECK(core::dump(*imported->cell) == core::dump(*checked.cell));
}

TEST_CASE("A stored cell opens although a new one with its mistake is refused") {
  for (const std::string mistake :
       {R"(name = upper("a"); sh("cat " + name))", R"(fn run(c: String): sh.lines(c, env: {A: 1}) | count)",
        R"x(n = "a"; sh("cat <<E\n\(n)\nE"))x", R"(for row in json("[]"): print(sql([{a: 1}], row.query)))",
        R"("a" | host.write("b"))", R"(["a"] | map(f => sh(f)); 1)", "fn +(a: List[Int], b: List[Int]): a",
        "fn f(var a: Int, var b: Int): a = b\nx = 1; f(x, x)", "sys.spawn(() => 1, [], speed: 2)"}) {
    INFO(mistake);
    types::Program shell, later;
    REQUIRE_FALSE(test::check(shell, mistake).ok());
    const std::string comment = "#" + std::string(mistake.size() - 1, 'x');
    REQUIRE(test::check(shell, comment).ok());
    std::string stored = shell.export_last_cell();
    stored.replace(stored.find(comment), comment.size(), mistake);
    CHECK(later.import_cell(stored));
  }
}

TEST_CASE("A compressed cell is refused if it is cut short, or claims a huge size") {
  types::Program shell, agent;
  REQUIRE(test::check(shell, source_with_many_functions()).ok());
  const std::string sent = shell.export_last_cell();
  for (std::size_t size = 0; size < sent.size(); ++size) CHECK_FALSE(agent.import_cell(sent.substr(0, size)));
  CHECK_FALSE(agent.import_cell(sent + "x"));
  // This is the header of a frame of one terabyte.
  CHECK_FALSE(agent.import_cell(std::string_view("z\x28\xb5\x2f\xfd\xe0\0\0\0\0\0\1\0\0\1\0\0", 17)));
}

}  // namespace m31
