// Keys in the names of folders, such as year=2026/city=São%20Paulo/. Hive, DuckDB and pyarrow write and read the same.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "kernel/data/folder_names.h"
#include "kernel/words/streams/row_shape.h"

namespace m31::words {

// Appends "name=value/". Whatever they contain, that is one folder, and has no wildcard. A missing value means None.
void append_key_folder(std::string_view name, std::optional<std::string_view> value, std::string& to);

data::FolderKinds folder_kinds_of(std::span<const std::string> paths);
// Returns the cell that the key would be in a CSV column with the keys of all folders. Its text points into the key.
Cell cell_of_key(const data::FolderKey& key, const data::FolderKinds* kinds);

}  // namespace m31::words
