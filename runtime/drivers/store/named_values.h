// The fields of a record, or the entries of a map with String keys, that a program has passed as an Any.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "runtime/drivers/driver.h"

namespace m31::runtime {

// Each value is boxed or None. None itself has no fields. `what` names the argument in the failure.
std::expected<std::vector<store::Label>, Failure> named_values(const data::Datum& boxed, const std::string& what);
// Returns whether an Any holds a value of this kind.
inline bool holds_kind(const data::Datum& value, types::TypeKind kind) {
  return value.kind == data::DatumKind::boxed && value.type->kind == kind;
}
// Returns a Map[String, Any].
data::Datum map_of(std::vector<store::Label> values);

}  // namespace m31::runtime
