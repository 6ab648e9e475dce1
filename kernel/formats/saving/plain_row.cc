#include "kernel/formats/saving/plain_row.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "kernel/data/formula_guard.h"
#include "kernel/formats/saving/row_fields.h"
#include "kernel/vm/cell_box.h"

namespace m31::formats {
namespace {

bool is_plain_string(std::string_view text) {
  constexpr std::size_t cell_bytes_max = 4096;
  static constexpr auto is_unescaped = [](unsigned char c) { return c >= ' ' && c != '\\'; };
  // Each formula has one of these four characters, and only the front end knows whether it has to be guarded.
  static constexpr auto is_usual = [] {
    std::array<bool, 256> all{};
    for (unsigned c = 0; c < all.size(); ++c) all[c] = is_unescaped(c) && c != '=' && c != '(' && c != '|' && c != '!';
    return all;
  }();
  return text.size() <= cell_bytes_max &&
         (std::ranges::all_of(text, [](unsigned char c) { return is_usual[c]; }) ||
          (std::ranges::all_of(text, is_unescaped) && !data::is_formula_without_quotes(text)));
}

bool append_plain_cell(vm::Held declared, std::string& to) {
  const vm::Held x = vm::held(declared.type, declared.value);
  if (x.type->kind == types::TypeKind::string)
    return is_plain_string(vm::text_of(x.value)) && (to += vm::text_of(x.value), true);
  const data::CellFormat format = vm::is_boxed(declared.type) ? vm::cell_format(declared.value) : 0;
  if (vm::CellText room;
      data::keeps_text(format) ? data::is_moment(x.type) : format != 0 && x.type->kind == types::TypeKind::float_)
    return to += vm::text_of_cell(declared.value, room), true;
  if (x.type->kind == types::TypeKind::int_ && !data::keeps_text(format)) {
    const fmt::format_int digits(static_cast<std::int64_t>(x.value));
    return to.append(digits.data(), digits.size()), true;
  }
  if (!data::is_name(x.type)) return false;
  const data::Datum value = vm::read(declared.type, declared.value);
  to += data::one_line(data::unboxed({declared.type, &value}));
  return true;
}

}  // namespace

RowsShape shape_after(RowsShape shape, vm::Held row) {
  const types::Type* const type = vm::held(row.type, row.value).type;
  if (type->kind == types::TypeKind::map) return mixed_rows;
  if (!is_record_row(type)) return shape;
  const RowsShape own = RowsShape{type->id} + 1;
  return type->kind == types::TypeKind::record && (shape == no_named_rows || shape == own) ? own : mixed_rows;
}

bool append_plain_row(vm::Held row, RowsShape shape, std::string& to) {
  const vm::Held x = vm::held(row.type, row.value);
  const std::size_t before = to.size();
  const bool has_cells = x.type->kind == types::TypeKind::tuple ||
                         (x.type->kind == types::TypeKind::record && shape == RowsShape{x.type->id} + 1);
  bool is_plain = has_cells || append_plain_cell(row, to);
  for (std::uint32_t i = 0; has_cells && is_plain && i < x.type->args.size(); ++i) {
    if (i > 0) to += '\t';
    is_plain = append_plain_cell({x.type->args[i], vm::field_slot(x.value, i)}, to);
  }
  if (!is_plain) to.resize(before);
  return is_plain;
}

}  // namespace m31::formats
