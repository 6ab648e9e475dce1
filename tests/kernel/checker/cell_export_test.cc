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
