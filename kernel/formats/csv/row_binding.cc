// RowScanner: which columns of a text are read, and by which kinds.
#include <algorithm>

#include "kernel/data/column_names.h"
#include "kernel/formats/csv/row_scanner.h"
#include "kernel/words/streams/folder_keys.h"

namespace m31::formats {
namespace {

// An error is mostly about one of the first odd cells, and an origin costs a string.
bool wants_origins(const words::Column& column) {
  constexpr std::uint8_t origins_max = 16;
  return column.cells.has_strays && column.origins_given < origins_max;
}

data::Readings readings_wanted_by(const words::Column& column) {
  if (column.kind == words::Column::Kind::moment) return data::as_moment;
  return column.kind <= words::Column::Kind::real ? data::as_number : 0;
}

}  // namespace

void RowScanner::bind_kind(words::Column& column) const {
  using Of = data::KindOfColumn::Of;
  const data::KindOfColumn kind = options_.kinds.find(column.name, form().separator);
  const bool is_listed = options_.types && types::field_index(options_.types, column.name) >= 0;
  if (is_listed) {
    const words::RowShape listed = *words::RowShape::of(options_.types);
    const words::Column& wanted = listed.columns()[static_cast<std::size_t>(listed.find(column.name))];
    std::tie(column.kind, column.type, column.optional) = std::tuple(wanted.kind, wanted.type, true);
  }
  if (column.kind == words::Column::Kind::any) {
    const words::Column surveyed = words::column_of_kind(kind);
    std::tie(column.cells, column.type) = std::tie(surveyed.cells, surveyed.type);
  } else if (column.kind == words::Column::Kind::text) {
    column.cells.of = is_listed ? Of::text : Of::unknown;
  } else if (column.kind == words::Column::Kind::moment) {
    if (column.order == data::DayOrder::unknown)
      column.order = options_.said.order != data::DayOrder::unknown ? options_.said.order : kind.order;
  } else if (kind.of == Of::number || kind.of == Of::doubtful) {
    column.cells = kind;
  } else {
    column.cells = {.decimal =
                        options_.said.decimal.value_or(form().separator == ',' || kind.of == Of::text ? '.' : 0)};
    if (options_.said.is_formatted && kind.of != Of::unknown) column.cells.sign = data::any_sign;
  }
}

// Columns that are not in the rows still show the decimal mark of the table.
void RowScanner::bind_surveys() {
  surveys_.assign(header_.width(), nullptr);
  for (const Target& target : targets_)
    surveys_[target.number] =
        &survey_->column(target.column->name, form().separator, readings_wanted_by(*target.column));
  for (std::size_t number = 0; number < surveys_.size(); ++number)
    if (!surveys_[number]) surveys_[number] = &survey_->column('\0' + std::to_string(number), form().separator, 0);
}

void RowScanner::bind_columns() {
  const std::span<words::Column> columns = header_.shape().columns();
  const std::span<const int> places = header_.places();
  cells_.resize(columns.size());
  targets_.clear();
  std::vector<bool> is_in_text(columns.size());
  for (std::size_t i = 0; i < places.size(); ++i) {
    if (places[i] < 0) continue;
    const auto place = static_cast<std::size_t>(places[i]);
    is_in_text[place] = true;
    targets_.push_back({i, &columns[place], &cells_[place]});
  }
  for (std::size_t i = 0; i < columns.size(); ++i) {
    bind_kind(columns[i]);
    if (!is_in_text[i]) words::read_cell(columns[i], {}, cells_[i]);
  }
  bind_used_columns();
  if (survey_) bind_surveys();
  has_keys_bound_ = false;
}

void RowScanner::fill_key_cells(const vm::ChunkSource& source) {
  keys_ = data::folder_keys_of(header_.is_dynamic() ? report_.file() : "");
  for (const data::FolderKey& key : keys_)
    if (const int place = header_.shape().find(key.name);
        place >= 0 && std::ranges::count(header_.places(), place) == 0)
      cells_[static_cast<std::size_t>(place)] = words::cell_of_key(key, source.folder_kinds());
}

// If a column is missing, rows are made whole, so that the error can list the columns that there are.
void RowScanner::bind_used_columns() {
  const words::RowShape& shape = header_.shape();
  const auto exists = [&](const std::string& name) { return shape.find(name) >= 0; };
  narrow_type_ = nullptr;
  narrow_cells_.clear();
  block_cells_.clear();
  block_fields_.clear();
  if (options_.only && std::ranges::all_of(*options_.only, exists)) {
    narrow_type_ = words::RowShape::of_cells(*options_.only).type();
    for (const std::string& name : *options_.only)
      narrow_cells_.push_back(&cells_[static_cast<std::size_t>(shape.find(name))]);
  }
  filled_.clear();
  for (std::uint32_t i = 0; options_.filled && i < shape.columns().size(); ++i)
    if (is_used(shape.columns()[i])) filled_.push_back(i);
  used_.clear();
  watched_.clear();
  for (const Target& target : targets_) {
    if (is_used(*target.column)) used_.push_back(target);
    if (is_used(*target.column) && wants_origins(*target.column) && !survey_ && !report_.file().empty())
      watched_.push_back(target);
  }
}

bool RowScanner::is_used(const words::Column& column) const {
  if (options_.filled) return data::may_be_used(column.name, *options_.filled);
  return !narrow_type_ || types::field_index(narrow_type_, column.name) >= 0;
}

void RowScanner::give_origins() {
  origins_.resize(cells_.size());
  for (const auto& [number, column, cell] : watched_) {
    if (cell->state != words::Cell::State::text || cell->format != data::plain_cell) continue;
    ++column->origins_given;
    std::string& origin = origins_[static_cast<std::size_t>(cell - cells_.data())];
    origin = report_.line_name() + ", column `" + std::string(column->name) + "`";
    cell->origin = &origin;
    cell->format |= words::cell_with_origin;
  }
  std::erase_if(watched_, [](const Target& target) { return !wants_origins(*target.column); });
}

}  // namespace m31::formats
