#include "kernel/formats/csv/table_cells.h"

#include <catch2/catch.hpp>

using m31::formats::TableCells;
using m31::formats::TableForm;
using Dialect = m31::formats::FormSaid::Rows;
using Rows = std::vector<std::vector<std::string>>;

namespace {

// As a stream reads it that gets `step` bytes at a time.
Rows rows_of(std::string_view text, char separator, std::size_t step, const Dialect& said) {
  TableForm form;
  form.separator = separator;
  TableCells cells(form, separator == '\t');
  cells.set_dialect(said);
  Rows rows;
  std::string left;
  const auto add = [&](std::string_view record) {
    while (record.ends_with('\n') || record.ends_with('\r')) record.remove_suffix(1);
    cells.begin_row();
    auto& row = rows.emplace_back();
    for (std::size_t at = 0; at <= record.size();) {
      std::string_view cell;
      REQUIRE(cells.take(record, at, true, cell));
      row.emplace_back(cell);
    }
  };
  while (!text.empty()) {
    const std::size_t before = left.size();
    left += text.substr(0, step);
    text.remove_prefix(std::min(step, text.size()));
    if (before == 0) cells.begin();
    for (std::size_t from = before;;) {
      const std::size_t size = cells.find(left, from);
      if (size == std::string_view::npos) break;
      add(left.substr(0, size));
      left.erase(0, size);
      from = 0;
      cells.begin();
      if (left.empty()) break;
    }
  }
  while (!left.empty()) {
    const std::size_t size = cells.first_row(left);
    add(left.substr(0, size));
    left.erase(0, size);
  }
  return rows;
}

void check(std::string_view text, char separator, const Rows& expected, const Dialect& said = {}) {
  INFO(text);
  for (const std::size_t step : {std::size_t{1}, std::size_t{2}, std::size_t{7}, text.size()}) {
    INFO("step " << step);
    CHECK(rows_of(text, separator, step, said) == expected);
  }
}

}  // namespace

TEST_CASE("cells of CSV") { check("a;\"b;\n\"\"c\"\"\"\r\n1;2\n", ';', {{"a", "b;\n\"c\""}, {"1", "2"}}); }

TEST_CASE("quotes enclose cells of TSV, or are text") {
  check("a\t\"x\ny\"\n\"1\"\t2\n", '\t', {{"a", "x\ny"}, {"1", "2"}});
  check("a\t\"say \"\"x\"\"\"\r\nb\t2\r\n", '\t', {{"a", "say \"x\""}, {"b", "2"}});
  check("a\t\"x\" and y\nb\t7\" nail\nc\t\"open\nd\tz\"\n", '\t',
        {{"a", "\"x\" and y"}, {"b", "7\" nail"}, {"c", "\"open"}, {"d", "z\""}}, {.has_quotes = false});
  check("a\t\"x\" and y\nb\t7\" nail\n", '\t', {{"a", "\"x\" and y"}, {"b", "7\" nail"}});
  check("\"a\nb\tc\"\n", '\t', {{"a\nb\tc"}});
  check("a\t\"open\nb\n", '\t', {{"a", "\"open"}, {"b"}});
  check("\"open\nb\nc\n", '\t', {{"\"open"}, {"b"}, {"c"}});
  check("a\t\"x\ny\"", '\t', {{"a", "x\ny"}});
}

TEST_CASE("backslashes of TSV are escapes only if the program says so") {
  check("1\ta\\tb\n2\tc\\\\d\n", '\t', {{"1", "a\tb"}, {"2", "c\\d"}}, {.has_escapes = true});
  check("1\t\"\"\"a\\tb\"\"\"\n", '\t', {{"1", "\"a\tb\""}}, {.has_escapes = true});
  check("1\ta\\tb\n", '\t', {{"1", "a\\tb"}});
}

TEST_CASE("backslashes of TSV are text unless all that are not quoted could be escapes") {
  const auto are_text = [](std::string_view text) {
    TableCells cells({.separator = '\t'}, true);
    return !cells.has_first_backslash(text) || cells.take_backslashes_as_text(text);
  };
  CHECK(are_text("1\ta\\tb\n2\tc\\d\n"));
  CHECK(are_text("1\tZ:\\new\n"));
  CHECK(are_text("1\t\"a\\tb\"\n"));
  CHECK_FALSE(are_text("1\ta\\tb\n2\t\"c\\d\"\n"));
}
