// Geometries are stored in the well-known binary form of the Open Geospatial Consortium, and are read as its
// well-known text.
#pragma once

#include <string>
#include <string_view>

#include "kernel/formats/parquet/file/field.h"

namespace m31::parquet {

// A file of GeoParquet 1 stores them as plain bytes, and names those columns in this JSON.
void mark_geometries(std::string_view metadata, Field& root);

std::string geometry_text(std::string_view stored);

}  // namespace m31::parquet
