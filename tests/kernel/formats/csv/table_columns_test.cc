#include "kernel/formats/csv/table_columns.h"

#include <catch2/catch.hpp>

namespace formats = m31::formats;
using Names = std::vector<std::string>;

namespace {

bool names_columns(const Names& row, const Names& known) {
  return formats::names_columns(row, formats::match_columns(row, known));
}

}  // namespace

TEST_CASE("columns are matched by their names") {
  const Names known = {"from", "to", "km"};
  CHECK(formats::match_columns(Names{"to", "km", "from"}, known) == std::vector<int>{1, 2, 0});
  CHECK(formats::match_columns(Names{"TO ", "by", "Km"}, known) == std::vector<int>{1, -1, 2});
  CHECK(formats::match_columns(Names{"A", "a"}, Names{"a", "A"}) == std::vector<int>{1, 0});
  CHECK(formats::match_columns(Names{"a", "A"}, Names{"a"}) == std::vector<int>{0, -1});
  CHECK(formats::match_columns(Names{"\u00c4"}, Names{"\u00e4"}) == std::vector<int>{0});
}

TEST_CASE("the first row of a later file names columns, or is data") {
  const Names known = {"kind", "name", "km"};
  CHECK(names_columns({"kind", "name", "km"}, known));
  CHECK(names_columns({"km", "name"}, known));
  CHECK(names_columns({"kind", "2024"}, known));
  CHECK(names_columns({"town", "km"}, known));
  CHECK_FALSE(names_columns({"train", "Ida", "7"}, known));
  CHECK_FALSE(names_columns({"name", "Ida", "7"}, known));
}
