#include "kernel/syntax/foreign_formats.h"

#include <fmt/format.h>

#include <algorithm>

namespace m31::syntax {
namespace {

// [[fill]align][sign][0][width][,][.precision][type]
struct FormatSpecification {
  char fill = ' ', align = 0, type = 0;
  bool has_plus = false, has_thousands = false;
  std::string width, precision;  // As expressions; empty if absent.
};

// Removes the first character of `text` and returns it if it is one of `allowed`, and returns 0 otherwise.
char take_one_of(std::string_view& text, std::string_view allowed) {
  if (text.empty() || !allowed.contains(text[0])) return 0;
  const char taken = text[0];
  text.remove_prefix(1);
  return taken;
}

// Takes digits, or a nested field such as `{width}`.
std::string take_count(std::string_view& text) {
  const bool is_nested = take_one_of(text, "{");
  const std::string_view count = text.substr(0, is_nested ? text.find('}') : text.find_first_not_of("0123456789"));
  text.remove_prefix(std::min(text.size(), count.size() + is_nested));
  return std::string(count);
}

// Returns false if `text` is not a specification for numbers and strings.
bool read_specification(std::string_view text, FormatSpecification& into) {
  if (text.size() > 1 && std::string_view("<>^").contains(text[1])) into.fill = take_one_of(text, text);
  into.align = take_one_of(text, "<>^");
  into.has_plus = take_one_of(text, "+");
  if (take_one_of(text, "0")) into.fill = '0';
  into.width = take_count(text);
  into.has_thousands = take_one_of(text, ",");
  if (take_one_of(text, ".")) into.precision = take_count(text);
  into.type = take_one_of(text, "dfsxX%?");
  return text.empty();
}

std::string formatted_value(const std::string& value, const FormatSpecification& how) {
  const std::string digits = how.precision.empty() ? "6" : how.precision;
  const char* const round = how.has_thousands ? "thousands" : "fixed";
  const bool is_simple = !value.contains(' ') && value.find_first_of("+-<>=") == value.npos;
  const std::string operand = is_simple ? value : "(" + value + ")";
  std::string text;
  if (how.type == '%')
    text = fmt::format("{}(100.0 * {}, {}) + \"%\"", round, operand, digits);
  else if (how.type == 's' && !how.precision.empty())
    text = fmt::format("{}[..min({}, len({}))]", operand, digits, value);
  else if (how.type == 'f' || !how.precision.empty())
    text = fmt::format("{}({}, {})", round, value, digits);
  else if (how.type == 'x' || how.type == 'X')
    text = fmt::format("hex({}){}", value, how.type == 'X' ? ".upper()" : "");
  else if (how.has_thousands)
    text = "thousands(" + value + ")";
  else
    text = how.width.empty() && !how.has_plus ? value : "display(" + value + ")";
  if (how.has_plus) text = fmt::format("(if {} >= 0: \"+\" else: \"\") + {}", operand, text);
  if (how.width.empty()) return text;
  const char align = how.align ? how.align : how.type == 's' ? '<' : '>';
  return fmt::format("{}({}, {}{})",
                     align == '<'   ? "padRight"
                     : align == '^' ? "center"
                                    : "padLeft",
                     text, how.width, how.fill == ' ' ? "" : fmt::format(", \"{}\"", how.fill));
}

// Returns the position of the first `wanted` outside brackets and quotes, or the size of `text`.
std::size_t find_outermost(std::string_view text, char wanted) {
  int depth = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char each = text[i];
    if (each == wanted && depth == 0) return i;
    depth += std::string_view("([{").contains(each) - std::string_view(")]}").contains(each);
    if (const bool is_quote = each == '"' || each == '\''; is_quote && text.find(each, i + 1) != text.npos)
      i = text.find(each, i + 1);
  }
  return text.size();
}

}  // namespace

std::string interpolation_for(std::string_view field) {
  const std::size_t colon = find_outermost(field, ':');
  std::string value(field.substr(0, colon)), label;
  const std::string_view specification = field.substr(std::min(colon + 1, field.size()));
  const bool is_quoted = value.ends_with("!r");
  if (is_quoted || value.ends_with("!s")) value.resize(value.size() - 2);
  if (value.ends_with('=')) {
    label = value;
    value.pop_back();
  }
  if (is_quoted) value = "show(" + value + ")";
  if (FormatSpecification how; read_specification(specification, how))
    value = formatted_value(value, how);
  else if (specification.starts_with('%'))
    value = fmt::format("{}.format(\"{}\")", value, specification);
  return label + "\\(" + value + ")";
}

std::string without_format_fields(std::string_view text) {
  std::string ours;
  while (!text.empty()) {
    const char first = text[0];
    text.remove_prefix(1);
    const bool is_doubled = (first == '{' || first == '}') && take_one_of(text, {&first, 1});
    const std::size_t close = first == '{' && !is_doubled ? find_outermost(text, '}') : 0;
    if (close == text.size()) return ours + first + std::string(text);
    if (close == 0) {
      ours += first;
    } else {
      ours += interpolation_for(text.substr(0, close));
      text.remove_prefix(close + 1);
    }
  }
  return ours;
}

}  // namespace m31::syntax
