// FileColumns: what a reader knows about the columns of all of its Parquet files.
#pragma once

#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/formats/parquet/batch_column.h"

namespace m31::formats {

// A batch of vm::ColumnSource::open_survey says this. Any other batch has no file and no columns.
struct SurveyedFile {
  std::string path;  // It only has its folders if those may be keys.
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

  // Filters skip folders by their keys. So if some files rely on a key, the others must not contradict theirs.
  // The second returns an error once that has turned out to be broken, and otherwise an empty string.
  void add_keys(const std::string& file, const std::vector<std::string>& columns);
  std::string check_keys(const std::string& file, const BatchColumn& rows);

 private:
  struct Kind {
    std::string column, values;  // The second is empty after a warning.
    bool operator==(const Kind&) const = default;
    auto fields() { return std::tie(column, values); }
  };
  struct Key {
    std::string name, contradicting_file;
    bool has_file_without_column = false;
    bool operator==(const Key&) const = default;
    auto fields() { return std::tie(name, contradicting_file, has_file_without_column); }
  };
  std::vector<Key> keys_;
  std::vector<std::string> names_;
  std::vector<Kind> kinds_;  // They are sorted by column.
};

}  // namespace m31::formats
