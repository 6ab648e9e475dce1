#include "kernel/data/conformance.h"

#include <algorithm>

#include "kernel/data/cell_format.h"
#include "kernel/data/cell_text.h"
#include "kernel/data/moment.h"

namespace m31::data {
namespace {

using types::Type;
using types::TypeKind;

bool fields_conform(std::span<const Type* const> fields, const Datum& value) {
  return value.kind == DatumKind::items && std::ranges::equal(fields, value.items, conforms);
}

bool may_have_format(const Type* type, CellFormat format) {
  return format == 0 || type->kind == TypeKind::int_ || type->kind == TypeKind::float_ ||
         type->kind == TypeKind::boolean || is_moment(type) ||
         (type->kind == TypeKind::string && !keeps_text(format)) ||
         (type->kind == TypeKind::duration && format == clock_cell);
}

bool box_conforms(const Type* type, const Datum& value) {
  const bool is_none = value.kind == DatumKind::none;
  if (!is_none && (value.kind != DatumKind::boxed || !value.type || value.items.size() != 1)) return false;
  const Type* const held = is_none ? types::basic(TypeKind::none) : value.type;
  if (held->kind == TypeKind::any || held->kind == TypeKind::union_) return false;
  if (type->kind == TypeKind::union_ && std::ranges::count(type->args, held) == 0) return false;
  return is_none || (conforms(held, value.items[0]) && may_have_format(held, format_of_cell(held, value.items[0])));
}

bool map_conforms(const Type* type, const Datum& value) {
  if (value.kind != DatumKind::pairs || value.items.size() % 2 != 0) return false;
  for (std::size_t i = 0; i < value.items.size(); ++i)
    if (!conforms(type->args[i % 2], value.items[i])) return false;
  return true;
}

}  // namespace

bool conforms(const Type* type, const Datum& value) {
  switch (type->kind) {
    case TypeKind::never:
    case TypeKind::variable:
      return false;
    case TypeKind::string:
    case TypeKind::bytes:
      return value.kind == DatumKind::text;
    case TypeKind::any:
    case TypeKind::union_:
      return box_conforms(type, value);
    case TypeKind::range:
      return value.kind == DatumKind::items && value.items.size() == 2;
    case TypeKind::tuple:
    case TypeKind::record:
      return fields_conform(type->args, value);
    case TypeKind::named: {
      const std::size_t constructor = type->decl->is_sum ? value.tag : 0;
      return constructor < type->constructors.size() && fields_conform(type->constructors[constructor].types, value);
    }
    case TypeKind::list:
      return value.kind == DatumKind::items &&
             std::ranges::all_of(value.items, [&](const Datum& item) { return conforms(type->args[0], item); });
    case TypeKind::map:
      return map_conforms(type, value);
    default:
      return !type->is_ref;  // Any bits are a scalar.
  }
}

}  // namespace m31::data
