// Blocks, loops and declarations as C, JavaScript, Rust and R write them; as parser_foreign.cc.
#include <fmt/format.h>

#include <algorithm>

#include "kernel/syntax/parser_core.h"

namespace m31::syntax {
namespace {

// Empty: it is no type of C's.
std::string_view type_for_c(const Token& token) {
  constexpr std::pair<std::string_view, std::string_view> types[] = {
      {"int", "Int"},      {"long", "Int"},  {"size_t", "Int"},    {"float", "Float"},
      {"double", "Float"}, {"bool", "Bool"}, {"string", "String"}, {"void", "None"}};
  for (const auto& [theirs, ours] : types)
    if (token.kind == Tok::name && token.text == theirs) return ours;
  return {};
}

}  // namespace

std::string Parser::tokens_text(std::uint32_t first, std::uint32_t end) const {
  return first < end ? source_text({token_at(first).begin, token_at(end - 1).end}) : "";
}

// At a `{` where a `:` is wanted, or at the beginning of what was taken for a record behind `:` or `=>`.
bool Parser::foreign_braces(std::string_view wanted) {
  std::uint32_t open = at_;
  const bool lacks_colon = wanted.starts_with("`:`") && see(Tok::open_brace);
  if (!lacks_colon) {
    open = stack_.back().token;
    if (!stack_.back().bracket || open == 0 || tokens_[open].kind != Tok::open_brace || at_ > open + 2) return false;
    const bool is_body = tokens_[open - 1].kind == Tok::fat_arrow ||
                         (tokens_[open - 1].kind == Tok::colon && !stack_[stack_.size() - 2].bracket);
    if (!is_body || tokens_[open + 1].kind == Tok::string) return false;
  }
  const std::uint32_t close = tokens_[open].match;
  if (close <= open || token_at(close).kind != Tok::close_brace) return false;
  const Token& closer = tokens_[close];
  const std::uint32_t next = close + 1 + (closer.line_first && token_at(close + 1).kind == Tok::semicolon);
  const bool line_goes_on = !token_at(next).line_first && token_at(next).kind != Tok::end_of_text;
  const std::string opens = std::string(lacks_colon ? ":" : "") + (close == open + 1 ? " None" : "");
  std::vector<Edit> edits{{{tokens_[open - 1].end, tokens_[open].end}, opens}};
  if (closer.line_first)
    edits.push_back({{closer.begin, line_goes_on ? tokens_[next].begin : tokens_[next - 1].end}, ""});
  else
    edits.push_back({{tokens_[close - 1].end, closer.end}, ""});
  if (wanted.ends_with("matched"))  // commas between arms
    for (std::uint32_t i = open + 1; i < close; i = group_end(i))
      if (tokens_[i].kind == Tok::comma)
        edits.push_back({{tokens_[i].begin, tokens_[i].end}, tokens_[i + 1].line_first ? "" : ";"});
  std::uint32_t first = open - 1;
  const auto encloses = [&](const Token& each) { return is_opener(each.kind) && each.match > open; };
  while (first > 0 && !tokens_[first].line_first && !encloses(tokens_[first - 1])) --first;
  const std::string head = tokens_text(first, open) + opens;
  error({tokens_[open].begin, tokens_[open].end}, "blocks use `:` and indentation, not braces",
        closer.line_first ? "write `" + head + "`, indent the body, and delete the closing `}`"
                          : "write `" + head + " " + tokens_text(open + 1, close) + "`",
        std::move(edits));
  return true;
}

// for (i = 0; i < n; i++), for (const x of xs), for (i in 1:n). After `for`.
bool Parser::foreign_for() {
  const std::uint32_t close = token().match;
  if (!see(Tok::open_paren) || token_at(close).kind != Tok::close_paren || token_at(close + 1).kind == Tok::word_in)
    return false;
  std::uint32_t name = at_ + 1, in = 0, colon = 0;
  const std::string_view word = token_at(name).text;
  if (word == "let" || word == "const" || word == "var" || word == "auto" || !type_for_c(token_at(name)).empty())
    ++name;
  std::vector<std::uint32_t> semicolons;
  for (std::uint32_t i = name; i < close; i = group_end(i)) {
    if (tokens_[i].kind == Tok::semicolon) semicolons.push_back(i);
    if (tokens_[i].kind == Tok::colon) colon = i;
    if (!in && i > name &&
        (tokens_[i].kind == Tok::word_in || (tokens_[i].kind == Tok::name && tokens_[i].text == "of")))
      in = i;
  }
  std::string right;
  if (semicolons.size() == 2) {
    const std::uint32_t test = semicolons[0] + 1, change = semicolons[1] + 1;
    const std::string counter(tokens_[name].text), step = tokens_text(change, close);
    const std::string_view compares = token_at(test + 1).text, assigns = token_at(change + 1).text;
    const std::string sign = compares.starts_with('>') ? "-" : "+", twice = sign + sign;
    const std::string by = step == counter + twice || step == twice + counter ? "1"
                           : assigns == sign + "=" && close == change + 3     ? tokens_text(change + 2, close)
                                                                              : "";
    if (token_at(name + 1).kind == Tok::assign && tokens_[test].text == counter &&
        (sign == "-" || compares.starts_with('<')) && !by.empty()) {
      const std::string range = tokens_text(name + 2, test - 1) + (compares.ends_with('=') ? "..=" : "..") +
                                tokens_text(test + 2, change - 1);
      right = counter + " in " +
              (sign + by == "+1" ? range : fmt::format("({}).step({}{})", range, sign == "-" ? "-" : "", by));
    }
  } else if (in) {
    right =
        tokens_text(name, in) + " in " +
        (colon > in ? tokens_text(in + 1, colon) + "..=" + tokens_text(colon + 1, close) : tokens_text(in + 1, close));
  } else {
    return false;
  }
  const Span head{token().begin, tokens_[close].end};
  const char* const message = "a `for` loop has the form `for item in items:`, without parentheses";
  if (right.empty()) return error(head, message, "write `for i in 0..n:` to count, or use `while` for other loops");
  const Tok after = token_at(close + 1).kind;
  error(head, message, "write `for " + right + ":`",
        {{head,
          (token().after_blank ? "" : " ") + right + (after == Tok::open_brace || after == Tok::colon ? "" : ":")}});
  return true;
}

// function(x) x + 1, whose parameters open at that token; also with `name <-` before it.
bool Parser::foreign_function(std::uint32_t open) {
  if (open == 0 || token_at(open).kind != Tok::open_paren || tokens_[open - 1].kind != Tok::name ||
      tokens_[open - 1].text != "function")
    return false;
  const std::uint32_t close = tokens_[open].match;
  const std::string params = tokens_text(open, close + 1);
  const Span span{tokens_[open - 1].begin, tokens_[open - 1].end}, behind{token_at(close).end, token_at(close).end};
  const char* const message = "`function` is not a keyword";
  if (open < 4 || tokens_text(open - 3, open - 1) != "<-")
    return error(span, message, "an anonymous function is written `" + params + " => ..`",
                 {{span, ""}, {behind, " =>"}});
  const Token& name = tokens_[open - 4];
  std::vector<Edit> edits{{{name.begin, span.end}, "fn " + std::string(name.text)}};
  if (token_at(close + 1).kind != Tok::open_brace) edits.push_back({behind, ":"});
  return error(span, message, fmt::format("write `fn {0}{1}: ..`, or `{0} = {1} => ..`", name.text, params),
               std::move(edits));
}

// int n = 1, int f(int n), let mut n. After the first word.
bool Parser::foreign_declaration() {
  const Token& before = previous();
  if (at_ == 0 || before.kind != Tok::name || !see(Tok::name)) return false;
  const Span both{before.begin, token().end};
  if (before.text == "let" && token().text == "mut" && token_at(at_ + 1).kind == Tok::name)
    return error(both, "variables are not declared with `let mut`",
                 "an assignment creates a variable, which can be changed later: delete `let mut`",
                 {{{before.begin, token_at(at_ + 1).begin}, ""}});
  const std::string_view type = type_for_c(before);
  const Tok next = token_at(at_ + 1).kind;
  if (type.empty() ||
      (next != Tok::open_paren && next != Tok::assign && next != Tok::comma && next != Tok::close_paren))
    return false;
  const std::string right =
      next == Tok::open_paren ? fmt::format("fn {}", token().text) : fmt::format("{}: {}", token().text, type);
  return error(both, "a type annotation is optional and goes after the name", "write `" + right + "`", {{both, right}});
}

// println!("{} of {n}", x), vec![1]. At the `!`.
bool Parser::foreign_macro() {
  const Token& name = previous();
  if (!see(Tok::foreign_not) || name.kind != Tok::name || name.end != token().begin) return false;
  const Span span{name.begin, token().end};
  if (name.text == "vec")
    return error(span, "M31 has no macros", "a list is written `[1, 2]`: delete `vec!`", {{span, ""}});
  if ((name.text != "println" && name.text != "format") || token_at(at_ + 1).kind != Tok::open_paren ||
      token_at(at_ + 2).kind != Tok::string)
    return false;
  const std::uint32_t close = tokens_[at_ + 1].match;
  std::string text = tokens_text(at_ + 2, at_ + 3);
  std::uint32_t comma = at_ + 3;
  for (std::size_t open = text.find('{'); open != text.npos && text.find('}', open) != text.npos;
       open = text.find('{', open)) {
    const std::string hole = text.substr(open + 1, text.find('}', open) - open - 1);
    std::string value;
    if (hole.empty() || hole[0] == ':') {
      const std::uint32_t first = ++comma;
      while (comma < close && tokens_[comma].kind != Tok::comma) comma = group_end(comma);
      value = tokens_text(first, comma);
    }
    const std::string put = interpolation_for(value + hole);
    text.replace(open, hole.size() + 2, put);
    open += put.size();
  }
  if (name.text == "println") text = "print(" + text + ")";
  return error(span, "M31 has no macros", "write `" + text + "`", {{{name.begin, token_at(close).end}, text}});
}

}  // namespace m31::syntax
