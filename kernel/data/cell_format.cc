#include "kernel/data/cell_format.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <string>

#include "kernel/base/strings.h"

namespace m31::data {
namespace {

constexpr CellFormat with_plus = 1 << 8;
constexpr unsigned decimals_max = 31;

enum class Form : std::uint8_t { plain, small_e, large_e, kept };

constexpr Form form_of(CellFormat format) { return static_cast<Form>(format >> 1 & 3); }
constexpr unsigned exponent_digits_of(CellFormat format) { return format >> 9 & 3; }

// Up to this many digits are a whole number of a double, and the nearest one after a division by a power of ten and
// back.
constexpr std::size_t exact_digits = 15;
constexpr double tens[] = {1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15};

std::size_t digits_at(std::string_view text, std::size_t at) {
  std::size_t count = 0;
  while (at + count < text.size() && is_ascii_digit(text[at + count])) ++count;
  return count;
}

bool is_telephone_number(std::string_view text) {
  constexpr std::size_t digits_min = 9;
  return text.size() > digits_min && text[0] == '+' && digits_at(text, 1) == text.size() - 1;
}

// The parts of [+-] digits [. digits] [e [+-] digits], by their lengths.
struct Parts {
  std::size_t whole = 0, decimals = 0, exponent = 0;
  bool sign = false, point = false, exponent_plus = false;
  char mark = 0;  // e or E

  static bool of(std::string_view text, Parts& parts) {
    std::size_t at = 0;
    parts.sign = !text.empty() && (text[0] == '-' || text[0] == '+');
    at += parts.sign;
    parts.whole = digits_at(text, at);
    if (parts.whole > 1 && text[at] == '0') return false;
    at += parts.whole;
    parts.point = at < text.size() && text[at] == '.';
    at += parts.point;
    if (parts.point) at += parts.decimals = digits_at(text, at);
    if (parts.whole + parts.decimals == 0) return false;
    if (at < text.size() && (text[at] == 'e' || text[at] == 'E')) {
      parts.mark = text[at++];
      parts.exponent_plus = at < text.size() && text[at] == '+';
      at += at < text.size() && (text[at] == '-' || text[at] == '+');
      at += parts.exponent = digits_at(text, at);
      if (parts.exponent == 0) return false;
    }
    return at == text.size();
  }
};

// Signs, exponents, many digits. The format is tried: where it does not give the text back, that is kept.
bool read_unusual(std::string_view text, CellNumber& number) {
  Parts parts;
  if (!Parts::of(text, parts)) return false;
  const std::string_view plain = text.substr(text[0] == '+');
  number.is_float = parts.point || parts.mark;
  if (!number.is_float) {
    if (is_telephone_number(text)) return false;
    if (std::from_chars(plain.data(), plain.data() + plain.size(), number.integer).ec != std::errc()) return false;
    number.format = text[0] == '+' || text == "-0" ? kept_text : plain_cell;
    return true;
  }
  if (std::from_chars(plain.data(), plain.data() + plain.size(), number.real).ec != std::errc()) return false;
  number.format = kept_text;
  if (parts.decimals > decimals_max || parts.exponent > 3) return true;
  const Form form = parts.mark == 0 ? Form::plain : parts.mark == 'e' ? Form::small_e : Form::large_e;
  const auto format = static_cast<CellFormat>(1 | static_cast<unsigned>(form) << 1 | parts.decimals << 3 |
                                              (parts.exponent_plus ? with_plus : 0) | parts.exponent << 9);
  char back[number_bytes_max];
  if (write_number(number.real, format, back) == text) number.format = format;
  return true;
}

// At most 15 digits: they are the nearest whole number.
char* write_short(double value, unsigned decimals, char* to) {
  auto digits = static_cast<std::uint64_t>(std::llround(value * tens[decimals]));
  char text[24];
  char* const end = text + sizeof text;
  char* first = end;
  for (unsigned i = 0; i < decimals; ++i, digits /= 10) *--first = static_cast<char>('0' + digits % 10);
  if (decimals) *--first = '.';
  do *--first = static_cast<char>('0' + digits % 10);
  while (digits /= 10);
  return std::copy(first, end, to);
}

}  // namespace

bool read_number(std::string_view text, CellNumber& number) {
  if (text.empty()) return false;
  if (text.front() == ' ' || text.back() == ' ') {
    text = without_blanks(text);
    if (text.empty() || !read_number(text, number)) return false;
    number.format = kept_text;
    return true;
  }
  // What is usual is read here: a few digits, a point among them perhaps.
  const bool is_negative = text[0] == '-';
  std::uint64_t digits = 0;
  std::size_t count = 0, point = 0;
  for (std::size_t i = is_negative; i < text.size(); ++i) {
    const auto digit = static_cast<unsigned char>(text[i] - '0');
    if (digit <= 9) {
      digits = 10 * digits + digit;
      if (++count > exact_digits) return read_unusual(text, number);
    } else if (text[i] == '.' && !point && count) {
      point = i;
    } else {
      const char c = text[i];
      const bool may_be_number = c == 'e' || c == 'E' || (i == 0 && c == '+') || (c == '.' && !point);
      return may_be_number && read_unusual(text, number);
    }
  }
  const std::size_t decimals = point ? text.size() - point - 1 : 0;
  if (count == 0 || (point ? decimals == 0 : is_negative && digits == 0)) return read_unusual(text, number);
  if (text[is_negative] == '0' && count - decimals > 1) return false;  // 01001 is a code
  number.is_float = point;
  if (point) {
    number.real = static_cast<double>(digits) / tens[decimals];
    if (is_negative) number.real = -number.real;
    number.format = with_decimals(decimals);
  } else {
    number.integer = is_negative ? -static_cast<std::int64_t>(digits) : static_cast<std::int64_t>(digits);
    number.format = plain_cell;
  }
  return true;
}

bool is_code(std::string_view text) {
  text = without_blanks(text);
  if (is_telephone_number(text)) return true;
  if (text.starts_with('-')) text.remove_prefix(1);
  constexpr std::string_view largest = "9223372036854775807";
  const bool is_large =
      text.size() > largest.size() || (text.size() == largest.size() && text[0] == '9' && text > largest);
  return text.size() > 1 && (text[0] == '0' || is_large) && digits_at(text, 0) == text.size();
}

std::optional<bool> read_bool(std::string_view text) {
  const auto is = [word = without_blanks(text)](std::string_view lower) {
    return std::ranges::equal(word, lower, {}, [](char c) { return c | 0x20; });
  };
  return is("true") ? std::optional(true) : is("false") ? std::optional(false) : std::nullopt;
}

bool is_word_for_missing(std::string_view text) {
  switch (text.size()) {
    case 2:
      return text == "NA";
    case 3:
      return text == "N/A" || text == "n/a" || text == "NaN" || text == "nan";
    case 4:
      return text == "null" || text == "NULL" || text == "#N/A";
    default:
      return false;
  }
}

bool may_mark_missing(std::string_view text) {
  static constexpr std::string_view markers[] = {"?", "-", "--", ".", "..", "None", "\\N"};
  return std::ranges::find(markers, text) != std::end(markers);
}

std::string_view write_number(double value, CellFormat format, char* to) {
  const unsigned decimals = decimals_of(format);
  char* at = to;
  if (std::signbit(value)) *at++ = '-';
  value = std::fabs(value);
  if (form_of(format) == Form::plain && decimals <= exact_digits && value * tens[decimals] < tens[exact_digits]) {
    at = write_short(value, decimals, at);
    return {to, static_cast<std::size_t>(at - to)};
  }
  char text[number_bytes_max - 16];
  const auto how = form_of(format) == Form::plain ? std::chars_format::fixed : std::chars_format::scientific;
  const std::string_view form(
      text, static_cast<std::size_t>(
                std::to_chars(text, text + sizeof text, value, how, static_cast<int>(decimals)).ptr - text));
  const std::size_t mark = form.find('e');
  at += form.copy(at, mark);
  if (mark != std::string_view::npos) {
    std::string_view power = form.substr(mark + 2);  // two digits or three
    while (power.size() > exponent_digits_of(format) && power.starts_with('0')) power.remove_prefix(1);
    *at++ = form_of(format) == Form::small_e ? 'e' : 'E';
    if (form[mark + 1] == '-')
      *at++ = '-';
    else if (format & with_plus)
      *at++ = '+';
    at = std::fill_n(at, exponent_digits_of(format) - std::min<std::size_t>(power.size(), exponent_digits_of(format)),
                     '0');
    at = std::copy(power.begin(), power.end(), at);
  }
  return {to, static_cast<std::size_t>(at - to)};
}

std::string_view portable_number(std::string_view text) {
  text = without_blanks(text);
  if (text.starts_with('+')) text.remove_prefix(1);
  Parts parts;
  const bool fits = Parts::of(text, parts) && parts.whole && (parts.decimals || !parts.point);
  return fits ? text : std::string_view();
}

}  // namespace m31::data
