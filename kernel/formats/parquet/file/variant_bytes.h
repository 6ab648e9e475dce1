// Turns the binary form of a VARIANT into JSON (VariantEncoding.md of the format's specification).
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "kernel/formats/parquet/file/field.h"

namespace m31::parquet {

// `metadata` has the names of the fields of all objects in the value.
void append_variant(std::string_view metadata, std::string_view value, std::string& json);

// Adds the name and the JSON of each field. The value has to be an object.
void add_variant_members(std::string_view metadata, std::string_view value,
                         std::map<std::string, std::string>& members);

// Appends one value of a leaf, which is either the number or the bytes. What JSON lacks becomes a string.
void append_primitive(const Field& leaf, std::int64_t number, std::string_view bytes, std::string& json);

// Ends a list or an object, each of whose items was followed by a comma.
void close_json(char bracket, std::string& json);

}  // namespace m31::parquet
