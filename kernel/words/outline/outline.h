// Outline: what a value contains, as `x?`, `reflect` and Shift-Tab report it. The items of a list are merged into one
// shape, so a table and a JSON document are described in the same way.
//
// It only reads the value, and allocates nothing in its heap. It can be cancelled (kernel/base/cancel.h).
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "kernel/words/outline/value_shape.h"

namespace m31::words {

struct Outline {
  struct Column {
    std::string name;  // A nested one has a path, such as `items[].price`.
    std::string type;
    std::size_t missing = 0;
    std::vector<ValueShape::Example> examples;
    bool is_nested = false;
  };

  static Outline of(const types::Type* type, vm::Slot value, bool fetches_rows = false);
  std::string text() const;  // Each line is indented and ended. The text is empty for a scalar.

  std::string length;  // See length_text.
  std::size_t rows = 0, memory_bytes = 0;
  std::size_t examined_rows = 0;  // Of a table on agents, these may be only the first.
  bool is_table = false, has_more_columns = false;
  std::string shape;
  std::vector<Column> columns;
};

// Returns a phrase such as "1,200 rows" or "3 entries" in constant time. It is empty unless the value is a collection.
std::string length_text(const types::Type* type, vm::Slot value);
// Returns the line for one fact about a stream or a sandbox.
std::string detail_line(std::string_view name, std::string_view value);

}  // namespace m31::words
