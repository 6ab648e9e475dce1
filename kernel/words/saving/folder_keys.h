// Keys in the names of folders, such as year=2026/city=São%20Paulo/. Hive, DuckDB and pyarrow write and read the same.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/words/streams/row_shape.h"

namespace m31::words {

// Appends "name=value/". Whatever they contain, that is one folder, and has no wildcard. A missing value means None.
void append_key_folder(std::string_view name, std::optional<std::string_view> value, std::string& to);

struct FolderKey {
  std::string name;
  std::optional<std::string> value;

  Cell cell() const;  // It is a number or a string, as a cell of CSV would be. Its text points into this key.
};
// Returns the keys of the folders in which a file lies. If a name occurs twice, the inner folder counts.
std::vector<FolderKey> folder_keys_of(std::string_view path);

}  // namespace m31::words
