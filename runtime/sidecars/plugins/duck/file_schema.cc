#include "runtime/sidecars/plugins/duck/file_schema.h"

#include <deque>

#include "runtime/sidecars/plugins/duck/duck_library.h"

namespace m31::duck {
namespace {

constexpr unsigned schema_levels_max = 1000;
constexpr std::int64_t duckdb_decimal_digits_max = 38;

// A file lists the nodes of its schema in preorder.
struct SchemaElement {
  std::string name;
  std::int64_t children, precision;
};

// The query has no expressions, because planning them would take longer than reading a small file does.
std::deque<SchemaElement> read_elements(void* connection, const std::string& path) {
  Result rows(connection, "select name, num_children, precision from parquet_schema('" + path + "')");
  for (std::uint64_t i = 0; i < rows.column_count(); ++i)
    rows.require_type(i, i == 0 ? TypeId::varchar : TypeId::int64);
  std::deque<SchemaElement> elements;
  rows.each_row([&](void* chunk, std::uint64_t row) {
    elements.push_back({std::string(value_in<DuckString>(chunk, 0, row)->view()),
                        *value_in<std::int64_t>(chunk, 1, row), *value_in<std::int64_t>(chunk, 2, row)});
  });
  return elements;
}

SchemaNode take_node(std::deque<SchemaElement>& elements, unsigned level) {
  if (elements.empty() || level > schema_levels_max) throw Error("its schema is damaged");
  const SchemaElement element = std::move(elements.front());
  elements.pop_front();
  SchemaNode node;
  if (element.children == 1) {
    node = take_node(elements, level + 1);
  } else if (element.children > 1) {
    node.leaves = 0;
    for (std::int64_t i = 0; i < element.children; ++i) {
      const SchemaNode& field = node.fields.emplace_back(take_node(elements, level + 1));
      node.leaves += field.leaves;
      node.has_long_decimal |= field.has_long_decimal;
    }
  } else {
    node.is_wide_decimal = element.precision > duckdb_decimal_digits_max;
  }
  node.has_long_decimal |= element.precision > exact_decimal_digits;
  node.name = element.name;
  return node;
}

}  // namespace

const SchemaNode& SchemaNode::field(std::size_t index, std::size_t count) const {
  static const SchemaNode unknown;
  return count == 1 ? *this : count == fields.size() ? fields[index] : unknown;
}

// A field that has no name, or exactly that of an earlier one, keeps the name that DuckDB has given it.
std::string SchemaNode::name_of_field(std::size_t index, std::size_t count, std::string name_in_duckdb) const {
  const std::string& own = field(index, count).name;
  if (count == 1 || own.empty() || own == name_in_duckdb) return name_in_duckdb;
  for (std::size_t earlier = 0; earlier < index; ++earlier)
    if (fields[earlier].name == own) return name_in_duckdb;
  return own;
}

SchemaNode read_schema(void* connection, const std::string& path) {
  std::deque<SchemaElement> elements = read_elements(connection, path);
  return take_node(elements, 0);
}

}  // namespace m31::duck
