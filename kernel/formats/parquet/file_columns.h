// FileColumns: what a reader knows about the columns of all of its Parquet files.
#pragma once

#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/formats/parquet/batch_column.h"

namespace m31::words {

// A batch of vm::ColumnSource::open_survey says this. Any other batch has no file and no columns.
struct SurveyedFile {
  std::string path;
  std::vector<std::string> columns;
  static SurveyedFile of(std::string_view batch);
};

class FileColumns {
 public:
  bool operator==(const FileColumns&) const = default;
  auto fields() { return std::tie(names_, kinds_); }

  // Adds the columns in a batch of vm::ColumnSource::open_survey, and the keys in the folders of its file.
  void add_names(std::string_view batch);
  const std::vector<std::string>& names() const { return names_; }

  // Returns a warning if a column of these rows had values of another kind before, and otherwise an empty string.
  std::string add_kind(const std::string& name, const BatchColumn& column);

 private:
  struct Kind {
    std::string column, values;  // The second is empty after a warning.
    bool operator==(const Kind&) const = default;
    auto fields() { return std::tie(column, values); }
  };
  std::vector<std::string> names_;
  std::vector<Kind> kinds_;  // They are sorted by column.
};

}  // namespace m31::words
