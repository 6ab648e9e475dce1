#include "kernel/formats/csv/table_columns.h"

#include <algorithm>
#include <unordered_map>

#include "kernel/base/letter_case.h"
#include "kernel/base/utf8.h"
#include "kernel/data/figures.h"

namespace m31::formats {
namespace {

std::string folded(std::string_view name) { return words::fold_case(words::trim(name)); }

}  // namespace

std::vector<int> match_columns(std::span<const std::string> names, std::span<const std::string> known) {
  std::vector<int> matches(names.size(), -1);
  std::vector<bool> taken(known.size());
  std::unordered_map<std::string, int> places;
  for (const bool exactly : {true, false}) {
    places.clear();
    for (std::size_t i = known.size(); i-- > 0;)
      if (!taken[i]) places[exactly ? known[i] : folded(known[i])] = static_cast<int>(i);
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (matches[i] >= 0) continue;
      const auto found = places.find(exactly ? names[i] : folded(names[i]));
      if (found == places.end() || taken[static_cast<std::size_t>(found->second)]) continue;
      matches[i] = found->second;
      taken[static_cast<std::size_t>(found->second)] = true;
    }
  }
  return matches;
}

bool names_columns(std::span<const std::string> row, std::span<const int> matches) {
  const auto matched = static_cast<std::size_t>(std::ranges::count_if(matches, [](int match) { return match >= 0; }));
  if (matched == 0) return false;
  if (2 * matched > row.size()) return true;
  // Data may hold a word that is also the name of a column, but hardly of its own.
  for (std::size_t i = 0; i < row.size(); ++i)
    if (matches[i] == static_cast<int>(i)) return true;
  return std::ranges::none_of(row, [](std::string_view cell) { return cell.empty() || data::is_figure(cell); });
}

}  // namespace m31::formats
