#include "kernel/data/cell_text.h"

#include "kernel/data/moment.h"
#include "kernel/data/moment_spelling.h"

namespace m31::data {

using types::TypeKind;

namespace {

bool has_format_in_tag(const types::Type* type) {
  return type->kind == TypeKind::int_ || type->kind == TypeKind::float_ || type->kind == TypeKind::string ||
         type->kind == TypeKind::boolean || type->kind == TypeKind::duration;
}

}  // namespace

CellFormat format_of_cell(const types::Type* type, const Datum& value) {
  return static_cast<CellFormat>(has_format_in_tag(type) ? value.tag : is_moment(type) ? value.integer : 0);
}

void set_cell_format(const types::Type* type, Datum& value, CellFormat format) {
  if (has_format_in_tag(type))
    value.tag = format;
  else
    value.integer = format;
}

bool lacks_zone(CellFormat format, std::string_view spelling) {
  const auto spelt = keeps_text(format) ? SpeltMoment::of(spelling) : std::nullopt;
  return spelt ? !spelt->has_zone : format == clock_cell;
}

std::string cell_text(const types::Type* type, const Datum& value) {
  const CellFormat format = format_of_cell(type, value);
  if (keeps_text(format)) return std::string(value.text.view());
  if (is_moment(type)) {
    std::string text = iso_of(type, value);
    if (text.ends_with('Z') && format == clock_cell) text.pop_back();
    return text;
  }
  if (!format || type->kind != TypeKind::float_) return show(type, value);
  char text[number_bytes_max];
  return std::string(write_number(value.real, static_cast<CellFormat>(value.tag), text));
}

bool write_cell_digits(const Datum& value, std::string& to) {
  if (!value.tag) return false;
  if (keeps_text(static_cast<CellFormat>(value.tag))) {
    const std::string_view digits = portable_number(value.text.view());
    to += digits;
    return !digits.empty();
  }
  char text[number_bytes_max];
  to += write_number(value.real, static_cast<CellFormat>(value.tag), text);
  return true;
}

}  // namespace m31::data
