// Rows of ASCII text in aligned columns, for commands that list things.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

namespace m31::runtime {

// Empty without rows.
inline std::string text_columns(const std::vector<std::string>& head, std::vector<std::vector<std::string>> rows) {
  if (!rows.empty()) rows.insert(rows.begin(), head);
  std::vector<std::size_t> widths(head.size());
  for (const auto& row : rows)
    for (std::size_t i = 0; i < widths.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  std::string text;
  for (const auto& row : rows)
    for (std::size_t i = 0; i < widths.size(); ++i)
      text += row[i] + (i + 1 < widths.size() ? std::string(widths[i] + 2 - row[i].size(), ' ') : "\n");
  return text;
}

}  // namespace m31::runtime
