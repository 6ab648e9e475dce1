#include "kernel/formats/parquet/file_columns.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "kernel/data/folder_names.h"
#include "kernel/data/varint.h"

namespace m31::formats {
namespace {

constexpr std::size_t united_columns_max = 10'000;

// Values with the same result can be compared and added, whatever their exact types.
std::string_view values_of_kind(data::ColumnKind kind) {
  using enum data::ColumnKind;
  switch (kind) {
    case boolean:
      return "Bools";
    case real:
    case integer:
    case decimal:
    case long_decimal:
      return "numbers";
    case duration:
    case time_of_day:
      return "durations";
    case date:
      return "dates";
    case time:
      return "times";
    case text:
      return "strings";
    case bytes:
      return "bytes";
    default:
      return "collections";
  }
}

}  // namespace

SurveyedFile SurveyedFile::of(std::string_view batch) {
  const bool has_keys = batch.starts_with(static_cast<char>(data::BatchTag::rows));
  if (!has_keys && !batch.starts_with(static_cast<char>(data::BatchTag::rows_without_keys))) return {};
  batch.remove_prefix(1);
  std::string_view file;
  std::uint64_t earlier_rows = 0, count = 0;
  BatchColumn row;
  if (!data::read_sized(batch, file) || !data::read_varint(batch, earlier_rows) || !data::read_varint(batch, count) ||
      !row.read(batch, 0))
    return {};
  SurveyedFile surveyed{std::string(has_keys ? file : file.substr(file.rfind('/') + 1)), row.names()};
  for (std::size_t i = 0; i < row.names().size(); ++i)
    surveyed.kinds.push_back(row.field(i).is_blank() ? "" : values_of_kind(row.field(i).kind()));
  return surveyed;
}

void FileColumns::add_names(const SurveyedFile& file) {
  std::set<std::string> known(names_.begin(), names_.end());
  const auto add = [&](const std::string& name) {
    if (names_.size() < united_columns_max && known.insert(name).second) names_.push_back(name);
  };
  std::ranges::for_each(file.columns, add);
  std::ranges::for_each(data::folder_keys_of(file.path), add, &data::FolderKey::name);
}

std::string FileColumns::add_kind(const std::string& name, const BatchColumn& column) {
  if (!column.shows_kind()) return {};
  const std::string_view values = values_of_kind(column.kind());
  const auto known = std::ranges::lower_bound(kinds_, name, {}, &Kind::column);
  if (known == kinds_.end() || known->column != name) {
    if (kinds_.size() < united_columns_max) kinds_.insert(known, {name, std::string(values)});
    return {};
  }
  if (known->values.empty() || known->values == values) return {};
  return fmt::format(
      "the column `{}` has {}, but an earlier file has {} there, and those are different keys; add `| typed` to "
      "convert them",
      name, values, std::exchange(known->values, {}));
}

void FileColumns::add_keys(const std::string& file, const std::vector<std::string>& columns) {
  for (const auto& [name, value] : data::folder_keys_of(file)) {
    auto key = std::ranges::find(keys_, name, &Key::name);
    if (key == keys_.end() && keys_.size() < united_columns_max) key = keys_.insert(key, Key{name});
    if (key != keys_.end() && !std::ranges::contains(columns, name)) key->has_file_without_column = true;
  }
}

std::string FileColumns::check_keys(const std::string& file, const BatchColumn& rows) {
  add_keys(file, rows.names());
  for (const auto& [name, value] : data::folder_keys_of(file)) {
    const auto key = std::ranges::find(keys_, name, &Key::name);
    if (key == keys_.end()) continue;
    const std::size_t own = std::ranges::find(rows.names(), name) - rows.names().begin();
    if (key->contradicting_file.empty() && own < rows.names().size() && rows.field(own).contradicts_key(value))
      key->contradicting_file = file;
    if (key->has_file_without_column && !key->contradicting_file.empty())
      return fmt::format(
          "parquet: {}: the column `{}` contradicts the key of its folder, which other files rely on; move the rows "
          "to their folders, or rename the column",
          key->contradicting_file, name);
  }
  return {};
}

}  // namespace m31::formats
