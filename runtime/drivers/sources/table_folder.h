// Which files in the folder of a table hold its rows. Spark, Hive and pyarrow keep markers, checksums and the output of
// unfinished tasks beside them, under names that begin with an underscore or a dot.
#pragma once

#include <algorithm>
#include <ranges>
#include <string>
#include <string_view>

namespace m31::runtime {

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
  const std::string_view name = path.substr(path.rfind('/') + 1);
  constexpr std::string_view markers[] = {"_SUCCESS", "_metadata", "_common_metadata", "_committed_", "_started_"};
  const bool is_marker = std::ranges::any_of(markers, [&](std::string_view each) { return name.starts_with(each); });
  return name.ends_with(".parquet") || !(is_marker || name.ends_with(".crc") || name.ends_with("_$folder$"));
}

}  // namespace m31::runtime
