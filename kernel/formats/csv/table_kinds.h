// TableKinds: the kind of each column of a table (kernel/data/column_kind.h), and TableSurvey, which finds them. Files
// with different separators have their own notations, so a column has a kind for each separator.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/data/column_kind.h"
#include "kernel/formats/csv/table_form.h"

namespace m31::formats {

class TableKinds {
 public:
  struct Entry {
    std::string column;
    std::uint8_t separator = 0;
    data::KindOfColumn kind;
    auto fields() { return std::tie(column, separator, kind); }
    bool operator==(const Entry&) const = default;
  };

  bool operator==(const TableKinds&) const = default;
  auto fields() { return std::tie(entries_, is_complete); }

  bool is_empty() const { return entries_.empty(); }
  data::KindOfColumn find(std::string_view column, char separator) const;
  // Takes over each of the kinds that does not change what any earlier cell has meant.
  void widen(const std::vector<Entry>& found);

  bool is_complete = false;  // All cells of all files have been surveyed.

 private:
  std::vector<Entry> entries_;  // They are sorted by column and separator.
};

class TableSurvey {
 public:
  explicit TableSurvey(FormSaid said) : said_(std::move(said)) {}

  // The result stays in its place. `wanted` is the argument of its constructor.
  data::ColumnSurvey& column(std::string_view name, char separator, data::Readings wanted);
  void forget_counts();
  std::vector<TableKinds::Entry> kinds() const;

 private:
  FormSaid said_;
  std::map<std::pair<std::string, char>, data::ColumnSurvey> columns_;
};

}  // namespace m31::formats
