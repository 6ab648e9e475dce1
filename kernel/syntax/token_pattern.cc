#include "kernel/syntax/token_pattern.h"

#include <algorithm>
#include <utility>

#include "kernel/base/strings.h"

namespace m31::syntax {
namespace {

constexpr std::pair<std::string_view, std::string_view> foreign_basic_types[] = {
    {"int", "Int"},      {"int32", "Int"},     {"int64", "Int"},   {"uint", "Int"},      {"uint32", "Int"},
    {"uint64", "Int"},   {"byte", "Int"},      {"float", "Float"}, {"float32", "Float"}, {"float64", "Float"},
    {"number", "Float"}, {"string", "String"}, {"rune", "String"}, {"str", "String"},    {"bool", "Bool"},
    {"boolean", "Bool"}, {"any", "Any"},       {"void", "None"},   {"Array", "List"},    {"Record", "Map"}};

bool is_literal_token(Tok kind) { return kind == Tok::string || kind == Tok::int_number || kind == Tok::float_number; }

}  // namespace

bool TokenPattern::match(std::string_view pattern, Index first) {
  captures.clear();
  first_ = reach = first;
  return rest(pattern, first, 0);
}

// `depth` counts the brackets that the pattern has opened, inside which a match may continue on the next line.
bool TokenPattern::rest(std::string_view pattern, Index at, int depth) {
  if (steps_left_ == 0) return false;
  --steps_left_;
  if (pattern.empty()) {
    end = at;
    reach = std::max(reach, at);
    return true;
  }
  const std::string_view element = take_part(pattern, ' ');
  if (element == "^") return begins_statement(at) && rest(pattern, at, depth);
  if (element == "!") return begins_expression(at) && rest(pattern, at, depth);
  if (element == "$") return ends_statement(at) && rest(pattern, at, depth);
  if (element == "B") {
    if (!opens_block(at)) return false;
    reach = after(at);
    return rest(pattern, at, depth);
  }
  const bool is_parenthesis = token(at).kind == Tok::open_paren;
  if ((element == "L" && !is_literal_token(token(at).kind) && !is_parenthesis) || (element == "C" && is_parenthesis))
    return false;
  if (element.size() == 1 && std::string_view("EOALC").contains(element[0])) return run(element[0], pattern, at, depth);
  if (at > first_ && depth == 0 && token(at).line_first) return false;
  Index next = at;
  std::string ours;
  bool is_foreign = false;
  if (element == "N") return token(at).kind == Tok::name && capture(text(at, at + 1), pattern, at + 1, depth);
  if (element == "X") return operand(pattern, at, depth);
  if (element == "T" || element == "F")
    return type(next, ours) && (element == "T" || (next > at + 1 && ours != text(at, next))) &&
           capture(ours, pattern, next, depth);
  if (element == "Q" || element == "P")
    return parameters(next, ours, is_foreign) && (is_foreign || element == "Q") && capture(ours, pattern, next, depth);
  const int inside = depth + is_opener(token(at).kind) - is_closer(token(at).kind);
  if (element[0] == '|') return literal(element, next) && rest(pattern, next, inside);
  for (std::string_view words = element; !words.empty();)
    if (literal(take_part(words, '|'), next)) return rest(pattern, next, inside);
  return false;
}

bool TokenPattern::run(char element, std::string_view pattern, Index at, int depth) {
  const std::size_t slot = captures.size();
  captures.emplace_back();
  for (Index next = at; steps_left_ > 0; next = after(next)) {
    if ((next > at || element == 'O') && rest(pattern, next, depth)) {
      captures[slot] = text(at, next);
      return true;
    }
    const Token& each = token(next);
    if (each.kind == Tok::end_of_text || each.kind == Tok::semicolon || is_closer(each.kind) ||
        (each.line_first && next > first_ && depth == 0))
      break;
    const bool separates = each.kind == Tok::comma || each.kind == Tok::colon || each.kind == Tok::fat_arrow;
    if (separates && element != 'E' && element != 'O') break;
    if (element == 'C' && (each.kind == Tok::word_in || (each.kind == Tok::name && each.text == "of"))) break;
  }
  captures.pop_back();
  return false;
}

bool TokenPattern::capture(std::string text, std::string_view pattern, Index next, int depth) {
  captures.push_back(std::move(text));
  if (rest(pattern, next, depth)) return true;
  captures.pop_back();
  return false;
}

// A word such as `:=` may consist of several tokens.
bool TokenPattern::literal(std::string_view word, Index& at) const {
  const std::size_t begin = token(at).begin;
  if (token(at).kind == Tok::string_close || token(at).kind == Tok::string_middle) return false;
  if (begin > text_.size() || !text_.substr(begin).starts_with(word)) return false;
  for (Index last = at; token(last).kind != Tok::end_of_text && token(last).end <= begin + word.size(); ++last) {
    if (token(last).end < begin + word.size()) continue;
    at = last + 1;
    return true;
  }
  return false;
}

bool TokenPattern::operand(std::string_view pattern, Index at, int depth) {
  if (token(at).kind != Tok::name && !is_literal_token(token(at).kind)) return false;
  for (Index next = at + 1; steps_left_ > 0;) {
    const Token& each = token(next);
    const bool is_field = each.kind == Tok::dot && token(next + 1).kind == Tok::name;
    const bool goes_on = !each.after_blank && !each.line_first &&
                         (is_field || each.kind == Tok::open_paren || each.kind == Tok::open_square);
    // The last element of a pattern takes the whole operand.
    if ((!goes_on || !pattern.empty()) && capture(text(at, next), pattern, next, depth)) return true;
    if (!goes_on) break;
    next = is_field ? next + 2 : after(next);
  }
  return false;
}

bool TokenPattern::type(Index& at, std::string& ours, int depth) const {
  constexpr int depth_max = 20;
  if (depth > depth_max) return false;
  Index next = at;
  std::string key, item;
  const auto inner = [&](std::string& into) { return type(next, into, depth + 1); };
  if (literal("*", next)) {
    if (!inner(ours)) return false;
  } else if (token(next).kind == Tok::open_square && after(next) <= next + 3) {
    next = after(next);
    if (!inner(item)) return false;
    ours = "List[" + item + "]";
  } else if (literal("map[", next)) {
    if (!inner(key) || !literal("]", next) || !inner(item)) return false;
    ours = "Map[" + key + ", " + item + "]";
  } else if (literal("struct{}", next)) {
    ours = "Bool";
  } else if (literal("interface{}", next)) {
    ours = "Any";
  } else if (!named_type(next, ours, depth)) {
    return false;
  }
  at = next;
  return true;
}

// `int`, `Point`, `time.Duration`, `Array<T>` or `T[]`. Leaves `at` undefined if it fails.
bool TokenPattern::named_type(Index& at, std::string& ours, int depth) const {
  if (literal("time.Duration", at)) {
    ours = "Duration";
    return true;
  }
  if (token(at).kind != Tok::name) return false;
  const std::string_view name = token(at++).text;
  const auto* basic = std::ranges::find(foreign_basic_types, name, [](const auto& each) { return each.first; });
  if (basic == std::end(foreign_basic_types) && (name[0] < 'A' || name[0] > 'Z')) return false;
  ours = basic == std::end(foreign_basic_types) ? name : basic->second;
  if (!token(at).after_blank && literal("<", at)) {
    std::string separator = "[";
    for (std::string argument; type(at, argument, depth + 1); literal(",", at))
      ours += std::exchange(separator, ", ") + argument;
    if (separator == "[" || !literal(">", at)) return false;
    ours += "]";
  }
  while (!token(at).line_first && literal("[]", at)) ours.insert(0, "List[").append("]");
  return true;
}

// A parameter whose type has no translation is left without one, which M31 allows. A pointer becomes `var`.
bool TokenPattern::parameters(Index& at, std::string& ours, bool& is_foreign) const {
  if (token(at).kind != Tok::open_paren) return false;
  const Index close = token(at).match;
  for (Index name = at + 1; name < close;) {
    if (token(name).kind != Tok::name) return false;
    Index comma = name, next = name + 1;
    while (comma < close && token(comma).kind != Tok::comma) comma = after(comma);
    if (name > at + 1) ours += ", ";
    const Tok kind = token(next).kind;
    if (next == comma || kind == Tok::colon || kind == Tok::assign || token(name).text == "var") {
      ours += text(name, comma);
    } else {
      // Otherwise a comma is missing, or the type comes first as in C.
      std::string its;
      if (Index first = name; !token(next).after_blank || type(first, its)) return false;
      const bool is_variadic = literal("...", next);
      const bool is_translated = type(next, its) && next == comma;
      if (!is_translated && comma == name + 2 && token(name + 1).text != "error") return false;
      is_foreign = true;
      ours += (kind == Tok::star ? "var " : "") + text(name, name + 1);
      if (is_translated) ours += ": " + (is_variadic ? "List[" + its + "]" : its);
    }
    name = comma + 1;
  }
  at = close + 1;
  return true;
}

bool TokenPattern::begins_statement(Index at) const {
  if (at == 0 || token(at).line_first) return true;
  const Tok before = token(at - 1).kind;
  return before == Tok::semicolon || before == Tok::fat_arrow || (before == Tok::colon && token(at).after_blank);
}

bool TokenPattern::begins_expression(Index at) const {
  if (at == 0 || token(at).line_first) return true;
  const Tok before = token(at - 1).kind;
  return before != Tok::name && before != Tok::dot && !is_literal_token(before) &&
         (!is_closer(before) || before == Tok::string_middle);
}

bool TokenPattern::ends_statement(Index at) const {
  const Token& next = token(at);
  return next.line_first || next.kind == Tok::end_of_text || next.kind == Tok::semicolon || is_closer(next.kind);
}

bool TokenPattern::opens_block(Index at) const {
  if (token(at).kind == Tok::colon) return !literal(":=", at);
  return token(at).kind == Tok::open_brace && token(at).after_blank && token(after(at)).kind != Tok::word_in;
}

// Returns the token after this one, or after the whole bracket or string that it opens.
TokenPattern::Index TokenPattern::after(Index at) const {
  while (is_opener(token(at).kind) || token(at).kind == Tok::string_middle) at = token(at).match;
  return at + 1;
}

std::string TokenPattern::text(Index first, Index last) const {
  if (first >= last || token(last - 1).end < token(first).begin) return {};
  return std::string(text_.substr(token(first).begin, token(last - 1).end - token(first).begin));
}

}  // namespace m31::syntax
