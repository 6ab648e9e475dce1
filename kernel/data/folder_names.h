// Reads the keys in the names of folders, such as year=2026/city=São%20Paulo/. m31-duck uses this too, so it needs
// nothing but headers.
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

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

inline std::string without_percent_escapes(std::string_view text) {
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned char byte = 0;
    const char* const digits = text.data() + i + 1;
    const bool is_escape =
        text[i] == '%' && i + 2 < text.size() && std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2;
    plain += is_escape ? static_cast<char>(byte) : text[i];
    i += is_escape ? 2 : 0;
  }
  return plain;
}

// Returns the keys of the folders in which a file lies. If a name occurs twice, the inner folder counts.
inline std::vector<FolderKey> folder_keys_of(std::string_view path) {
  std::vector<FolderKey> keys;
  for (std::size_t slash = 0; (slash = path.find('/')) != std::string_view::npos; path.remove_prefix(slash + 1)) {
    const std::size_t equals = path.find('=');
    if (equals == 0 || equals > slash) continue;
    const std::string_view value = path.substr(equals + 1, slash - equals - 1);
    FolderKey key{without_percent_escapes(path.substr(0, equals))};
    if (value != folder_of_none) key.value = without_percent_escapes(value);
    std::erase_if(keys, [&](const FolderKey& outer) { return outer.name == key.name; });
    keys.push_back(std::move(key));
  }
  return keys;
}

}  // namespace m31::data
