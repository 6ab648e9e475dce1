// Lays out a Page for a terminal or a browser. It is pure, and trusts neither the strings nor the shape of the page.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/execution/top/page.h"

namespace m31::runtime::top {

struct Line {
  enum class Role : std::uint8_t { plain, headline, note, heads, selected } role = Role::plain;
  std::string text;
};

struct Area {
  std::size_t columns = SIZE_MAX, rows = SIZE_MAX;
};

// The tables share the rows of the area. `selected` is a row of the table that has keys, and is always visible.
std::vector<Line> lay_out(const Page& page, Area area, std::optional<std::size_t> selected = {});
std::string plain_text(const Page& page, Area area = {});
// `picture` is HTML, which follows the first table.
std::string html_text(const Page& page, std::string_view picture = {});

}  // namespace m31::runtime::top
