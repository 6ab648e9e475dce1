#include "kernel/vm/key_rules.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "kernel/base/strings.h"
#include "kernel/data/order.h"
#include "kernel/data/rounded_numbers.h"
#include "kernel/vm/outlier.h"
#include "kernel/vm/spelt_number.h"

namespace m31::vm {
namespace {

using types::TypeKind;

constexpr Slot null_bits = 0x6e75'6c6c'6e75'6c6c;  // With 0, the commonest number would collide with None.

bool is_int_or_float(Held x) { return x.type->kind == TypeKind::int_ || x.type->kind == TypeKind::float_; }
bool skips_integers(double real) { return std::fabs(real) >= 0x1p53 && std::fabs(real) < 0x1p127; }

std::optional<Held> number_spelt_by(std::string_view text) {
  return data::may_be_number(text) ? spelt_number(text, data::plain_cell) : std::nullopt;
}

std::optional<__int128> whole_part_of(Held rounded, std::string_view spelling) {
  if (rounded.type->kind != TypeKind::float_ || !skips_integers(float_of(rounded.value))) return std::nullopt;
  const auto whole = Outlier::read(take_part(spelling, '.'));
  return whole && std::ranges::all_of(spelling, is_ascii_digit) ? std::optional(whole->value) : std::nullopt;
}

// Returns nothing unless one is a long decimal, and the other is a number of a similar size.
std::optional<int> compare_whole_parts(Unboxed a, Unboxed b) {
  if (!exact_whole(a.box) && !exact_whole(b.box)) return std::nullopt;
  const auto whole_of = [](Unboxed x) -> std::optional<__int128> {
    if (const auto whole = exact_whole(x.box)) return whole;
    if (const auto outlier = Outlier::in(x.box); outlier && !outlier->is_moment) return outlier->value;
    if (x.type->kind == TypeKind::int_) return static_cast<std::int64_t>(x.value);
    if (x.type->kind != TypeKind::float_ || !skips_integers(float_of(x.value))) return std::nullopt;
    return static_cast<__int128>(float_of(x.value));
  };
  const auto x = whole_of(a), y = whole_of(b);
  return x && y ? std::optional(data::three_way(*x, *y)) : std::nullopt;
}

Slot bits_of_float(double real) {
  const bool is_int = real >= -0x1p63 && real < 0x1p63 && static_cast<double>(static_cast<std::int64_t>(real)) == real;
  return is_int ? static_cast<Slot>(static_cast<std::int64_t>(real)) : slot_of_float(std::isnan(real) ? NAN : real);
}

Slot bits_of_whole(__int128 whole) {
  const auto real = static_cast<double>(whole);
  return skips_integers(real) && static_cast<__int128>(real) == whole ? bits_of_float(real) : static_cast<Slot>(whole);
}

// A cell equals its own spelling, and a string that stood in a cell equals the number that it spells.
bool number_equals_string(Unboxed number, Unboxed string) {
  const std::string_view text = text_of(string.value);
  const data::CellFormat format = cell_format(number.box);
  const bool is_int = number.type->kind == TypeKind::int_;
  if (is_doubtful(string.box)) return false;
  if (CellText room; format && text_of_cell(number.box, room) == text) return true;
  if (format == data::label_cell || !data::may_be_number(text)) return false;
  const auto spelt = spelt_number(text, cell_format(string.box));
  if (!spelt) return false;
  if (number.type != spelt->type) return compare_int_with_float(number, *spelt) == 0;
  return is_int ? number.value == spelt->value : float_of(number.value) == float_of(spelt->value);
}

bool has_ranked_parts(const types::Type* type, bool is_key) {
  using enum TypeKind;
  if (type->kind != tuple && type->kind != record && type->kind != list && type->kind != union_)
    return type->kind == any || (is_key && type->kind == none);
  return std::ranges::any_of(type->args, [&](const types::Type* part) { return has_ranked_parts(part, is_key); });
}

}  // namespace

Slot hashed_bits_of_scalar(Unboxed x) {
  if (x.type->kind != TypeKind::float_) return x.type->kind == TypeKind::none ? null_bits : x.value;
  const auto whole = exact_whole(x.box);
  return whole ? bits_of_whole(*whole) : bits_of_float(float_of(x.value));
}

std::optional<Slot> hashed_bits_of_text(std::string_view text) {
  if (data::is_missing(text)) return null_bits;
  const auto number = number_spelt_by(text);
  if (!number) return std::nullopt;
  const auto whole = whole_part_of(*number, text);
  return whole ? bits_of_whole(*whole) : hashed_bits_of_scalar({*number, 0});
}

std::optional<__int128> exact_whole(Slot boxed) {
  if (!data::keeps_text(cell_format(boxed))) return std::nullopt;
  return whole_part_of(held(boxed), text_of(kept_text_slot(as<Box>(boxed))));
}

bool has_cents_beyond_float(Slot boxed) {
  const Held x = held(boxed);
  if (x.type->kind == TypeKind::float_ && std::fabs(float_of(x.value)) < 0x1p46) return false;
  CellText room;
  const std::string_view number = data::portable_number(text_of_cell(boxed, room));
  return number.contains('.') && data::loses_cents_as_float(number);
}

std::string about_lost_cents(Slot boxed) {
  CellText room;
  return std::string(text_of_cell(boxed, room).substr(0, 80)) +
         " has more digits than a Float, so arithmetic would change its cents; write `toFloat(x)` to accept that, or "
         "compute with `duck.query`";
}

std::optional<bool> are_equal_by_digits(Unboxed a, Unboxed b) {
  const data::CellFormat of_a = cell_format(a.box), of_b = cell_format(b.box);
  if ((!data::keeps_text(of_a) && !data::keeps_text(of_b)) || !is_int_or_float(a) || !is_int_or_float(b))
    return std::nullopt;
  if (of_a && of_b) {
    CellText rooms[2];
    const std::string_view x = text_of_cell(a.box, rooms[0]), y = text_of_cell(b.box, rooms[1]);
    if (x == y) return std::nullopt;
    if (of_a == data::label_cell || of_b == data::label_cell) return false;
    const bool is_long = std::max(x.size(), y.size()) > std::numeric_limits<double>::digits10;
    if (is_long && data::digits_that_count(x) != data::digits_that_count(y)) return false;
  }
  const auto order = compare_whole_parts(a, b);
  return order ? std::optional(*order == 0) : std::nullopt;
}

bool equals_string(Unboxed other, Unboxed string, bool as_keys) {
  if (!is_int_or_float(other)) return !as_keys && equals_text(other, string);
  // The identifier 1e3 is not the key 1000.
  if (as_keys && text_of(string.value).find_first_of("eE") != std::string_view::npos) {
    CellText room;
    return cell_format(other.box) && text_of_cell(other.box, room) == text_of(string.value);
  }
  return number_equals_string(other, string) &&
         (!as_keys || hashed_bits_of_text(text_of(string.value)) == hashed_bits_of_scalar(other));
}

bool is_non_numeric_text(Slot boxed) {
  return cell_format(boxed) == data::plain_cell && held(boxed).type->kind == TypeKind::string &&
         !number_spelt_by(text_of(held(boxed).value));
}

KeyOrder key_order_for(const types::Type* type, bool is_key, bool is_mirrored) {
  if (!has_ranked_parts(type, is_key)) return KeyOrder::plain;
  return is_mirrored ? KeyOrder::nulls_first : KeyOrder::nulls_last;
}

std::optional<int> compare_ranked(Unboxed a, Unboxed b, KeyOrder order) {
  const KeyRank x = rank_of(a), y = rank_of(b);
  if (x != y || x == KeyRank::null)
    return order == KeyOrder::nulls_last ? data::three_way(x, y) : data::three_way(y, x);
  return compare_whole_parts(a, b);
}

int compare_int_with_float(Held a, Held b) {
  if (a.type->kind != TypeKind::int_) return -compare_int_with_float(b, a);
  const double real = float_of(b.value);
  if (std::isnan(real) || real >= 0x1p63) return -1;
  if (real < -0x1p63) return 1;
  const auto integer = static_cast<std::int64_t>(a.value), whole = static_cast<std::int64_t>(real);
  return integer != whole ? data::three_way(integer, whole) : data::three_way(0.0, real - static_cast<double>(whole));
}

}  // namespace m31::vm
