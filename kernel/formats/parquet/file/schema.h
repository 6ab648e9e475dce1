// Turns the schema in a footer into Fields. It follows LogicalTypes.md of the format's specification, including the
// rules for the lists and maps of old writers.
#pragma once

#include <string_view>
#include <vector>

#include "kernel/formats/parquet/file/field.h"
#include "kernel/formats/parquet/file/thrift.h"

namespace m31::parquet {

// Reads a list of schema elements. Returns a record of the columns, whose names are distinct.
Field read_schema(Thrift& in);

// Parquet has no type for durations, so Arrow stores integers, and adds a schema of its own in base64. This marks such
// fields. A schema that is malformed, or does not match, is ignored from there on.
void apply_arrow_schema(std::string_view encoded, Field& root);

}  // namespace m31::parquet
