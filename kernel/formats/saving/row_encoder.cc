#include "kernel/formats/saving/row_encoder.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <deque>

#include "kernel/data/codec.h"
#include "kernel/data/column_names.h"
#include "kernel/formats/saving/database_cells.h"
#include "kernel/formats/saving/row_fields.h"
#include "kernel/formats/saving/row_widener.h"
#include "kernel/vm/cell_box.h"

namespace m31::formats {
namespace {

using Rows = SavedPart::Rows;

constexpr std::size_t saved_columns_max = 10'000;
// With keys, each part is divided among the folders, and their pieces should not get too small.
constexpr std::size_t saved_part_bytes = std::size_t{1} << 20, keyed_part_bytes = std::size_t{8} << 20;

// Writes the usual kinds of cells without making a Datum, and returns false for the others.
bool write_usual_cell(vm::Held declared, data::CellWriter& writer) {
  const bool is_boxed = vm::is_boxed(declared.type);
  const vm::Held x = is_boxed ? vm::held(declared.value) : declared;
  const data::CellFormat format = is_boxed ? vm::cell_format(declared.value) : 0;
  char digits[data::number_bytes_max];
  if (x.type->kind == types::TypeKind::string)
    writer.write_text(vm::text_of(x.value));
  else if (x.type->kind == types::TypeKind::int_ && !data::keeps_text(format))
    writer.text.append(digits,
                       std::to_chars(digits, std::end(digits), static_cast<std::int64_t>(x.value)).ptr - digits);
  else if (x.type->kind == types::TypeKind::float_ && format != 0 && !data::keeps_text(format))
    writer.text += data::write_number(vm::float_of(x.value), format, digits);
  else if (vm::CellText room; data::keeps_text(format) && data::is_moment(x.type))
    writer.write_text(vm::text_of_cell(declared.value, room));
  else
    return x.type->kind == types::TypeKind::none;
  return true;
}

bool has_items(const types::Type* row) {
  return row->kind == types::TypeKind::tuple || row->kind == types::TypeKind::list;
}

struct EncoderState {
  data::FormulaGuard guard = data::FormulaGuard::narrow;
  bool has_narrow_rows = false, has_entries = false;
  RowKeys keys;
  SavedPart part;
  auto fields() { return std::tie(guard, has_narrow_rows, has_entries, keys, part); }
};

}  // namespace

RowEncoder::RowEncoder(SaveFormat format, data::FormulaGuard guard, RowKeys keys)
    : guard_(guard), keys_(std::move(keys)), part_{.format = format, .has_keys = !keys_.empty()} {}

void RowEncoder::write_to(std::string& bytes) const {
  EncoderState state{guard_, has_narrow_rows_, has_entries_, keys_, part_};
  std::deque<std::string> batches;
  for (const auto& [name, folder] : folders_) {
    state.part.sections.push_back({name, folder.text});
    if (folder.batch.rows() == 0) continue;
    folder.batch.write(part_.columns, batches.emplace_back());
    state.part.sections.push_back({name, batches.back()});
  }
  codec::write(state, bytes);
}

std::optional<RowEncoder> RowEncoder::decode(std::string_view bytes) {
  auto state = codec::decode<EncoderState>(bytes);
  if (!state) return std::nullopt;
  RowEncoder encoder(state->part.format, state->guard, std::move(state->keys));
  encoder.add(state->part);
  encoder.has_narrow_rows_ = state->has_narrow_rows;
  encoder.has_entries_ = state->has_entries;
  return encoder;
}

void RowEncoder::name_entries() {
  if (!is_table_format(part_.format)) return;
  has_entries_ = true;
  note_rows(Rows::named);
  for (const std::string_view name : {"key", "value"})
    if (column_of(name) == is_key)
      throw UnsavableRow{fmt::format("`{}` is a column of the saved Map; give the key of `by` another name", name)};
}

bool RowEncoder::is_full() const { return size_bytes_ >= (keys_.empty() ? saved_part_bytes : keyed_part_bytes); }

auto RowEncoder::folder_named(const std::string& name) -> Folder& {
  return keys_.empty() && !folders_.empty() ? folders_.begin()->second : folders_[name];
}

std::uint32_t RowEncoder::column_of(std::string_view name) {
  if (keys_.has(name)) return is_key;
  const auto [found, is_new] = by_name_.try_emplace(std::string(name), part_.columns.size());
  if (!is_new) return found->second;
  if (part_.columns.size() == saved_columns_max)
    throw UnsavableRow{fmt::format("the rows have more than {} different columns; save them as .jsonl, or use --json",
                                   saved_columns_max)};
  part_.columns.emplace_back(name);
  has_narrow_rows_ |= size_bytes_ > 0;
  if (part_.format == SaveFormat::parquet) part_.types.emplace_back();
  return found->second;
}

void RowEncoder::note_rows(Rows rows) {
  if (rows == Rows::unknown) return;
  if (part_.rows != Rows::unknown && part_.rows != rows)
    throw UnsavableRow{
        "some rows have names for their columns and others have none; save them as .jsonl, or use --json"};
  part_.rows = rows;
}

void RowEncoder::add_unnamed_columns(std::size_t count) {
  for (std::size_t i = part_.columns.size(); has_column_types(part_.format) && i < count; ++i)
    column_of(i == 0 ? "value" : fmt::format("value{}", i + 1));
}

void RowEncoder::add_columns(const types::Type* row) {
  if (!has_columns()) return;
  row = has_column_types(part_.format) ? types::without_none(row) : row;
  if (is_record_row(row)) {
    if (part_.rows == Rows::unknown) {
      note_rows(Rows::named);
      for (const std::string_view name : types::field_names(row)) column_of(name);
    }
    return declare_types(row);
  }
  if (row->kind == types::TypeKind::map || row->kind == types::TypeKind::list) {
    for (std::size_t i = 0; i < part_.columns.size(); ++i) declare_type(i, row->args.back());
  } else if (row->kind == types::TypeKind::tuple || data::is_name(row)) {
    const auto cells = row->kind == types::TypeKind::tuple ? row->args : std::span<const types::Type* const>(&row, 1);
    add_unnamed_columns(cells.size());
    for (std::size_t i = 0; i < std::min(cells.size(), part_.columns.size()); ++i) declare_type(i, cells[i]);
  }
}

void RowEncoder::declare_types(const types::Type* record) {
  const auto names = types::field_names(record);
  for (std::size_t i = 0; i < names.size(); ++i)
    if (const auto column = by_name_.find(std::string(names[i])); column != by_name_.end())
      declare_type(column->second, vm::field_types(record, 0)[i]);
}

void RowEncoder::declare_type(std::size_t column, const types::Type* type) {
  if (part_.format == SaveFormat::parquet) part_.types[column].declare(type);
  if (part_.format != SaveFormat::database) return;
  part_.header.resize(part_.columns.size());
  if (part_.header[column] == 0) part_.header[column] = static_cast<char>(database_kind_of(type));
}

std::string RowEncoder::about_renamed_column() const {
  std::vector<std::string> names = part_.columns;
  if (part_.format == SaveFormat::parquet) data::make_names_distinct(names, true);
  const auto [saved, own] = std::ranges::mismatch(names, part_.columns);
  if (saved == names.end()) return {};
  return fmt::format(
      "the column `{}` is saved as `{}`, because DuckDB needs names that are not empty and differ in more than their "
      "case",
      *own, *saved);
}

void RowEncoder::find_record_cells(vm::Held row) {
  if (row.type != last_record_) {
    last_places_.clear();
    for (const std::string_view name : types::field_names(row.type)) last_places_.push_back(column_of(name));
    last_record_ = row.type;
  }
  cells_.assign(part_.columns.size(), {nullptr, 0});
  const auto fields = vm::field_types(row.type, 0);
  for (std::uint32_t i = 0; i < fields.size(); ++i)
    if (last_places_[i] != is_key) cells_[last_places_[i]] = {fields[i], vm::field_slot(row.value, i)};
}

void RowEncoder::find_map_cells(vm::Held row) {
  cells_.assign(part_.columns.size(), {nullptr, 0});
  std::uint32_t next = 0;  // Most Maps have their keys in the same order.
  each_field(row, [&](std::string_view name, vm::Held value) {
    const std::uint32_t column = next < part_.columns.size() && part_.columns[next] == name ? next : column_of(name);
    if (column == is_key) return;
    next = column + 1;
    if (column >= cells_.size()) cells_.resize(column + 1);
    if (cells_[column].type) refuse_cell(column, "two keys of a Map have this text");
    cells_[column] = value;
  });
}

void RowEncoder::find_cells(vm::Held declared, vm::Held row) {
  if (row.type == last_record_ || has_named_fields(row)) {
    note_rows(Rows::named);
    return row.type->kind == types::TypeKind::map ? find_map_cells(row) : find_record_cells(row);
  }
  if (row.type->kind == types::TypeKind::none) return cells_.assign(part_.columns.size(), {nullptr, 0});
  if (!has_entries_) note_rows(Rows::positional);
  cells_.clear();
  if (has_items(row.type))
    each_item(row, [&](vm::Held item) { cells_.push_back(item); });
  else
    cells_.push_back(declared);
  add_unnamed_columns(cells_.size());
}

void RowEncoder::refuse_cell(std::size_t column, const std::string& reason) const {
  throw UnsavableRow{column < part_.columns.size() ? fmt::format("column `{}`: {}", part_.columns[column], reason)
                                                   : reason};
}

void RowEncoder::write_line(vm::Held declared, vm::Held row, std::string& to) const {
  if (row.type->kind == types::TypeKind::bytes) {
    to += vm::text_of(row.value);
  } else if (data::is_name(row.type)) {
    std::string room;
    if (row.type->kind != types::TypeKind::none) to += name_text(declared, room);
  } else {
    throw UnsavableRow{
        fmt::format("a {} is not a line of text; end the name of the file in .csv, .tsv, .jsonl, .json "
                    "or .parquet, or pass `format:`",
                    types::show(row.type))};
  }
  to += '\n';
}

void RowEncoder::write_table_row(std::string& to) {
  data::CellWriter writer{table_form_of(part_.format), guard_, to};
  const std::size_t begin = to.size();
  for (std::size_t i = 0; i < cells_.size(); ++i) {
    if (i > 0) to += writer.separator();
    if (!cells_[i].type || write_usual_cell(cells_[i], writer)) continue;
    const auto written = writer.write_cell(cells_[i].type, vm::read(cells_[i].type, cells_[i].value));
    if (!written) refuse_cell(i, written.error());
  }
  writer.end_row(begin);
}

void RowEncoder::write_json_row(vm::Held declared, vm::Held row, std::string& to) const {
  if (part_.format == SaveFormat::json) to += ",\n";
  if (keys_.empty() || !has_named_fields(row)) {
    append_json(declared, to);
  } else {
    to += '{';
    each_field(row, [&](std::string_view name, vm::Held value) {
      if (keys_.has(name)) return;
      if (!to.ends_with('{')) to += ',';
      append_json_string(name, to);
      append_json(value, to += ':');
    });
    to += '}';
  }
  if (part_.format == SaveFormat::json_lines) to += '\n';
}

void RowEncoder::add(vm::Held declared, vm::Held key) {
  const vm::Held row = vm::held(declared.type, declared.value);
  static const std::string no_folder;
  Folder& folder = folder_named(keys_.empty() ? no_folder : keys_.folder_of(row, key));
  std::string& text = folder.text;
  const std::size_t before = folder.size_bytes();
  if (part_.format == SaveFormat::lines) {
    write_line(declared, row, text);
  } else if (is_json_format(part_.format)) {
    write_json_row(declared, row, text);
  } else {
    find_cells(declared, row);
    if (part_.format == SaveFormat::database)
      append_database_row(cells_, text);
    else
      is_table_format(part_.format) ? write_table_row(text) : add_parquet_row(folder);
  }
  size_bytes_ += folder.size_bytes() - before;
}

void RowEncoder::add(const SavedPart& part) {
  note_rows(part.rows);
  std::vector<std::uint32_t> places;
  places.reserve(part.columns.size());
  for (const std::string& name : part.columns) places.push_back(column_of(name));
  for (std::size_t i = 0; i < std::min(part.types.size(), places.size()); ++i)
    if (places[i] < part_.types.size()) part_.types[places[i]].merge(part.types[i]);
  const bool fits = !is_table_format(part_.format) || part.columns == part_.columns;
  RowWidener widener(table_form_of(part_.format), part_.columns.size(), places);
  for (const SavedPart::Section& section : part.sections) {
    Folder& folder = folder_named(section.folder);
    const std::size_t before = folder.size_bytes();
    end_batch(folder);
    if (part_.format == SaveFormat::database)
      append_reordered_rows(section.text, places, folder.text);
    else
      fits ? void(folder.text += section.text) : widener.add(section.text, folder.text);
    size_bytes_ += folder.size_bytes() - before;
  }
}

std::string RowEncoder::take_text() {
  std::string& text = folder_named({}).text;
  std::string taken = text;  // The text keeps its memory.
  text.clear();
  size_bytes_ = 0;
  return taken;
}

std::string RowEncoder::take_part() {
  if (is_table_format(part_.format)) {
    const data::Table form = table_form_of(part_.format);
    part_.header.clear();
    data::CellWriter{form, guard_, part_.header}.write_names(part_.columns);
    if (std::exchange(has_narrow_rows_, false))
      for (auto& [name, folder] : folders_)
        RowWidener(form, part_.columns.size()).add(std::exchange(folder.text, {}), folder.text);
  }
  for (auto& [name, folder] : folders_) {
    end_batch(folder);
    part_.sections.push_back({name, folder.text});
  }
  std::string bytes = codec::encode(part_);
  part_.sections.clear();
  // The only text keeps its memory for the next part.
  if (keys_.empty() && !folders_.empty()) {
    folders_.begin()->second.text.clear();
    folders_.begin()->second.saved_bytes = 0;
  } else {
    folders_.clear();
  }
  size_bytes_ = 0;
  return bytes;
}

}  // namespace m31::formats
