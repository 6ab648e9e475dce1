// These functions build the values of the rows that `sys` returns. The library declares the type of each row, and a row
// is built from its fields in that order.
#pragma once

#include <utility>

#include "kernel/data/datum.h"
#include "kernel/vm/fibril.h"
#include "kernel/vm/host.h"

namespace m31::runtime {

inline data::Datum int_value(std::uint64_t number) { return data::Datum::of_int(static_cast<std::int64_t>(number)); }

// Returns a value of an optional type, which is None unless `is_known`.
inline data::Datum optional_value(types::TypeKind kind, data::Datum value, bool is_known) {
  return is_known ? data::Datum::of_box(types::basic(kind), std::move(value)) : data::Datum();
}

inline data::Datum int_unless_zero(std::uint64_t number) {
  return optional_value(types::TypeKind::int_, int_value(number), number != 0);
}

inline data::Datum text_unless_empty(std::string_view text) {
  return optional_value(types::TypeKind::string, data::Datum::of_text(text), !text.empty());
}

inline vm::HostStatus return_value(vm::HostCall& call, const data::Datum& value) {
  return call.answer(vm::build(vm::heap_of(call.fibril), call.result_type, value));
}

}  // namespace m31::runtime
