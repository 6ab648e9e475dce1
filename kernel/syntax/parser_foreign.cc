// How other languages say it: where a rule meets what it did not expect, the spelling of another language is recognised and
// the right one named, with the edit that writes it.
#include <algorithm>

#include "kernel/syntax/parser_core.h"

namespace m31::syntax {

namespace {

// How other languages begin a statement, and what is meant here.
struct Foreign {
  std::string_view word, advice;
};
constexpr Foreign foreign_words[] = {
    {"let", "an assignment is enough to create a variable: delete `let`"},
    {"var", "an assignment is enough to create a variable: delete `var`"},
    {"val", "an assignment is enough to create a variable: delete `val`"},
    {"const", "an assignment is enough to create a variable: delete `const`"},
    {"def", "a function is written `fn name(args): ..`"},
    {"func", "a function is written `fn name(args): ..`"},
    {"function", "a function is written `fn name(args): ..`"},
    {"defp", "a function is written `fn name(args): ..`"},
    {"class", "a record type is written `type Name = {field: Type}`"},
    {"struct", "a record type is written `type Name = {field: Type}`"},
    {"interface", "there are no interfaces; overload functions on the types of their arguments instead"},
    {"enum", "a sum type is written `type Name = A(x: Int) | B()`"},
    {"switch", "write `match x:` with arms `pattern => ..`"},
    {"case", "write `match x:` with arms `pattern => ..`"},
    {"elsif", "write `elif`"},
    {"elseif", "write `elif`"},
    {"unless", "write `if not ..:`"},
    {"until", "write `while not ..:`"},
    {"foreach", "write `for`"},
    {"except", "write `catch e:`"},
    {"throw", "write `raise`"},
    {"await", "a call waits for its result: delete `await`"},
    {"async", "to run a function concurrently, write `spawn f(args)`"},
    {"yield", "to produce values one at a time, send them from a fibril: `PARENT.send(x)`"},
    {"from", "write `import name`"},
    {"use", "write `import name`"},
    {"require", "write `import name`"},
    {"new", "call the type's name to construct a value: delete `new`"},
    {"public", "modules have no visibility keywords: delete `public`"},
    {"export", "modules have no visibility keywords: delete `export`"},
    {"private", "modules have no visibility keywords: delete `private`"},
    {"static", "functions are not members of types: delete `static`"},
    {"global", "a function can read top-level variables but cannot assign to them; return the new value instead"},
    {"nonlocal", "a function captures the values of enclosing variables; return the new value instead"},
    {"with", "a resource is closed after its last use, so an assignment is enough: `x = ..`"},
    {"del", "use a method of the collection, such as `remove`"},
};
constexpr std::string_view printing_words[] = {"echo", "puts", "println"};

bool begins_operand(Tok kind) {
  return kind == Tok::name || is_word(kind) || kind == Tok::string || kind == Tok::string_open || kind == Tok::int_number || kind == Tok::float_number;
}

}  // namespace

// The operator that the token at hand is a part of, or stands behind.
bool Parser::foreign_operator() {
  constexpr std::pair<std::string_view, std::string_view> operators[] = {
      {"===", "=="}, {"!==", "!="}, {"%>%", "|"},  {"%in%", "in"}, {"%/%", "//"}, {"%%", "%"},  {"-eq", "=="},
      {"-ne", "!="}, {"-lt", "<"},  {"-le", "<="}, {"-gt", ">"},   {"-ge", ">="}};
  for (const auto& [theirs, ours] : operators) {
    const std::uint32_t back = theirs[0] == '-' ? 2 : 1;
    if (at_ < back || (back == 2 && previous().text != theirs.substr(1))) continue;
    const Span span{tokens_[at_ - back].begin, tokens_[at_ - back].begin + static_cast<std::uint32_t>(theirs.size())};
    if (source_text(span) == theirs)
      return error(span, "`" + std::string(theirs) + "` is not an operator", "write `" + std::string(ours) + "`", {{span, std::string(ours)}});
  }
  if (!see(Tok::foreign_bits) || token().text != "^") return false;
  return error_here("`^` is not an operator", "use `**` for a power, or `bitXor` for a bitwise exclusive or", {{here(), "**"}});
}

// print(len "abc"). At the argument, in brackets.
bool Parser::foreign_call() {
  const Token& name = previous();
  if (!stack_.back().bracket || name.kind != Tok::name || !begins_operand(look()) || is_word(look()) || token().line_first) return false;
  if ((see_name("between") || see_name("like")) && begins_operand(token_at(at_ + 1).kind))
    return error_here(found() + " is not an operator", see_name("like") ? "write `x.startsWith(\"a\")`, `\"a\" in x` or `x.matches(pattern)`" : "write `low <= x <= high`");
  std::uint32_t end = at_;
  while (end < tokens_[stack_.back().token].match && tokens_[end].kind != Tok::comma) end = group_end(end);
  const std::string right = std::string(name.text) + "(" + tokens_text(at_, end) + ")";
  return error_here("expected `,` or `)`, found " + found(), "write `,` before it, or call `" + std::string(name.text) + "` as `" + right + "`");
}

// `word ..` at the beginning of a statement: after the word.
bool Parser::foreign_statement() {
  const Token& before = previous();
  if (at_ == 0 || before.kind != Tok::name || !begins_operand(look())) return false;
  const std::string word(before.text);
  const Span at{before.begin, before.end};
  for (const Foreign& foreign : foreign_words) {
    if (foreign.word != before.text) continue;
    std::vector<Edit> edits;
    const std::string_view right = foreign.advice;
    if (right.starts_with("write `") && right.ends_with('`') && right.find(' ', 7) == std::string_view::npos)
      edits.push_back({at, std::string(right.substr(7, right.size() - 8))});
    if (right.starts_with("a function is written")) edits.push_back({at, "fn"});
    if (right.find(": delete") != std::string_view::npos) edits.push_back({{before.begin, token().begin}, ""});
    if (word == "except") {
      // except NotFound as e:
      const bool named = token_at(at_ + 1).text == "as" && token_at(at_ + 2).kind == Tok::name;
      const Token& last = named ? token_at(at_ + 2) : token();
      if (token().kind == Tok::name && token().text[0] >= 'A' && token().text[0] <= 'Z') {
        const std::string text = "catch (" + std::string(named ? last.text : "_") + ": " + std::string(token().text) + ")";
        error(at, "`except` is not a keyword", "write `" + text + ":`", {{{before.begin, last.end}, text}});
        return true;
      }
      edits = {{at, "catch"}};
    }
    error(at, "`" + word + "` is not a keyword", std::string(right), std::move(edits));
    return true;
  }
  if (look() == Tok::word_else_ || look() == Tok::word_if_ || see_name("is") || see_name("div") || see_name("mod")) return false;
  const bool prints = std::find(std::begin(printing_words), std::end(printing_words), before.text) != std::end(printing_words);
  const std::string right = prints ? "print" : word;
  std::vector<Edit> edits;
  const Tok ahead = at_ > 1 ? tokens_[at_ - 2].kind : Tok::semicolon;
  const bool begins = before.line_first || ahead == Tok::semicolon || ahead == Tok::colon || ahead == Tok::fat_arrow;
  if (begins && bracket_depth_ == 0) {
    std::uint32_t last = at_;
    while (token_at(last + 1).kind != Tok::end_of_text && token_at(last + 1).kind != Tok::semicolon && !token_at(last + 1).line_first) ++last;
    edits = {{{before.begin, token().begin}, right + "("}, {{tokens_[last].end, tokens_[last].end}, ")"}};
  }
  error_here("expected the end of the statement, found " + found(), "to call `" + right + "`, put its arguments in parentheses: " + right + "(..)", std::move(edits));
  return true;
}

// What a notebook or another shell takes as a command: `%time f(x)`, `!ls -l`. At its first token, which begins a line.
bool Parser::foreign_command() {
  constexpr std::pair<std::string_view, std::string_view> functions[] = {{"time", "time"}, {"timeit", "bench"}, {"prun", "profile"}};
  const std::string_view text = source_->text();
  const std::size_t end = std::min(text.find('\n', token().begin), text.size());
  const Span line{token().begin, static_cast<std::uint32_t>(end)};
  std::string_view rest = text.substr(line.begin, end - line.begin);
  if (look() == Tok::foreign_not) {
    rest.remove_prefix(1);
    if (rest.find_first_of("\"\\") != rest.npos) return false;
    if (rest.find(' ') == rest.npos) {             // a name, perhaps
      error({line.begin, line.begin + 1}, "`!` is not an operator", "write `not`; to run an external command, write `sh(\"" + std::string(rest) + "\")`",
            {{{line.begin, line.begin + 1}, "not "}});
      return true;
    }
    const std::string right = "sh(\"" + std::string(rest) + "\")";
    error(line, "`!` does not run a shell command", "write `" + right + "`", {{line, right}});
    return true;
  }
  const bool is_whole_cell = rest.starts_with("%%");
  rest.remove_prefix(is_whole_cell ? 2 : 1);
  const std::string_view name = rest.substr(0, rest.find(' '));
  rest.remove_prefix(std::min(name.size() + 1, rest.size()));
  for (const auto& [theirs, ours] : functions) {
    if (name != theirs) continue;
    const std::string right = std::string(ours) + "(() => " + (is_whole_cell || rest.empty() ? ".." : std::string(rest)) + ")";
    error(line, "M31 has no `%` magic commands", "write `" + right + "`", is_whole_cell || rest.empty() ? std::vector<Edit>{} : std::vector<Edit>{{line, right}});
    return true;
  }
  error(line, "M31 has no `%` magic commands", "use a function instead: `time(f)`, `bench(f)`, `profile(f)`, `sh(\"..\")`");
  return true;
}

// lambda x, y: x + y. After `lambda`, which is a name here.
bool Parser::foreign_lambda() {
  std::uint32_t colon = at_;
  std::string names;
  std::size_t count = 0;
  for (; token_at(colon).kind == Tok::name || token_at(colon).kind == Tok::comma; ++colon)
    if (token_at(colon).kind == Tok::name) names += (count++ ? ", " : "") + std::string(tokens_[colon].text);
  if (at_ == 0 || previous().kind != Tok::name || previous().text != "lambda" || token_at(colon).kind != Tok::colon) return false;
  if (count != 1) names = "(" + names + ")";
  const Span whole{previous().begin, tokens_[colon].end};
  error({previous().begin, previous().end}, "`lambda` is not a keyword", "an anonymous function is written `" + names + " => ..`", {{whole, names + " =>"}});
  return true;
}

// c ? a : b. After the `?`, at a.
bool Parser::foreign_choice() {
  if (at_ == 0 || previous().kind != Tok::question) return false;
  std::uint32_t first = at_ - 1, colon = at_;
  while (first > mode_.statement && first > 0) {
    const Tok kind = tokens_[first - 1].kind;
    if (kind == Tok::assign || kind == Tok::comma || kind == Tok::semicolon || kind == Tok::fat_arrow || kind == Tok::word_return_ || kind == Tok::bar) break;
    if (is_opener(kind) && tokens_[first - 1].match > at_) break;
    --first;
  }
  const auto ends = [&](std::uint32_t i) {
    const Token& each = token_at(i);
    return each.kind == Tok::end_of_text || each.kind == Tok::comma || each.kind == Tok::semicolon || is_closer(each.kind) || (i > at_ && each.line_first);
  };
  while (!ends(colon) && token_at(colon).kind != Tok::colon) colon = std::max(colon + 1, group_end(colon));
  if (token_at(colon).kind != Tok::colon) return false;
  std::uint32_t end = colon + 1;
  while (!ends(end)) end = std::max(end + 1, group_end(end));
  if (end == colon + 1 || first >= at_ - 1) return false;
  const std::string condition = source_text({tokens_[first].begin, previous().begin});
  const std::string text = "if " + condition.substr(0, condition.find_last_not_of(' ') + 1) + ": " +
                           source_text({token().begin, tokens_[colon - 1].end}) + " else: " + source_text({tokens_[colon + 1].begin, tokens_[end - 1].end});
  error({previous().begin, previous().end}, "M31 has no `? :` operator", "write `" + text + "`", {{{tokens_[first].begin, tokens_[end - 1].end}, text}});
  return true;
}

// f"a {x}". At the string, after `f`.
bool Parser::foreign_format() {
  const Token& prefix = previous();
  if (at_ == 0 || prefix.kind != Tok::name || (prefix.text != "f" && prefix.text != "F") || prefix.end != token().begin) return false;
  if (token().kind != Tok::string && token().kind != Tok::string_open) return false;
  const std::string right = without_format_fields(source_text({token().begin, token().end}));
  error({prefix.begin, prefix.end}, "strings do not take an `f` prefix", "an ordinary string can contain expressions: write `" + right + "`", {{{prefix.begin, token().end}, right}});
  return true;
}

// At what no rule expects: is it how others write it? `wanted` is what was expected.
bool Parser::foreign_here(std::string_view wanted) {
  const Token& before = previous();
  const Tok kind = look();
  const Span span = here();
  const std::string message = "expected " + std::string(wanted) + ", found " + found();
  const auto write = [&](Span at, const std::string& right, std::string_view shown = {}) {
    error(span, message, "write `" + (shown.empty() ? right : std::string(shown)) + "`", {{at, right}});
    return true;
  };
  const bool adjacent = at_ > 0 && before.end == token().begin;
  if (kind == Tok::percent && token().line_first && wanted.starts_with("an expression")) return foreign_command();
  if (foreign_choice() || foreign_format() || foreign_lambda() || foreign_operator()) return true;
  if (before.kind == Tok::close_paren && foreign_function(before.match)) return true;
  if (foreign_braces(wanted) || foreign_declaration() || foreign_macro()) return true;
  if (see_name("is") && token_at(at_ + 1).kind == Tok::word_not_) return write({span.begin, tokens_[at_ + 1].end}, "!=");
  if (see_name("is")) return write(span, "==");
  if (see_name("div")) return write(span, "//");
  if (see_name("mod")) return write(span, "%");
  if (kind == Tok::arrow) return write(span, "=>");
  if (kind == Tok::foreign_other) return write(span, "!=");
  if (kind == Tok::greater && before.kind == Tok::bar && adjacent) return write({before.begin, token().end}, "|");
  if (kind == Tok::floor_slash || (kind == Tok::slash && token_at(at_ + 1).kind == Tok::star)) {
    if (wanted.starts_with("an expression")) return error(span, message, "a comment begins with `#`", kind == Tok::floor_slash ? std::vector<Edit>{{span, "#"}} : std::vector<Edit>{});
  }
  if (kind == Tok::bar && wanted.starts_with("an expression") && token_at(at_ + 1).kind == Tok::name && token_at(at_ + 2).kind == Tok::bar) {
    const std::string name(tokens_[at_ + 1].text);
    error(span, message, "an anonymous function is written `" + name + " => ..`", {{{span.begin, tokens_[at_ + 2].end}, name + " =>"}});
    return true;
  }
  if ((kind == Tok::star || kind == Tok::power) && wanted.starts_with("an expression") && bracket_depth_ > 0 && stack_.back().bracket &&
      tokens_[stack_.back().token].kind == Tok::open_square)
    return write(span, "...");
  if ((kind == Tok::star || kind == Tok::power) && wanted.starts_with("an expression")) {
    const bool is_argument = stack_.back().bracket && tokens_[stack_.back().token].kind == Tok::open_paren;
    error(span, message, is_argument ? "arguments cannot be spread: pass each one separately, or pass the list itself; to print its elements, write `print(xs | map(display) | join(\" \"))`"
                                     : "use `...` to spread a list or record, or to match the rest in a pattern: `[first, ...rest]`");
    return true;
  }
  if (kind == Tok::open_brace && before.kind == Tok::name && adjacent && token().match < tokens_.size()) {
    const Token& closer = tokens_[token().match];
    error(span, message, "construct a value with a call: `" + std::string(before.text) + "(..)`", {{span, "("}, {{closer.begin, closer.end}, ")"}});
    return true;
  }
  if (kind == Tok::less && before.kind == Tok::name && adjacent && wanted.starts_with("`,`")) {
    std::uint32_t end = at_ + 1;
    while (token_at(end).kind == Tok::name || token_at(end).kind == Tok::comma) ++end;
    if (token_at(end).kind == Tok::greater) {
      const Token& closer = tokens_[end];
      const std::string text = "[" + source_text({token().end, closer.begin}) + "]";
      return write({token().begin, closer.end}, text, std::string(before.text) + text);
    }
  }
  if (kind == Tok::name && before.kind == Tok::name && wanted == "`,` or `)`" && before.text[0] >= 'A' && before.text[0] <= 'Z')
    return write({before.begin, token().end}, std::string(token().text) + ": " + std::string(before.text));
  if (kind == Tok::word_for_ && wanted.starts_with("`,` or `}`") && bracket_depth_ > 0) {
    const Token& opener = tokens_[stack_.back().token];
    const Token& closer = tokens_[opener.match];
    error(span, message, "a map comprehension is written `[k: v for x in xs]`", {{{opener.begin, opener.end}, "["}, {{closer.begin, closer.end}, "]"}});
    return true;
  }
  const bool minus_last = before.kind == Tok::minus && ends_statement() && at_ > 1;
  if (minus_last && (tokens_[at_ - 2].kind == Tok::minus && tokens_[at_ - 2].end == before.begin)) {
    error({tokens_[at_ - 2].begin, before.end}, "`--` is not an operator", "write `-= 1`", {{{tokens_[at_ - 2].begin, before.end}, " -= 1"}});
    return true;
  }
  return wanted == "`,` or `)`" && foreign_call();
}

}  // namespace m31::syntax
