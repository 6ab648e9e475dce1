#include "kernel/vm/spelt_number.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <string>

#include "kernel/base/strings.h"
#include "kernel/data/order.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/outlier.h"

namespace m31::vm {
namespace {

bool read_padded_number(std::string_view text, data::CellNumber& number) {
  text = without_blanks(text);
  const std::size_t sign = text.starts_with('-') || text.starts_with('+') ? 1 : 0;
  std::size_t first = sign;
  while (first + 1 < text.size() && text[first] == '0' && is_ascii_digit(text[first + 1])) ++first;
  if (!text.starts_with('-')) return data::read_number(text.substr(first), number);
  return data::read_number("-" + std::string(text.substr(first)), number);
}

}  // namespace

std::optional<Held> spelt_number(std::string_view text, data::CellFormat format) {
  data::CellNumber number;
  if (data::is_numeral(format) ? !read_padded_number(text, number)
                               : format != data::plain_cell || !data::read_number(text, number))
    return std::nullopt;
  if (number.is_float) return Held{types::basic(types::TypeKind::float_), slot_of_float(number.real)};
  return Held{types::basic(types::TypeKind::int_), static_cast<Slot>(number.integer)};
}

std::optional<Held> spelt_number(Slot boxed) {
  const Held x = held(boxed);
  return x.type->kind == types::TypeKind::string ? spelt_number(text_of(x.value), cell_format(boxed)) : std::nullopt;
}

bool replace_with_number(Heap& heap, Slot& boxed) {
  const std::optional<Held> number = spelt_number(boxed);
  if (number) boxed = make_box(heap, number->type->id, number->value, false);
  return number.has_value();
}

NumberKey NumberKey::of_integer(__int128 whole) {
  auto below = static_cast<double>(whole);
  if (below >= 0x1p127 || static_cast<__int128>(below) > whole) below = std::nextafter(below, -HUGE_VAL);
  return {below, whole - static_cast<__int128>(below)};
}

NumberKey NumberKey::of_numeral(std::string_view text) {
  text = without_blanks(text);
  if (text.starts_with('+')) text.remove_prefix(1);
  double real = 0;
  std::from_chars(text.begin(), text.end(), real);
  const auto whole = std::fabs(real) >= 0x1p53 ? Outlier::read(text) : std::nullopt;
  return whole ? of_integer(whole->value) : NumberKey{real};
}

int NumberKey::compare(const NumberKey& other) const {
  const int order = data::compare_floats(below, other.below);
  return order != 0 ? order : data::three_way(rest, other.rest);
}

int compare_numerals(std::string_view a, std::string_view b) {
  const auto is_digits = [](std::string_view text) { return std::ranges::all_of(text, is_ascii_digit); };
  if (a.size() == b.size() && is_digits(a) && is_digits(b)) return a.compare(b);
  const int order = NumberKey::of_numeral(a).compare(NumberKey::of_numeral(b));
  return order != 0 ? order : a.compare(b);
}

}  // namespace m31::vm
