// The rules by which single cells are missing, are the same key, and are ordered as keys. value_ops.h applies them to
// all parts of a value. Maps, groups, joins and sorts, and the packed forms of their keys, all follow this file.
#pragma once

#include <optional>
#include <string_view>

#include "kernel/vm/cell_box.h"
#include "kernel/vm/cell_equality.h"

namespace m31::vm {

// ---- missing

// Returns whether it is None, or a missing cell outside a column of strings. `typed` converts those to None.
inline bool is_null(Slot boxed) {
  return !boxed || cell_format(boxed) == data::missing_value_cell || cell_format(boxed) == data::missing_cell;
}
inline bool is_null(Unboxed x) { return x.box ? is_null(x.box) : x.type->kind == types::TypeKind::none; }
inline bool is_empty_cell(Slot boxed) { return is_missing_cell(boxed) && text_of(as<Box>(boxed)->value).empty(); }
// This is what `describe` counts, and what `isMissing` returns.
inline bool is_null_or_empty(Unboxed x) {
  return is_null(x) || (x.type->kind == types::TypeKind::string && text_of(x.value).empty());
}
// Where a number is expected, NA is missing whatever the rest of its column holds.
inline bool is_missing_number(Slot boxed) { return !boxed || is_missing_cell(boxed); }

// ---- equal

// In an Any, a string has the hash of the number that it spells, or that of None if it may mark a missing value.
// If this returns true, it is neither.
inline bool has_own_hash(std::string_view text) { return !data::may_be_number(text) && !data::is_missing(text); }
// These return the bits that stand for a value in a hash. They agree for values that are the same key.
Slot hashed_bits_of_scalar(Unboxed x);
std::optional<Slot> hashed_bits_of_text(std::string_view text);  // Returns nothing if the string has its own hash.

// Returns the whole part of a decimal that is too large for its Float to have all of those digits.
std::optional<__int128> exact_whole(Slot boxed);
// Returns whether it is a decimal whose Float is off by 0.005 or more. Arithmetic refuses it, with the second text.
bool has_cents_beyond_float(Slot boxed);
inline bool loses_cents(Slot boxed) {
  const data::CellFormat format = cell_format(boxed);
  return (data::keeps_text(format) || format == data::numeral_cell) && has_cents_beyond_float(boxed);
}
std::string about_lost_cents(Slot boxed);
// Returns whether two numbers are equal, if one of them is a label or has more digits than its Float.
// Returns nothing if their values decide.
std::optional<bool> are_equal_by_digits(Unboxed a, Unboxed b);
// Returns whether a string equals a value of another type. As keys, they must also have the same hash.
bool equals_string(Unboxed other, Unboxed string, bool as_keys);

// ---- ordered

inline bool is_numeral(Slot boxed) { return data::is_numeral(cell_format(boxed)); }
inline bool is_doubtful(Slot boxed) { return data::is_doubtful(cell_format(boxed)); }
// Numerals (spelt_number.h) and outliers (outlier.h) are strings, but they are ordered among numbers or times.
inline bool is_ordered_by_value(Slot boxed) { return is_numeral(boxed) || cell_format(boxed) == data::outlier_cell; }
// Returns whether it is a cell of a text column that is neither a number nor missing.
bool is_non_numeric_text(Slot boxed);

// `<` and its like are False for such a cell, whatever the other operand is.
inline bool is_unordered(Slot boxed) { return !boxed || cell_format(boxed) == data::missing_value_cell; }

enum class KeyOrder : std::uint8_t {
  plain,       // Cells are ordered by their types and values, and None comes first.
  nulls_last,  // Strings follow all other values, and nulls follow the strings. All nulls are equal.
  nulls_first  // This mirrors those three ranks, for a caller that reverses the result.
};
// Returns the order for a sort. Optional values only have ranks in keys, and not in the items themselves.
KeyOrder key_order_for(const types::Type* type, bool is_key, bool is_mirrored);

enum class KeyRank : std::uint8_t { value, string, null };
inline KeyRank rank_of(Unboxed x) {
  if (is_null(x)) return KeyRank::null;
  return x.type->kind == types::TypeKind::string && !is_ordered_by_value(x.box) ? KeyRank::string : KeyRank::value;
}
// Returns nothing if the plain order decides. REQUIRES: `order` is not plain.
std::optional<int> compare_ranked(Unboxed a, Unboxed b, KeyOrder order);

int compare_int_with_float(Held a, Held b);  // It uses their exact values. Either of them may be the Int.

}  // namespace m31::vm
