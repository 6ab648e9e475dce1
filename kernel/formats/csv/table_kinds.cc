#include "kernel/formats/csv/table_kinds.h"

#include <algorithm>
#include <set>
#include <span>

namespace m31::formats {
namespace {

auto key_of_entry(const TableKinds::Entry& entry) {
  return std::pair<std::string_view, int>(entry.column, entry.separator);
}

}  // namespace

data::KindOfColumn TableKinds::find(std::string_view column, char separator) const {
  const std::pair<std::string_view, int> key(column, separator);
  const auto found = std::ranges::lower_bound(entries_, key, {}, key_of_entry);
  return found != entries_.end() && key_of_entry(*found) == key ? found->kind : data::KindOfColumn();
}

void TableKinds::widen(const std::vector<Entry>& found) {
  for (const Entry& entry : found) {
    const auto place = std::ranges::lower_bound(entries_, key_of_entry(entry), {}, key_of_entry);
    const bool is_known = place != entries_.end() && key_of_entry(*place) == key_of_entry(entry);
    const auto kind = (is_known ? place->kind : data::KindOfColumn()).widened_for(entry.kind);
    const auto goes_with_it = [&](const Entry& other) {
      return other.separator == entry.separator || other.kind.goes_with(*kind);
    };
    if (!kind ||
        !std::ranges::all_of(std::ranges::equal_range(entries_, entry.column, {}, &Entry::column), goes_with_it))
      continue;
    if (is_known)
      place->kind = *kind;
    else
      entries_.insert(place, {entry.column, entry.separator, *kind});
  }
}

data::ColumnSurvey& TableSurvey::column(std::string_view name, char separator, data::Readings wanted) {
  return columns_.try_emplace({std::string(name), separator}, wanted).first->second;
}

void TableSurvey::forget_counts() {
  for (auto& [key, survey] : columns_) survey.forget_counts();
}

std::vector<TableKinds::Entry> TableSurvey::kinds() const {
  // A column that does not show its decimal mark takes the one that all others have.
  std::map<char, std::set<char>> decimals;
  for (const auto& [key, survey] : columns_)
    if (survey.shown_decimal() != 0) decimals[key.second].insert(survey.shown_decimal());
  const auto kind_of = [&](const data::ColumnSurvey& survey, char separator) {
    const std::set<char>& shown = decimals[separator];
    return survey.kind(said_.notation(separator), shown.size() == 1 ? *shown.begin() : '\0');
  };

  std::vector<TableKinds::Entry> found;
  for (auto first = columns_.begin(), end = first; first != columns_.end(); first = end) {
    const std::size_t begin = found.size();
    data::ColumnSurvey merged;
    bool is_mixed = false;
    for (; end != columns_.end() && end->first.first == first->first.first; ++end) {
      const data::KindOfColumn kind = kind_of(end->second, end->first.second);
      for (const TableKinds::Entry& other : std::span(found).subspan(begin)) is_mixed |= !other.kind.goes_with(kind);
      found.push_back({end->first.first, static_cast<std::uint8_t>(end->first.second), kind});
      merged.merge(end->second);
    }
    for (TableKinds::Entry& entry : std::span(found).subspan(is_mixed ? begin : found.size()))
      entry.kind = kind_of(merged, static_cast<char>(entry.separator));
  }
  return found;
}

}  // namespace m31::formats
