// Numbers: 42 1_000 0xff 0b101 0o17 1.5e3, durations (5s, 250ms, 1.5h, 1h 30min) and sizes (64mb 4kib).
#include <algorithm>
#include <charconv>
#include <cmath>

#include "kernel/base/strings.h"
#include "kernel/syntax/lexer_core.h"

namespace m31::syntax {

namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }

struct Unit {
  std::string_view name;
  std::uint64_t factor;   // nanoseconds or bytes
  bool duration;
};
constexpr Unit units[] = {
    {"ns", 1, true},
    {"us", 1'000, true},
    {"ms", 1'000'000, true},
    {"s", 1'000'000'000, true},
    {"min", 60'000'000'000, true},
    {"h", 3'600'000'000'000, true},
    {"d", 86'400'000'000'000, true},
    {"kb", 1'000, false},
    {"mb", 1'000'000, false},
    {"gb", 1'000'000'000, false},
    {"tb", 1'000'000'000'000, false},
    {"kib", 1ull << 10, false},
    {"mib", 1ull << 20, false},
    {"gib", 1ull << 30, false},
    {"tib", 1ull << 40, false},
};

constexpr std::uint64_t magnitude_max = 1ull << 63;   // of -9223372036854775808

// The unit at the front of `text`. A duration's unit may be followed directly by the next part, as in 1h30min.
const Unit* unit_at(std::string_view text) {
  for (const Unit& unit : units) {
    if (!text.starts_with(unit.name)) continue;
    const char next = unit.name.size() < text.size() ? text[unit.name.size()] : ' ';
    if (!is_name_char(next) || (unit.duration && is_digit(next))) return &unit;
  }
  return nullptr;
}

// An amount times its unit. It is larger than magnitude_max if that does not fit.
unsigned __int128 scaled_by(const Unit& unit, bool real, std::uint64_t whole, double value) {
  if (!real) return static_cast<unsigned __int128>(whole) * unit.factor;
  const double scaled = std::nearbyint(value * static_cast<double>(unit.factor));
  return scaled < 9.2e18 ? static_cast<std::uint64_t>(scaled) : magnitude_max + 1;
}

// A further part of a duration, such as ` 30min`.
struct DurationPart {
  const Unit* unit = nullptr;   // It is null if the text does not begin with one.
  std::size_t size = 0;
  unsigned __int128 nanoseconds = 0;

  static DurationPart at(std::string_view text) {
    const std::size_t begin = std::min(text.find_first_not_of(' '), text.size());
    const std::size_t end = std::min(text.find_first_not_of("0123456789.", begin), text.size());
    if (begin == end || !is_digit(text[begin]) || !is_digit(text[end - 1])) return {};
    const Unit* const unit = unit_at(text.substr(end));
    double value = 0;
    if (!unit || !unit->duration || std::from_chars(&text[begin], &text[end], value).ptr != &text[end]) return {};
    std::uint64_t whole = magnitude_max + 1;
    std::from_chars(&text[begin], &text[end], whole);
    return {unit, end + unit->name.size(), scaled_by(*unit, text.substr(begin, end - begin).contains('.'), whole, value)};
  }
};

}  // namespace

void Lexer::based_number(unsigned base) {
  std::uint32_t begin = at_;
  at_ += 2;
  std::uint64_t value = 0;
  bool any = false, overflow = false, wrong = false;
  for (; at_ < size_ && is_name_char(text_[at_]); ++at_) {
    char c = text_[at_];
    if (c == '_') continue;
    const auto digit = static_cast<unsigned>(hex_digit(c));   // Any other character exceeds every base.
    if (digit >= base) {
      wrong = true;
      continue;
    }
    any = true;
    if (value > (~0ull - digit) / base) overflow = true;
    value = value * base + digit;
  }
  if (!any || wrong)
    error(begin, at_, "`" + std::string(slice(begin, at_)) + "` is not a valid number in base " + std::to_string(base),
          base == 2 ? "the valid digits are 0 and 1" : base == 8 ? "the valid digits are 0 to 7" : "the valid digits are 0 to 9 and a to f");
  else if (overflow || value > magnitude_max)
    error(begin, at_, "this number does not fit into an Int", "the largest Int is 9223372036854775807");
  push(Tok::int_number, begin).magnitude = value > magnitude_max ? 0 : value;
}

void Lexer::number() {
  if (peek() == '0' && (peek(1) == 'x' || peek(1) == 'X')) return based_number(16);
  if (peek() == '0' && (peek(1) == 'b' || peek(1) == 'B') && (is_digit(peek(2)) || peek(2) == '_')) return based_number(2);
  if (peek() == '0' && (peek(1) == 'o' || peek(1) == 'O')) return based_number(8);
  std::uint32_t begin = at_;
  std::string digits;
  auto take_digits = [&] {
    for (; at_ < size_ && (is_digit(text_[at_]) || (text_[at_] == '_' && is_digit(peek(1)))); ++at_)
      if (text_[at_] != '_') digits += text_[at_];
  };
  take_digits();
  bool real = false;
  if (peek() == '.' && is_digit(peek(1))) {
    real = true;
    digits += '.';
    ++at_;
    take_digits();
  }
  if (peek() == 'e' || peek() == 'E') {
    unsigned sign = peek(1) == '+' || peek(1) == '-' ? 1 : 0;
    if (is_digit(peek(1 + sign))) {
      real = true;
      digits += 'e';
      if (peek(1) == '-') digits += '-';
      at_ += 1 + sign;
      take_digits();
    }
  }
  std::uint64_t whole = 0;
  double value = 0;
  bool overflow = false;
  if (real) {
    auto [end, code] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
    if (code == std::errc::result_out_of_range) {
      // Too small is zero, too large is an error.
      std::size_t exponent = digits.find('e');
      overflow = exponent == std::string::npos || digits[exponent + 1] != '-';
      value = 0;
    }
  } else {
    auto [end, code] = std::from_chars(digits.data(), digits.data() + digits.size(), whole);
    overflow = code != std::errc() || whole > magnitude_max;
    value = static_cast<double>(whole);
  }
  if (overflow) {
    error(begin, at_, real ? "this number does not fit into a Float" : "this number does not fit into an Int",
          real ? "" : "the largest Int is 9223372036854775807; add `.0` to make it a Float");
    whole = 0;
    value = 0;
  }
  if (at_ < size_ && (is_name_start(text_[at_]) || static_cast<unsigned char>(text_[at_]) >= 0x80))
    if (unit(begin, real, whole, value)) return;
  if (real)
    push(Tok::float_number, begin).real = value;
  else
    push(Tok::int_number, begin).magnitude = whole;
}

bool Lexer::unit(std::uint32_t begin, bool real, std::uint64_t whole, double value) {
  std::uint32_t name_begin = at_;
  while (at_ < size_ && is_name_char(text_[at_])) ++at_;
  if (at_ == name_begin) return false;
  std::string_view name = slice(name_begin, at_);
  const Unit* unit = unit_at(text_.substr(name_begin));
  // `1h30` has no unit of this name.
  if (unit && (unit->name == name || DurationPart::at(text_.substr(name_begin + unit->name.size())).unit)) {
    at_ = name_begin + static_cast<std::uint32_t>(unit->name.size());
    unsigned __int128 total = scaled_by(*unit, real, whole, value);
    bool is_ordered = true;
    for (DurationPart part; unit->duration && (part = DurationPart::at(text_.substr(at_))).unit; unit = part.unit) {
      is_ordered = is_ordered && part.unit->factor < unit->factor;
      total = std::min<unsigned __int128>(total + part.nanoseconds, magnitude_max + 1);
      at_ += static_cast<std::uint32_t>(part.size);
    }
    if (!is_ordered) error(begin, at_, "the units of a duration must go from the largest to the smallest", "write it like `1h 30min`, or add the parts with `+`");
    // The most negative duration has no positive counterpart, so its minus becomes a part of the token.
    const std::size_t count = out_.tokens.size();
    const auto is_minus = [&](std::size_t back) { return back <= count && out_.tokens[count - back].kind == Tok::minus; };
    if (unit->duration && total == magnitude_max && is_minus(1) && !is_minus(2) && out_.tokens.back().end == begin) {
      Token& token = out_.tokens.back();
      token.kind = Tok::duration;
      token.end = at_;
      token.magnitude = magnitude_max;
      token.text = slice(token.begin, at_);
      return true;
    }
    if (total >= magnitude_max) {
      error(begin, at_, unit->duration ? "this duration is too long" : "this size is too large");
      total = 0;
    }
    push(unit->duration ? Tok::duration : Tok::int_number, begin).magnitude = static_cast<std::uint64_t>(total);
    out_.tokens.back().text = slice(begin, at_);
    return true;
  }
  error(name_begin, at_, "`" + std::string(name) + "` is not a known unit",
        "the units are ns us ms s min h d and kb mb gb tb kib mib gib tib; a name cannot begin with a digit");
  push(real ? Tok::float_number : Tok::int_number, begin).magnitude = 0;
  return true;
}

}  // namespace m31::syntax
