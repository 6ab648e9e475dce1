// Which files in the folder of a table hold its rows. Spark, Hive and pyarrow keep markers, checksums and the output of
// unfinished tasks beside them, under names that begin with an underscore or a dot.
#pragma once

#include <algorithm>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>

namespace m31::runtime {

inline constexpr std::size_t part_number_digits = 6, save_version_digits = 16;

// Returns the path up to its last slash, which is empty if there is none.
inline std::string_view folder_in(std::string_view path) { return path.substr(0, path.rfind('/') + 1); }
inline std::string_view name_in(std::string_view path) { return path.substr(path.rfind('/') + 1); }
inline std::string_view parent_of_folder(std::string_view folder) {
  return folder_in(folder.substr(0, folder.size() - 1));
}
inline bool is_key_folder(std::string_view folder) {
  return folder.substr(parent_of_folder(folder).size()).contains('=');
}

// Returns the folder of a file without the folders of its keys, such as "out/" for "out/year=2026/a.csv".
inline std::string_view table_folder_of(std::string_view path) {
  std::string_view folder = folder_in(path);
  while (is_key_folder(folder)) folder = parent_of_folder(folder);
  return folder;
}

inline bool is_save_version(std::string_view text) {
  return text.size() == save_version_digits && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

// M31 names its parts like part-000000.csv or part-000000-VERSION.csv. Returns the version, which is empty for the
// former, or nothing for any other file.
inline std::optional<std::string_view> version_of_part(std::string_view path) {
  constexpr std::string_view start = "part-";
  constexpr std::size_t number_end = start.size() + part_number_digits;
  const std::string_view name = name_in(path);
  if (!name.starts_with(start) || name.find_first_not_of("0123456789", start.size()) != number_end) return std::nullopt;
  if (name[number_end] == '.') return "";
  const std::string_view version = name.substr(number_end + 1, name.find('.') - number_end - 1);
  return name[number_end] == '-' && is_save_version(version) ? std::optional(version) : std::nullopt;
}

// Returns whether a save replaces this file together with others.
inline bool is_part_of_table(std::string_view path) { return version_of_part(path) || is_key_folder(folder_in(path)); }

// `path` is relative to the folder. The name of a key may begin with an underscore.
inline bool is_data_of_folder(std::string_view path) {
  return std::ranges::none_of(std::views::split(path, '/'), [](const auto& part) {
    const std::string_view name(part.begin(), part.end());
    return name.starts_with('.') || (name.starts_with('_') && !name.contains('='));
  });
}

inline bool is_of_unfinished_task(std::string_view path) {
  return path.starts_with("_temporary/") || path.contains("/_temporary/");
}

// A pattern says more than a folder does, so `parquet` only leaves out those of its files that cannot be meant.
inline bool may_hold_parquet_rows(std::string_view path) {
  const std::string_view name = name_in(path);
  constexpr std::string_view markers[] = {"_SUCCESS", "_metadata", "_common_metadata", "_committed_", "_started_"};
  const bool is_marker = std::ranges::any_of(markers, [&](std::string_view each) { return name.starts_with(each); });
  return name.ends_with(".parquet") || !(is_marker || name.ends_with(".crc") || name.ends_with("_$folder$"));
}

}  // namespace m31::runtime
