#include "runtime/sidecars/plugins/duck/column_sources.h"

#include <strings.h>

#include <algorithm>

#include "runtime/sidecars/plugins/duck/batch_writer.h"

namespace m31::duck {

std::vector<ColumnOrigin> columns_of_file(ParquetFile& file) {
  Result& all = file.columns();
  std::vector<ColumnOrigin> origins;
  for (std::uint64_t i = 0, count = all.column_count(); i < count; ++i)
    origins.push_back({file.schema().name_of_field(i, count, all.name(i)),
                       "#" + std::to_string(i + 1) + (can_write_column(all.type(i).get()) ? "" : "::varchar"),
                       &file.schema().field(i, count), i});
  return origins;
}

std::vector<ColumnOrigin> columns_in_table(ParquetFile& file, std::span<const runtime::TableColumn> columns,
                                           std::span<const std::optional<std::string>> keys) {
  static const SchemaNode computed;
  const std::vector<ColumnOrigin> own = columns_of_file(file);
  std::vector<ColumnOrigin> origins;
  for (const runtime::TableColumn& column : columns) {
    const auto found = std::ranges::find_if(
        own, [&](const ColumnOrigin& each) { return ::strcasecmp(each.name.c_str(), column.name.c_str()) == 0; });
    if (column.is_key) {
      if (keys.empty()) throw Error("the request is malformed");
      const std::optional<std::string>& value = keys.front();
      origins.push_back({column.name, (value ? text_literal(*value) : "null") + "::" + column.type, &computed});
      keys = keys.subspan(1);
    } else if (found == own.end()) {
      origins.push_back({column.name, "null::" + column.type, &computed});
    } else if (found->schema->leaves < column.leaves) {
      origins.push_back({column.name, found->sql + "::" + column.type, &computed, found->number});
    } else {
      origins.push_back({column.name, found->sql, found->schema, found->number});
    }
  }
  return origins;
}

}  // namespace m31::duck
