// `renameColumns` and `dropColumns` as stages of a flow (share/m31/table_columns.m31).
//
// They check that the first row has the named columns. In a split flow, they check the first row of each split, so they
// are only split where no row can lack a column that an earlier row had.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/types/core.h"

namespace m31::code {

// Each column that changes has its new name here, or nothing if it is dropped.
using ColumnChanges = std::map<std::string_view, std::optional<std::string_view>>;

// Returns whether this call applies one of the two functions to a stream.
bool is_reshaping(const core::Expr& call);
// Returns nothing unless this is such a call, and its argument is a literal.
std::optional<ColumnChanges> literal_changes(const core::Expr& call);
// Returns a string that differs for different literals, and is empty for any other call.
std::string identity_of_changes(const core::Expr& call);
// Returns whether each item is a record with all columns of the items before it.
bool has_lasting_columns(const core::Expr& stream);
bool keeps_lasting_columns(const core::Expr& stage);  // Its result has them if its input does.

// These are the parts of a record literal, in their order: records of fields, and Any for `...row`.
using RecordParts = std::vector<const types::Type*>;
// Returns nothing unless the stage is like `map(r => {...r, more: 1})`, or is the `map` that `keepColumns` has become.
RecordParts parts_of_mapped_rows(const core::FnInstance& stage);
// Returns the parts of a literal that does what `first` and then `second` do. Either may be empty.
RecordParts composed_parts(const RecordParts& first, const RecordParts& second);

}  // namespace m31::code
