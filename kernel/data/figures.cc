#include "kernel/data/figures.h"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "kernel/base/utf8.h"

namespace m31::data {
namespace {

bool is_digit_at(std::string_view text, std::size_t at) {
  return at < text.size() && static_cast<unsigned char>(text[at] - '0') <= 9;
}

// What stands between thousands at `at`: its bytes; 0: nothing does.
std::size_t grouping_mark(std::string_view cell, std::size_t at, char decimal) {
  const char c = cell[at];
  if (c == ' ' || c == '\'' || (c == (decimal == ',' ? '.' : ','))) return 1;
  if (cell.substr(at).starts_with("\u00a0")) return 2;
  if (cell.substr(at).starts_with("\u202f") || cell.substr(at).starts_with("\u2019")) return 3;
  return 0;
}

constexpr std::string_view currencies[] = {"US$", "$",   "£",   "¥",   "₹",   "₩",   "R$",  "€",   "₽", "₺",
                                           "USD", "EUR", "GBP", "CHF", "JPY", "CNY", "INR", "CAD", "AUD", "BRL"};
constexpr FigureSign currencies_with_point = 6;  // They come first.

// Removes `mark`, and the blanks beside it, from the front or the end.
bool take_mark(std::string_view& cell, std::string_view mark, bool at_end) {
  if (cell.empty() || (at_end ? cell.back() != mark.back() : cell[0] != mark[0])) return false;
  if (!(at_end ? cell.ends_with(mark) : cell.starts_with(mark))) return false;
  cell = words::trim(at_end ? cell.substr(0, cell.size() - mark.size()) : cell.substr(mark.size()));
  return true;
}

bool take_minus(std::string_view& cell) { return take_mark(cell, "-", false) || take_mark(cell, "\u2212", false); }

}  // namespace

bool implies_point(FigureSign sign) { return sign > no_sign && sign <= currencies_with_point; }

bool read_formatted(std::string_view cell, char decimal, CellNumber& number, FigureSign* sign) {
  // Most strings end here, before all the currencies are tried.
  const auto is_foreign = [](char c) { return (c >= 'a' && c <= 'z' && c != 'e') || c == '/' || c == ':'; };
  if (std::ranges::any_of(cell, is_foreign) || std::ranges::none_of(cell, [](char c) { return c >= '0' && c <= '9'; }))
    return false;
  cell = words::trim(cell);
  const bool is_in_brackets = cell.ends_with(')') && take_mark(cell, "(", false) && take_mark(cell, ")", true);
  bool is_negative = is_in_brackets || take_minus(cell);
  FigureSign currency = no_sign;
  const bool has_sign = !is_digit_at(cell, 0) || !is_digit_at(cell, cell.size() - 1);
  for (FigureSign i = 0; has_sign && i < std::size(currencies) && currency == no_sign; ++i) {
    // R$ ends as $ does.
    const bool is_longer = currencies[i] == "$" && cell.ends_with("R$");
    if (!is_longer && (take_mark(cell, currencies[i], false) || take_mark(cell, currencies[i], true))) currency = i + 1;
  }
  is_negative = is_negative || take_minus(cell);
  const bool ends_in_minus = !is_negative && take_mark(cell, "-", true);
  const bool is_percentage = take_mark(cell, "%", true);
  std::string digits;
  if (cell.starts_with('-') || read_figure(cell, decimal, digits) == Figure::none) return false;
  // Moving the point in the text avoids the rounding error of a division.
  if (!read_number((is_negative || ends_in_minus ? "-" : "") + digits + (is_percentage ? "e-2" : ""), number))
    return false;
  number.format = kept_text;
  const FigureSign other = is_percentage ? percent_sign : is_in_brackets || ends_in_minus ? any_sign : no_sign;
  if (sign) *sign = currency != no_sign ? currency : other;
  return true;
}

bool read_infinity(std::string_view cell, CellNumber& number) {
  const bool is_negative = cell.starts_with('-');
  cell.remove_prefix(is_negative || cell.starts_with('+') ? 1 : 0);
  if (cell != "inf" && cell != "Inf" && cell != "Infinity") return false;
  number = {.is_float = true, .format = kept_text, .real = is_negative ? -HUGE_VAL : HUGE_VAL};
  return true;
}

Figure read_figure(std::string_view cell, char decimal, std::string& number) {
  cell = words::trim(cell);
  number.clear();
  std::size_t at = 0;
  if (!cell.empty() && (cell[0] == '-' || cell[0] == '+')) number += cell[at++];
  const std::size_t first = at;
  std::size_t digits = 0, groups = 0;
  std::string_view mark;
  while (at < cell.size()) {
    if (is_digit_at(cell, at)) {
      number += cell[at++];
      ++digits;
      continue;
    }
    const std::size_t size = grouping_mark(cell, at, decimal);
    if (size == 0 || !is_digit_at(cell, at + size)) break;
    const bool fits =
        groups == 0 ? digits > 0 && digits <= 3 && cell[first] != '0' : digits == 3 && mark == cell.substr(at, size);
    if (!fits) return Figure::none;
    mark = cell.substr(at, size);
    at += size;
    ++groups;
    digits = 0;
  }
  if (digits == 0 || (groups > 0 && digits != 3)) return Figure::none;
  const bool has_decimals = at < cell.size() && cell[at] == decimal;
  if (has_decimals) {
    number += '.';
    const std::size_t behind = ++at;
    while (is_digit_at(cell, at)) number += cell[at++];
    if (at == behind) return Figure::none;
  }
  if (at < cell.size() && (cell[at] == 'e' || cell[at] == 'E')) {
    number += cell.substr(at);
    at = cell.size();
  }
  if (at != cell.size()) return Figure::none;
  if (groups == 0) return Figure::plain;
  const bool may_be_decimals = mark == "." || mark == "," || mark == " ";
  return has_decimals || groups > 1 || !may_be_decimals ? Figure::grouped : Figure::unknown;
}

bool is_figure(std::string_view cell) {
  bool has_digit = false;
  for (std::size_t i = 0; i < cell.size(); ++i) {
    const char c = cell[i];
    if (is_digit_at(cell, i)) {
      has_digit = true;
    } else if (c == 'e' || c == 'E') {
      if (i == 0 || !is_digit_at(cell, i - 1) || i + 1 == cell.size()) return false;
    } else if (std::strchr("+-.,:/%' ", c) == nullptr) {
      const std::size_t mark = grouping_mark(cell, i, '.');
      if (mark == 0) return false;
      i += mark - 1;
    }
  }
  return has_digit;
}

}  // namespace m31::data
