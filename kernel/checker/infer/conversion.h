// The conversion relation: whether a value can become one of another type by itself, how well it fits, and how it is
// done. Overloads are ranked by it, and `Inference::coerce` emits it, so the two cannot disagree.
#pragma once

#include <optional>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Each level includes those before it. Overloads try them in order, so a lenient one never changes what a call means.
enum class Leniency : std::uint8_t {
  plain,
  mixed_numbers,  // An Int that is not a literal becomes a Float.
  by_parts,       // See part_conversions.h.
  widening,       // A list or map is also copied to widen its elements.
};

struct Conversion {
  enum class Kind : std::uint8_t {
    same,
    spelt_type,
    row_argument,
    into_any,
    cast,
    checked_cast,  // The value is not an Any, but it contains some.
    int_to_float,
    union_to_float,
    literal_to_floats,
    into_union,
    into_member,
    close_function,
    forget_grants,
    into_code,
    code_to_string,
    by_parts,
  } kind = Kind::same;
  int score = 0;                 // The lower it is, the better the value fits.
  const Type* member = nullptr;  // For `into_member`, this is what the value becomes first.
};

inline constexpr int score_literal = 1, score_function = 1, score_union = 2, score_generic = 4, score_untyped = 9,
                     score_cast = 12, score_any = 15;

// Nothing else holds a collection that has just been written out, so its element type is not fixed yet.
bool is_written_out(const Expr& value);

// It binds the variables of both types, but only if there is a conversion. `is_generic` says that `to` is the type of a
// parameter of a generic function, which makes binding its variables a worse fit.
std::optional<Conversion> conversion(Inference& in, const Expr& value, const Type* to, Leniency leniency,
                                     bool is_generic = false);

// Returns the code of the conversion, or null if there is none.
Expr* converted(Inference& in, Expr* value, const Type* to, Leniency leniency, syntax::Span span);

}  // namespace m31::types
