// Reads the keys in the names of folders, such as year=2026/city=São%20Paulo/. m31-duck uses this too, so it needs
// nothing but headers.
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/base/strings.h"

namespace m31::data {

inline constexpr std::string_view folder_of_none = "__HIVE_DEFAULT_PARTITION__";

struct FolderKey {
  std::string name;
  std::optional<std::string> value;
};

// These are the names of the keys whose values, in all folders of a source together, are not just numbers.
struct FolderKinds {
  std::vector<std::string> with_codes, with_strings;
  auto fields() { return std::tie(with_codes, with_strings); }
};

// Returns the keys of the folders in which a file lies. If a name occurs twice, the inner folder counts.
inline std::vector<FolderKey> folder_keys_of(std::string_view path) {
  std::vector<FolderKey> keys;
  for (std::size_t slash = 0; (slash = path.find('/')) != std::string_view::npos; path.remove_prefix(slash + 1)) {
    const std::size_t equals = path.find('=');
    if (equals == 0 || equals > slash) continue;
    const std::string_view value = path.substr(equals + 1, slash - equals - 1);
    FolderKey key{percent_decoded(path.substr(0, equals))};
    if (value != folder_of_none) key.value = percent_decoded(value);
    std::erase_if(keys, [&](const FolderKey& outer) { return outer.name == key.name; });
    keys.push_back(std::move(key));
  }
  return keys;
}

}  // namespace m31::data
