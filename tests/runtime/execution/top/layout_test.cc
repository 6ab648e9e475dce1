#include "runtime/execution/top/layout.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <random>

#include "kernel/data/codec.h"
#include "kernel/data/width.h"
#include "runtime/execution/top/node_table.h"

namespace m31::runtime::top {
namespace {

Page page_with_rows(std::size_t count) {
  Table table{{{"function"}, {"spare column", true, 1}, {"time", true}, {"empty"}}};
  for (std::size_t i = 0; i < count; ++i) {
    table.keys.push_back("f" + std::to_string(i));
    table.rows.push_back({table.keys.back(), "1", "2 s", ""});
  }
  return {"headline", {}, {table}};
}

AgentInfo ready_agent(const std::string& name, std::uint64_t round_trip_ns) {
  return {.status = {.state = WorkerStatus::State::ready, .name = name},
          .figures = {.round_trip_ns = round_trip_ns, .connections = 1}};
}

}  // namespace

TEST_CASE("A narrow terminal loses spare columns, and empty ones are never shown") {
  CHECK(plain_text(page_with_rows(1)) == "headline\n\nfunction  spare column  time\nf0                   1   2 s\n");
  CHECK(plain_text(page_with_rows(1), {.columns = 20}) == "headline\n\nfunction  time\nf0         2 s\n");
}

TEST_CASE("The selected row is visible in a table that does not fit") {
  const std::size_t selected = GENERATE(0, 5, 6, 99);
  const std::vector<Line> lines = lay_out(page_with_rows(100), {80, 10}, selected);
  CHECK(lines.size() == 10);
  CHECK(lines.back().text == "(94 more)");
  const auto found = std::ranges::find(lines, Line::Role::selected, &Line::role);
  REQUIRE(found != lines.end());
  CHECK(found->text.starts_with("f" + std::to_string(selected) + " "));
}

TEST_CASE("Markup in a page stays text in a browser") {
  const std::string html = html_text({"<b>", {"<i>"}, {{{{"<u>"}}, {{"<script>"}}}}});
  for (const char* tag : {"<b>", "<i>", "<u>", "<script>"}) CHECK_FALSE(html.contains(tag));
}

TEST_CASE("A damaged page fits any terminal, and has no control characters") {
  const std::string good = codec::encode(page_with_rows(5));
  std::mt19937 random(1);
  std::size_t decoded = 0;
  for (int round = 0; round < 5000; ++round) {
    std::string bytes = good;
    bytes[random() % bytes.size()] = static_cast<char>(random());
    const std::optional<Page> page = codec::decode<Page>(bytes);
    if (!page) continue;
    ++decoded;
    const Area area{1 + random() % 40, 1 + random() % 12};
    const std::vector<Line> lines = lay_out(*page, area, random() % 7);
    REQUIRE(lines.size() <= area.rows);
    for (const Line& line : lines) {
      REQUIRE(data::display_width(line.text) <= area.columns);
      REQUIRE(std::ranges::none_of(line.text, [](unsigned char c) { return c < ' '; }));
    }
  }
  CHECK(decoded > 1000);
}

TEST_CASE("A note names the node that is slower than the others, and no other") {
  constexpr std::uint64_t second = 1'000'000'000;
  Nodes nodes{{ready_agent("here", 0), ready_agent("a", 200'000), ready_agent("b", 300'000)}, {}, 20 * second};
  const auto run_turn = [&](const char* node, std::uint64_t busy_ns) {
    nodes.activity[node].turns = {{18 * second, 19 * second, 1, second, busy_ns}};
  };
  run_turn("a", second);
  run_turn("b", second * 9 / 10);
  CHECK(node_notes(nodes).empty());
  run_turn("b", second / 5);
  CHECK(node_notes(nodes) ==
        std::vector<std::string>{"b is slow: its turns get 20 % of a core, and 100 % on the best agent"});
  run_turn("b", second);
  nodes.all[1].figures.round_trip_ns = 80'000'000;
  CHECK(node_notes(nodes) == std::vector<std::string>{"a is slow to answer: a round trip takes 80 ms"});
}

}  // namespace m31::runtime::top
