// TableHeader: the columns of a table, which it reads from the first row of each text. Those of later texts are
// matched by their names (table_columns.h). With a row type only its columns are read; without one every cell is an
// Any.
//
// It is a value: a copy goes on by itself, and two equal ones read the same rows in the same way.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/data/folder_names.h"
#include "kernel/formats/csv/table_cells.h"
#include "kernel/formats/csv/table_report.h"
#include "kernel/words/streams/row_shape.h"

namespace m31::formats {

class TableHeader {
 public:
  explicit TableHeader(const types::Type* row) : row_(row) {}
  bool operator==(const TableHeader&) const = default;
  auto fields() {
    return std::tie(row_, shape_, names_, place_of_name_, places_, first_places_, spare_, first_spare_, first_form_,
                    line_, first_width_, begins_with_data_, awaited_);
  }
  TableHeader between_texts() const;  // Returns a copy without what the next text sets anew.

  bool is_dynamic() const { return row_->kind == types::TypeKind::any; }
  bool is_known() const { return shape_.type() != nullptr; }  // The first row has been read.
  const words::RowShape& shape() const { return shape_; }
  words::RowShape& shape() { return shape_; }

  // Decides whether a later text, which starts with `head`, has no names and goes on with the rows of those before.
  // Returns the form in which to read it.
  TableForm begin_text(std::string_view head, const TableForm& found, bool had_names, const TableOptions& options);
  bool continues_earlier_text() const { return begins_with_data_; }
  // Returns whether such a text may be another table all the same.
  bool seems_foreign(std::string_view head, const TableForm& form) const;
  // Returns false if `report` has a fault. Sets `is_data` if the row holds no names. Rows that are Anys also get a
  // column for each key of the folders of the text.
  bool read_first_row(vm::Fibril& fibril, TableReport& report, TableCells& cells, std::string_view record,
                      bool& is_data);
  // Later texts follow, which may have columns that the first lacks. The program looks at the columns `used`, in
  // addition to those of a row type. REQUIRES: not is_known.
  void expect_later_texts(std::span<const std::string> used) { awaited_.emplace(used.begin(), used.end()); }
  // Returns the error about a column that the program uses and no text has had, or an empty string.
  std::string missing_column() const;
  bool has_columns(TableReport& report, std::span<const std::string> names) const;  // If not, `report` has a fault.
  bool is_repeated_by(std::string_view record) const {
    return record == line_ ||
           (record.size() == line_.size() + 3 && record.starts_with("\uFEFF") && record.ends_with(line_));
  }

  // For each column of the text at hand this has the column of the shape, or -1.
  std::span<const int> places() const { return places_; }
  std::size_t width() const { return places_.size(); }
  // Columns without a name at the end of the rows do not count until one of their cells holds something. This returns
  // the first of them, or 0.
  std::size_t first_spare() const { return spare_; }
  void name_spare(vm::Fibril& fibril, TableReport& report);

 private:
  bool read_row_of_names(vm::Fibril& fibril, TableReport& report, TableCells& cells, std::string_view record,
                         bool& is_data);
  bool has_names(std::string_view head, const TableForm& form, const TableOptions& options);
  bool read_nameless(TableReport& report, std::size_t count);
  bool read_names(TableReport& report, std::vector<std::string> names);
  bool read_later_names(vm::Fibril& fibril, TableReport& report, std::vector<std::string> names);
  bool is_key(std::string_view column) const { return std::ranges::count(keys_, column) > 0; }
  void add_key_columns();
  bool can_await(std::string_view column, std::span<const std::string> names) const;
  void make_dynamic_shape(const std::vector<std::string>& names);
  bool has_place(std::size_t column) const;

  const types::Type* row_;
  words::RowShape shape_;
  std::vector<std::string> names_;  // These are all columns so far.
  std::vector<int> place_of_name_;  // For each of them this has the column of the shape, or -1.
  std::vector<int> places_, first_places_;
  std::size_t spare_ = 0, first_spare_ = 0;
  std::vector<std::string> keys_;  // It is empty except while a first row is read.
  TableForm first_form_;
  std::string line_;             // The names stood in this line.
  std::size_t first_width_ = 0;  // The first row of a later text has so many cells.
  bool begins_with_data_ = false;
  // These columns are used, but no text has had them so far. It is not set if there is only one text.
  std::optional<std::vector<std::string>> awaited_;
};

}  // namespace m31::formats
