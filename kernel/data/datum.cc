#include "kernel/data/datum.h"

#include "kernel/base/ensure.h"
#include "kernel/data/order.h"

namespace m31::data {

Datum Datum::of_bool(bool value) {
  return {.kind = DatumKind::boolean, .integer = value};
}

Datum Datum::of_int(std::int64_t value) {
  return {.kind = DatumKind::integer, .integer = value};
}

Datum Datum::of_float(double value) {
  return {.kind = DatumKind::real, .real = value};
}

Datum Datum::of_text(std::string_view copied) { return of_text(Text(copied)); }

Datum Datum::of_text(Text text) {
  return {.kind = DatumKind::text, .text = std::move(text)};
}

Datum Datum::of_items(std::vector<Datum> items) {
  return {.kind = DatumKind::items, .items = std::move(items)};
}

Datum Datum::of_pairs(std::vector<Datum> keys_and_values) {
  ENSURE(keys_and_values.size() % 2 == 0, keys_and_values.size());
  return {.kind = DatumKind::pairs, .items = std::move(keys_and_values)};
}

// None needs no box, and a box is never boxed again: each value has one shape.
Datum Datum::of_box(const types::Type* type, Datum value) {
  if (type->kind == types::TypeKind::none || value.kind == DatumKind::boxed) return value;
  if (type->kind == types::TypeKind::any || type->kind == types::TypeKind::union_) return value;
  Datum datum{.kind = DatumKind::boxed, .type = type};
  datum.items.push_back(std::move(value));
  return datum;
}

bool equal(const Datum& a, const Datum& b) {
  if (a.kind == b.kind && a.kind == DatumKind::boxed && a.type != b.type) return false;
  if (a.kind == b.kind && a.items.size() != b.items.size()) return false;
  return compare(a, b) == 0;
}

}  // namespace m31::data
