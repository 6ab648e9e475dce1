// Decides from the keys of a file whether a filter rejects all of its rows.
#pragma once

#include <string>
#include <vector>

#include "kernel/data/folder_names.h"
#include "kernel/data/row_condition.h"
#include "runtime/drivers/tables/table_facts.h"

namespace m31::runtime {

// Returns the keys in the folders of a file, or those in the log of its table whose text says all about their value.
std::vector<data::FolderKey> keys_of_file(const std::string& path, std::size_t text, const TableFacts& tables);

// A key such as 03 or 2026-01-02 may become a number, a date or a string. This only returns true if the condition holds
// for none of those.
bool rules_out(const data::RowCondition& condition, const data::FolderKey& key);

}  // namespace m31::runtime
