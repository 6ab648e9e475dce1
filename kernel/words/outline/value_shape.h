// ValueShape: the union of the values that were found at one place of a document, such as a column of a table.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "kernel/vm/column_table.h"
#include "kernel/vm/held.h"

namespace m31::words {

class ValueShape {
 public:
  static constexpr std::size_t fields_max = 1000, levels_max = 8, examples_max = 3;

  struct Example {
    std::string text;
    bool is_string = false;
    bool operator==(const Example&) const = default;
  };

  void add(const types::Type* type, vm::Slot value);
  std::string text(bool with_fields) const;

  // Returns whether the value has named fields: it is a record, or a Map from strings to Anys, as JSON has.
  static bool is_object(const types::Type* type);

  std::string name;
  std::size_t count = 0;  // Missing values are not counted.
  std::size_t object_count = 0, item_count = 0;
  bool has_more_fields = false;
  bool fetches_rows = false;  // Otherwise it only examines the first rows of a table on agents.
  std::vector<Example> examples;
  std::vector<std::unique_ptr<ValueShape>> fields;
  std::unique_ptr<ValueShape> item;

 private:
  std::unique_ptr<ValueShape> make_part(std::string_view part_name) const;
  ValueShape* field(std::string_view wanted, std::size_t likely_index);  // Returns null beyond `fields_max`.
  void add_object(vm::Held object);
  void add_items(vm::Held list);
  void add_table(const vm::ColumnTable& table);
  void add_column(const vm::TableColumn& column, std::size_t row_count);
  void note_type(const types::Type* type);
  bool wants_example() const;
  void note_example(const types::Type* type, vm::Slot value);

  std::size_t level_ = 0;
  std::vector<const types::Type*> leaf_types_;
  std::unordered_map<std::string_view, ValueShape*> by_name_;
};

}  // namespace m31::words
