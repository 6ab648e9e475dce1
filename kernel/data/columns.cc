#include "kernel/data/columns.h"

#include <algorithm>

#include "kernel/data/cell_text.h"
#include "kernel/data/moment.h"

namespace m31::data {

using types::Type;
using types::TypeKind;

bool is_name(const Type* key) {
  switch (key->kind) {
    case TypeKind::none:
    case TypeKind::boolean:
    case TypeKind::int_:
    case TypeKind::float_:
    case TypeKind::duration:
    case TypeKind::string:
      return true;
    default:
      return is_moment(key);
  }
}

std::string name_of(Typed key) {
  key = unboxed(key);
  if (key.value->kind == DatumKind::text) return std::string(key.value->text.view());
  return cell_text(key.type, *key.value);
}

bool Columns::add_type(const Type* item) {
  const RowForm form = form_of(item);
  if (item->kind == TypeKind::any || item->kind == TypeKind::union_ || form == RowForm::keys) return false;
  begin_row(item, form);
  if (form == RowForm::fields) fields_of(item);
  return true;
}

RowForm Columns::form_of(const Type* row) const {
  switch (row->kind) {
    case TypeKind::tuple:
      return RowForm::parts;
    case TypeKind::list:
      return lists_are_rows_ ? RowForm::parts : RowForm::one;
    case TypeKind::map: {
      const TypeKind key = row->args[0]->kind;
      return !keeps_maps_ && (key == TypeKind::any || key == TypeKind::union_ || is_name(row->args[0])) ? RowForm::keys
                                                                                                        : RowForm::one;
    }
    default:
      return has_cells(row) ? RowForm::fields : RowForm::one;
  }
}

void Columns::begin_row(const Type* row, RowForm form) {
  ++rows_;
  next_ = 0;
  if (row->kind == TypeKind::none) return;
  const bool has_names = form == RowForm::fields || form == RowForm::keys;
  if (first_ == Found::nothing) first_ = has_names ? Found::names : Found::others;
  if (!has_names) has_others_ = true;
  if (form == RowForm::keys) has_maps_ = true;
}

const Columns::Fields& Columns::fields_of(const Type* record) {
  if (record != last_record_) {
    const auto [found, is_new] = records_.try_emplace(record);
    Fields& fields = found->second;
    if (is_new)
      for (const std::string_view name : cell_names(record))
        fields.push_back(static_cast<std::uint32_t>(column_of(name)));
    last_record_ = record;
    last_fields_ = &fields;
  }
  cells_ += last_fields_->size();
  return *last_fields_;
}

std::size_t Columns::column_of(std::string_view name) {
  std::size_t column = next_;  // rows are mostly alike
  if (column >= names_.size() || used_[column] == rows_ || names_[column] != name) {
    const auto added = static_cast<std::uint32_t>(names_.size());
    const auto [found, is_new] = by_name_.try_emplace(std::string(name), added);
    column = found->second;
    while (column != added && used_[column] == rows_) {
      if (same_[column] == 0) same_[column] = added;
      column = same_[column];
    }
    if (column == added) {
      names_.emplace_back(name);
      used_.push_back(0);
      same_.push_back(0);
    }
  }
  used_[column] = rows_;
  next_ = column + 1;
  ++cells_;
  return column;
}

bool Columns::is_sparse() const {
  const std::size_t all = rows_ * names_.size();
  return has_maps_ && all > 10'000'000 && all / 100 > cells_;
}

void Columns::keep_maps() {
  *this = Columns(lists_are_rows_);
  keeps_maps_ = true;
}

RowForm Columns::begin(Typed row) {
  const bool is_none = row.value->kind == DatumKind::none;
  RowForm form = is_none || row.value->kind == DatumKind::handle ? RowForm::one : form_of(row.type);
  if (form == RowForm::keys)
    for (std::size_t i = 0; i + 1 < row.value->items.size(); i += 2)
      if (!is_name(unboxed({row.type->args[0], &row.value->items[i]}).type)) form = RowForm::one;
  begin_row(is_none ? types::basic(TypeKind::none) : row.type, form);
  return form;
}

void Columns::add(Typed row) {
  row = unboxed(row);
  cancellable_work((row.value->items.size() + 1) * sizeof(Datum));
  if (begin_alike(row.type)) return;
  const RowForm form = begin(row);
  if (form == RowForm::fields) fields_of(row.type);
  if (form != RowForm::keys) return;
  const std::vector<Datum>& entries = row.value->items;
  for (std::size_t i = 0; i + 1 < entries.size(); i += 2) {
    const Typed key = unboxed({row.type->args[0], &entries[i]});
    if (key.value->kind == DatumKind::text)
      column_of(key.value->text.view());
    else
      column_of(name_of(key));
  }
}

void Columns::add_all(Typed whole, std::size_t rows_max, std::size_t columns_max) {
  whole = unboxed(whole);
  if (whole.type->kind != TypeKind::list) {
    if (whole.type->kind != TypeKind::map) add(whole);
    return;
  }
  const Type* const item = whole.type->args[0];
  if (add_type(item)) return;
  const std::size_t count = std::min(rows_max, whole.value->items.size());
  const auto add_rows = [&] {
    for (std::size_t i = 0; i < count; ++i) add({item, &whole.value->items[i]});
  };
  add_rows();
  if (!is_sparse() && (!has_maps_ || names_.size() <= columns_max)) return;
  keep_maps();
  add_rows();
}

void Columns::put_fields(Typed row, const Fields& fields, std::vector<Typed>& cells) const {
  const std::vector<Datum>& items = row.value->items;
  const auto types = row.type->kind == TypeKind::named ? row.type->constructors[0].types : row.type->args;
  if (items.size() < names_.size()) cells.clear();
  cells.resize(names_.size());
  for (std::size_t i = 0; i < items.size(); ++i) cells[fields[i]] = unboxed({types[i], &items[i]});
}

RowForm Columns::cells_of(Typed row, std::vector<Typed>& cells) {
  row = unboxed(row);
  const std::vector<Datum>& items = row.value->items;
  if (const Fields* const fields = begin_alike(row.type)) {
    put_fields(row, *fields, cells);
    return RowForm::fields;
  }
  cells.clear();
  const RowForm form = begin(row);
  if (form == RowForm::one) {
    cells.push_back(row);
    return form;
  }
  if (form == RowForm::fields) {
    put_fields(row, fields_of(row.type), cells);
    return form;
  }
  if (form == RowForm::parts) {
    for (std::size_t i = 0; i < items.size(); ++i)
      cells.push_back(unboxed({row.type->args[row.type->kind == TypeKind::tuple ? i : 0], &items[i]}));
    return form;
  }
  for (std::size_t i = 0; i + 1 < items.size(); i += 2) {
    const Typed key = unboxed({row.type->args[0], &items[i]});
    const std::size_t column =
        key.value->kind == DatumKind::text ? column_of(key.value->text.view()) : column_of(name_of(key));
    if (column >= cells.size()) cells.resize(column + 1);
    cells[column] = unboxed({row.type->args[1], &items[i + 1]});
  }
  cells.resize(names_.size());
  return form;
}

}  // namespace m31::data
