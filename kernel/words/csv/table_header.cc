#include <algorithm>

#include "kernel/data/column_names.h"
#include "kernel/words/csv/table_columns.h"
#include "kernel/words/csv/table_stream.h"
#include "kernel/words/text/windows_1252.h"

namespace m31::words {

using types::Type;
using types::TypeKind;

namespace {

constexpr std::size_t columns_max = 10'000;

}  // namespace

bool TableStream::has_names(const TableForm& form) {
  TableCells cells(form, is_tsv(form));
  const std::string_view text = texts_->head().substr(form.skipped_bytes);
  std::vector<std::string> names;
  std::string first(text.substr(0, cells.find(text, 0)));
  if (!is_valid(first) && is_windows_1252(first)) {
    decoded_.clear();
    append_windows_1252(decoded_, first);
    first = decoded_;
  }
  std::string fault;
  const bool is_read = read_names(cells, first, names, fault);
  count_ = names.size();
  if (!is_read) return false;
  if (std::ranges::none_of(names, &std::string::empty)) data::make_names_distinct(names);
  return names_columns(names, match_columns(names, names_));
}

bool TableStream::read_names(TableCells& cells, std::string_view record, std::vector<std::string>& names,
                             std::string& fault) {
  while (record.ends_with('\n') || record.ends_with('\r')) record.remove_suffix(1);
  cells.begin_row();
  for (std::size_t at = 0; at <= record.size();) {
    std::string_view cell;
    if (!cells.take(record, at, true, cell)) return fault = cells.fault(), false;
    names.emplace_back(trim(cell));
    if (names.size() > columns_max)
      return fault = "there are more than " + std::to_string(columns_max) + " columns", false;
  }
  return true;
}

bool TableStream::read_first_row(vm::Fibril& fibril, std::string_view record, bool& is_data) {
  if (shape_ && !header_.empty() && record == header_) return true;
  std::vector<std::string> names;
  if (std::string fault; !read_names(*cells_of_, record, names, fault)) return fail(fault);
  if (!form_.has_names) return read_nameless(fibril, names.size(), is_data);
  const std::size_t count = names.size();
  while (names.size() > 1 && names.back().empty()) names.pop_back();
  if (!shape_) {
    if (!read_header(fibril, std::move(names))) return false;
  } else if (begins_with_data_) {
    is_data = true;
    place_ = first_place_;
    spare_ = first_spare_;
    empty_others();
  } else if (!read_later_header(fibril, std::move(names))) {
    return false;
  }
  if (!is_data) {
    spare_ = place_.size() < count && row_->kind == TypeKind::any ? place_.size() : 0;
    place_.resize(count, -1);
    if (first_place_.empty()) {
      first_place_ = place_;
      first_spare_ = spare_;
    }
  }
  header_ = is_data ? std::string() : std::string(record);
  list_wanted();
  return true;
}

bool TableStream::name_spare(vm::Fibril& fibril) {
  vm::warn(fibril, at_line() + "a cell stands below no name, and is in `column " + std::to_string(spare_ + 1) +
                       "` from here on");
  for (std::size_t i = std::exchange(spare_, 0); i < place_.size(); ++i) {
    place_[i] = static_cast<int>(names_.size());
    place_of_name_.push_back(place_[i]);
    names_.push_back("column " + std::to_string(i + 1));
  }
  data::make_names_distinct(names_);
  set_shape(names_);
  header_.clear();
  list_wanted();
  return true;
}

void TableStream::list_wanted() {
  wanted_.clear();
  targets_.clear();
  for (std::size_t i = 0; i < place_.size(); ++i) {
    if (place_[i] < 0) continue;
    const auto place = static_cast<std::size_t>(place_[i]);
    wanted_.push_back(i);
    targets_.push_back({i, &shape_->columns()[place], &cells_[place]});
  }
}

bool TableStream::read_nameless(vm::Fibril& fibril, std::size_t count, bool& is_data) {
  is_data = true;
  if (shape_) return true;
  std::vector<std::string> names;
  if (row_->kind != TypeKind::any && is_declared_) {
    if (const auto shape = RowShape::of(row_))
      for (const Column& column : shape->columns()) names.emplace_back(column.name);
    if (names.size() > count)
      return fail("it has " + std::to_string(count) + " cells, and " + std::to_string(names.size()) +
                  " columns are wanted");
  }
  names.resize(count);
  if (!read_header(fibril, std::move(names))) return false;
  first_place_ = place_;
  list_wanted();
  return true;
}

std::string TableStream::list_of(std::span<const std::string> names) {
  std::string all;
  for (const std::string& each : names) {
    if (all.size() > 200) return all.substr(0, 200) + "..";
    all += (all.empty() ? "" : ", ") + each;
  }
  return all;
}

void TableStream::empty_others() {
  const auto columns = shape_->columns();
  for (std::size_t i = 0; i < columns.size(); ++i)
    if (std::ranges::find(place_, static_cast<int>(i)) == place_.end()) read_cell(columns[i], {}, cells_[i]);
}

bool TableStream::read_header(vm::Fibril& fibril, std::vector<std::string> names) {
  const std::vector<std::string> written = names;
  data::make_names_distinct(names);
  if (row_->kind == TypeKind::any) {
    set_shape(names);
  } else {
    auto shape = RowShape::of(row_);
    if (!shape) {
      fault_ = shape.error();
      return false;
    }
    shape_ = std::make_unique<RowShape>(std::move(*shape));
    cells_.resize(shape_->columns().size());
  }
  place_.clear();
  if (is_declared_) {
    std::vector<std::string> declared;
    for (const Column& column : shape_->columns()) declared.emplace_back(column.name);
    place_ = match_columns(names, declared);
    for (std::size_t i = 0; i < names.size(); ++i)
      if (place_[i] < 0 && shape_->find(written[i]) >= 0)
        vm::warn(fibril, at_line() + "two columns have the name `" + written[i] + "`: the first is read");
  } else {
    for (const std::string& name : names) place_.push_back(shape_->find(name));
  }
  for (std::size_t i = 0; i < cells_.size(); ++i)
    if (std::ranges::find(place_, static_cast<int>(i)) == place_.end())
      return fail("there is no column `" + std::string(shape_->columns()[i].name) + "`: the columns are " +
                  list_of(names));
  names_ = std::move(names);
  place_of_name_ = place_;
  return true;
}

void TableStream::set_shape(const std::vector<std::string>& names) {
  const std::vector<std::string_view> views(names.begin(), names.end());
  auto shape = std::make_unique<RowShape>(
      *RowShape::of(types::record_of(views, std::vector<const Type*>(names.size(), types::basic(TypeKind::any)))));
  if (shape_) std::ranges::copy(shape_->columns(), shape->columns().begin());
  for (Column& column : shape->columns()) column.met_odd_cell = &has_odd_cell_;
  shape_ = std::move(shape);
  cells_.resize(names.size());
}

bool TableStream::read_later_header(vm::Fibril& fibril, std::vector<std::string> names) {
  const std::size_t known = names_.size();
  data::make_names_distinct(names);
  const std::vector<int> matches = match_columns(names, names_);
  place_.clear();
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (matches[i] >= 0) {
      place_.push_back(place_of_name_[static_cast<std::size_t>(matches[i])]);
      continue;
    }
    place_.push_back(row_->kind == TypeKind::any ? static_cast<int>(names_.size()) : shape_->find(names[i]));
    place_of_name_.push_back(place_.back());
    names_.push_back(names[i]);
  }
  if (names_.size() > columns_max)
    return fail("the files have more than " + std::to_string(columns_max) + " columns in all");
  if (row_->kind == TypeKind::any && names_.size() > known) set_shape(names_);
  empty_others();
  const auto columns = shape_->columns();
  std::string missing;
  for (std::size_t i = 0; i < columns.size(); ++i) {
    if (std::ranges::find(place_, static_cast<int>(i)) != place_.end()) continue;
    if (columns[i].kind != Column::Kind::any && !columns[i].optional)
      return fail("there is no column `" + std::string(columns[i].name) + "`: the columns are " + list_of(names));
    missing += (missing.empty() ? "`" : ", `") + std::string(columns[i].name) + "`";
  }
  if (!missing.empty())
    vm::warn(fibril, at_line() + "there is no column " + missing + " as in the files before: its cells are empty here");
  return true;
}

}  // namespace m31::words
