// Reads the values of a result from the text in which databases write them.
#pragma once

#include <string_view>

#include "kernel/formats/python/column_builder.h"
#include "runtime/sidecars/plugins/db/connection.h"

namespace m31::db {

// A value that M31's type of that kind cannot hold is added as its text. A list is an array of PostgreSQL.
void add_text_cell(std::string_view text, Kind kind, Kind item, formats::ColumnBuilder& to);
void add_escaped_bytes(std::string_view text, formats::ColumnBuilder& to);  // PostgreSQL writes them as \x00ff.

}  // namespace m31::db
