#include "kernel/formats/csv/table_header.h"

#include <algorithm>
#include <expected>

#include "kernel/base/utf8.h"
#include "kernel/data/column_names.h"
#include "kernel/data/formula_guard.h"
#include "kernel/formats/csv/table_columns.h"

namespace m31::formats {
namespace {

constexpr std::size_t columns_max = 10'000;

// Adds the cells of `record` to `names`. The error says why there are no more.
std::expected<void, std::string> split_names(TableCells& cells, std::string_view record,
                                             std::vector<std::string>& names) {
  while (record.ends_with('\n') || record.ends_with('\r')) record.remove_suffix(1);
  cells.begin_row();
  for (std::size_t at = 0; at <= record.size();) {
    std::string_view cell;
    if (!cells.take(record, at, true, cell)) return std::unexpected(std::string(cells.fault()));
    names.emplace_back(words::trim(data::without_formula_guard(cell)));
    if (names.size() > columns_max)
      return std::unexpected("there are more than " + std::to_string(columns_max) + " columns");
  }
  return {};
}

std::string no_column(std::string_view name, std::span<const std::string> names) {
  std::string all;
  for (const std::string& each : names) {
    if (all.size() > 200) {
      all = all.substr(0, 200) + "..";
      break;
    }
    all += (all.empty() ? "" : ", ") + each;
  }
  return "there is no column `" + std::string(name) + "`: the columns are " + all;
}

}  // namespace

TableHeader TableHeader::between_texts() const {
  TableHeader header = *this;
  header.first_width_ = 0;
  header.begins_with_data_ = false;
  return header;
}

bool TableHeader::has_columns(TableReport& report, std::span<const std::string> names) const {
  return std::ranges::all_of(
      names, [&](const std::string& name) { return shape_.find(name) >= 0 || report.fail(no_column(name, names_)); });
}

bool TableHeader::has_names(std::string_view head, const TableForm& form, const TableOptions& options) {
  TableCells cells(form, options.is_tsv(form));
  const std::string_view text = head.substr(form.skipped_bytes);
  const std::string_view first = text.substr(0, cells.find(text, 0));
  std::vector<std::string> names;
  const bool is_read = split_names(cells, first, names).has_value();
  first_width_ = names.size();
  if (!is_read) return false;
  if (std::ranges::none_of(names, &std::string::empty)) data::make_names_distinct(names);
  return names_columns(names, match_columns(names, names_));
}

TableForm TableHeader::begin_text(std::string_view head, const TableForm& found, bool had_names,
                                  const TableOptions& options) {
  begins_with_data_ = is_known() && had_names && !has_names(head, found, options);
  if (!begins_with_data_) first_width_ = 0;
  if (!is_known()) first_form_ = found.without_preamble();
  // A piece of the first text is cut as that was; a table of another kind is not.
  const bool is_piece = begins_with_data_ &&
                        (first_places_.size() < 2 || head.substr(0, head.find('\n')).contains(first_form_.separator));
  return is_piece ? first_form_ : found;
}

bool TableHeader::seems_foreign(std::string_view head, const TableForm& form) const {
  return begins_with_data_ && (first_width_ != first_places_.size() || could_be_header(head, form));
}

bool TableHeader::read_first_row(vm::Fibril& fibril, TableReport& report, TableCells& cells, std::string_view record,
                                 bool& is_data) {
  for (data::FolderKey& key : data::folder_keys_of(is_dynamic() ? report.file() : ""))
    keys_.push_back(std::move(key.name));
  const bool is_read = read_row_of_names(fibril, report, cells, record, is_data);
  if (is_read) add_key_columns();
  keys_.clear();
  return is_read;
}

void TableHeader::add_key_columns() {
  const std::size_t known = names_.size();
  for (const std::string& key : keys_) {
    if (awaited_) std::erase(*awaited_, key);
    if (std::ranges::count(names_, key) > 0) continue;
    place_of_name_.push_back(static_cast<int>(names_.size()));
    names_.push_back(key);
  }
  if (names_.size() > known) make_dynamic_shape(names_);
}

bool TableHeader::read_row_of_names(vm::Fibril& fibril, TableReport& report, TableCells& cells, std::string_view record,
                                    bool& is_data) {
  if (is_known() && !line_.empty() && record == line_) return true;
  std::vector<std::string> names;
  if (const auto split = split_names(cells, record, names); !split) return report.fail(split.error());
  if (!cells.form().has_names) {
    is_data = true;
    return is_known() || read_nameless(report, names.size());
  }
  if (begins_with_data_) {
    is_data = true;
    places_ = first_places_;
    spare_ = first_spare_;
    line_.clear();
    return true;
  }
  const std::size_t count = names.size();
  while (names.size() > 1 && names.back().empty()) names.pop_back();
  if (!(is_known() ? read_later_names(fibril, report, std::move(names)) : read_names(report, std::move(names))))
    return false;
  spare_ = places_.size() < count && is_dynamic() ? places_.size() : 0;
  places_.resize(count, -1);
  if (first_places_.empty()) {
    first_places_ = places_;
    first_spare_ = spare_;
  }
  line_ = record;
  return true;
}

void TableHeader::name_spare(vm::Fibril& fibril, TableReport& report) {
  report.warn_at_line(fibril,
                      "a cell has no header; from here on its column is `column " + std::to_string(spare_ + 1) + "`");
  for (std::size_t i = std::exchange(spare_, 0); i < places_.size(); ++i) {
    places_[i] = static_cast<int>(names_.size());
    place_of_name_.push_back(places_[i]);
    names_.push_back("column " + std::to_string(i + 1));
  }
  data::make_names_distinct(names_);
  make_dynamic_shape(names_);
  line_.clear();
}

// The columns stand in the order of the row type, or are numbered.
bool TableHeader::read_nameless(TableReport& report, std::size_t count) {
  std::vector<std::string> names;
  if (!is_dynamic()) {
    if (const auto shape = words::RowShape::of(row_))
      for (const words::Column& column : shape->columns()) names.emplace_back(column.name);
    if (names.size() > count)
      return report.fail("it has " + std::to_string(count) + " cells, and " + std::to_string(names.size()) +
                         " columns are required");
  }
  names.resize(count);
  if (!read_names(report, std::move(names))) return false;
  first_places_ = places_;
  return true;
}

bool TableHeader::has_place(std::size_t column) const {
  return std::ranges::find(places_, static_cast<int>(column)) != places_.end();
}

bool TableHeader::read_names(TableReport& report, std::vector<std::string> names) {
  const std::vector<std::string> written = names;
  data::make_names_distinct(names);
  std::vector<std::string> all = names;
  if (awaited_) {
    std::erase_if(*awaited_, [&](const std::string& used) { return !is_dynamic() || !can_await(used, names); });
    all.insert(all.end(), awaited_->begin(), awaited_->end());
    awaited_->clear();
  }
  if (is_dynamic()) {
    make_dynamic_shape(all);
  } else {
    auto shape = words::RowShape::of(row_);
    if (!shape) return report.fail_anywhere(shape.error());
    shape_ = std::move(*shape);
  }
  std::vector<std::string> declared;
  for (const words::Column& column : shape_.columns()) declared.emplace_back(column.name);
  places_ = match_columns(names, declared);
  for (std::size_t i = 0; i < names.size(); ++i)
    if (places_[i] < 0 && shape_.find(written[i]) >= 0)
      return report.fail("two columns have the name `" + written[i] + "`: declare the second as `" + names[i] +
                         "` too");
  names_ = names;
  place_of_name_ = places_;
  for (std::size_t i = 0; i < shape_.columns().size(); ++i) {
    if (has_place(i)) continue;
    const words::Column& column = shape_.columns()[i];
    const bool may_be_empty = column.kind == words::Column::Kind::any || column.optional;
    if (!awaited_ || !may_be_empty || !can_await(column.name, names)) return report.fail(no_column(column.name, names));
    awaited_->emplace_back(column.name);
    names_.emplace_back(column.name);
    place_of_name_.push_back(static_cast<int>(i));
  }
  return true;
}

// A name that only differs from one of the first text in letter case is a mistake of the program.
bool TableHeader::can_await(std::string_view column, std::span<const std::string> names) const {
  return first_form_.has_names && std::ranges::none_of(names, [&](const std::string& name) {
           return words::lower(name) == words::lower(column);
         });
}

std::string TableHeader::missing_column() const {
  if (!is_known() || !awaited_ || awaited_->empty()) return {};
  std::vector<std::string> names = names_;
  std::erase_if(names, [&](const std::string& name) { return std::ranges::count(*awaited_, name) > 0; });
  return "in all files, " + no_column(awaited_->front(), names);
}

// The columns so far keep what is known about their cells.
void TableHeader::make_dynamic_shape(const std::vector<std::string>& names) {
  words::RowShape shape = words::RowShape::of_cells(names);
  std::ranges::copy(shape_.columns(), shape.columns().begin());
  shape_ = std::move(shape);
}

bool TableHeader::read_later_names(vm::Fibril& fibril, TableReport& report, std::vector<std::string> names) {
  const std::size_t known = names_.size();
  data::make_names_distinct(names);
  const std::vector<int> matches = match_columns(names, names_);
  places_.clear();
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (matches[i] >= 0) {
      places_.push_back(place_of_name_[static_cast<std::size_t>(matches[i])]);
      continue;
    }
    places_.push_back(is_dynamic() ? static_cast<int>(names_.size()) : shape_.find(names[i]));
    place_of_name_.push_back(places_.back());
    names_.push_back(names[i]);
  }
  if (names_.size() > columns_max) {
    places_.clear();
    return report.fail("the files have more than " + std::to_string(columns_max) + " columns in all");
  }
  if (is_dynamic() && names_.size() > known) make_dynamic_shape(names_);
  const auto columns = shape_.columns();
  std::string missing;
  for (std::size_t i = 0; i < columns.size(); ++i) {
    if (awaited_ && has_place(i)) std::erase(*awaited_, columns[i].name);
    if (has_place(i) || is_key(columns[i].name) || (awaited_ && std::ranges::count(*awaited_, columns[i].name) > 0))
      continue;
    if (columns[i].kind != words::Column::Kind::any && !columns[i].optional)
      return report.fail(no_column(columns[i].name, names));
    missing += (missing.empty() ? "`" : ", `") + std::string(columns[i].name) + "`";
  }
  if (!missing.empty())
    report.warn_at_line(fibril,
                        "there is no column " + missing + ", unlike in earlier files: its cells are empty here");
  return true;
}

}  // namespace m31::formats
