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
  std::vector<std::string_view> kinds;  // Each column has a word such as "numbers", or none if it was not selected.
  static SurveyedFile of(std::string_view batch);
};

class FileColumns {
 public:
  bool operator==(const FileColumns&) const = default;
  auto fields() { return std::tie(names_, kinds_, keys_); }

  void add_names(const SurveyedFile& file);  // Adds its columns, and the keys in its folders.
  const std::vector<std::string>& names() const { return names_; }

  // Returns a warning if a column of these rows had values of another kind before, and otherwise an empty string.
  std::string add_kind(const std::string& name, const BatchColumn& column);

  // Returns a warning for each key that has now turned out to be a column of only some of the files below its folders.
  std::vector<std::string> add_keys(const std::string& file, const std::vector<std::string>& columns);

 private:
  struct Kind {
    std::string column, values;  // The second is empty after a warning.
    bool operator==(const Kind&) const = default;
    auto fields() { return std::tie(column, values); }
  };
  struct Key {
    std::string name, file_with_column;
    bool has_file_without_column = false;
    bool is_mixed() const { return has_file_without_column && !file_with_column.empty(); }
    bool operator==(const Key&) const = default;
    auto fields() { return std::tie(name, file_with_column, has_file_without_column); }
  };
  std::vector<Key> keys_;
  std::vector<std::string> names_;
  std::vector<Kind> kinds_;  // They are sorted by column.
};

}  // namespace m31::words
