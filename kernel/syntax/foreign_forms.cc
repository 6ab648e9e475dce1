#include "kernel/syntax/foreign_forms.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "kernel/syntax/foreign_formats.h"
#include "kernel/syntax/token_pattern.h"

namespace m31::syntax {
namespace {

struct ForeignForm {
  std::string_view pattern, message, replacement, advice;
  bool has_edit;
};

constexpr ForeignForm foreign_forms[] = {
#define REWRITE(pattern, message, replacement, advice) {pattern, message, replacement, advice, true},
#define EXPLAIN(pattern, message, advice) {pattern, message, "", advice, false},
#include "kernel/syntax/foreign_forms.def"
#undef REWRITE
#undef EXPLAIN
};

std::string zero_value_of(const std::string& type) {
  constexpr std::pair<std::string_view, std::string_view> zeros[] = {
      {"Int", "0"},       {"Float", "0.0"}, {"String", "\"\""}, {"Bool", "False"},
      {"Duration", "0s"}, {"Any", "None"},  {"List", "[]"},     {"Map", "[:]"}};
  for (const auto& [name, zero] : zeros)
    if (name == type.substr(0, type.find('['))) return std::string(zero);
  return type + "(..)";
}

// `parts` holds the replacement, followed by the captures. Advice has one short line, so it abbreviates long parts.
std::string fill_in(std::string_view form, const std::vector<std::string>& parts, bool abbreviates) {
  constexpr std::size_t quoted_bytes_max = 100;
  std::string made;
  for (std::size_t i = 0; i < form.size(); ++i) {
    if (form[i] != '$' && form[i] != '@') {
      made += form[i];
      continue;
    }
    const bool wants_zero = form[i++] == '@';
    const std::string& part = parts.at(static_cast<std::size_t>(form[i] - '0'));
    const bool is_long = part.contains('\n') || (form[i] != '0' && part.size() > quoted_bytes_max);
    made += wants_zero ? zero_value_of(part) : abbreviates && is_long ? ".." : part;
  }
  return made;
}

struct Recognised {
  Span whole;
  Diagnostic error;
};

Recognised describe_form(const ForeignForm& form, std::vector<std::string> parts, Span whole, const SourcePtr& source) {
  Recognised made{whole, {.source = source, .span = whole, .message = std::string(form.message)}};
  parts.insert(parts.begin(), "");
  if (form.has_edit) made.error.edits.push_back({whole, fill_in(form.replacement, parts, false)});
  parts[0] = fill_in(form.replacement, parts, true);
  made.error.advice = fill_in(form.advice.empty() ? "write `$0`" : form.advice, parts, true);
  return made;
}

// Tries each form at the tokens that precede the token `wrong` on its line and on the first line of the statement.
std::optional<Recognised> listed_form(const SourcePtr& source, const std::vector<Token>& tokens,
                                      std::uint32_t statement, std::uint32_t wrong) {
  constexpr std::uint32_t starts_max = 60;
  std::vector<std::uint32_t> starts;
  for (std::uint32_t at = wrong; wrong - at < starts_max; --at) {
    starts.push_back(at);
    if (at <= statement || tokens[at].line_first) break;
  }
  std::ranges::reverse(starts);
  const std::uint32_t line = starts.front();
  for (std::uint32_t at = statement; at < std::min(line, statement + starts_max); ++at) {
    if (at > statement && tokens[at].line_first) break;
    starts.push_back(at);
  }
  TokenPattern pattern(source->text(), tokens);
  for (const ForeignForm& form : foreign_forms)
    for (const std::uint32_t first : starts)
      if (pattern.match(form.pattern, first) && wrong <= pattern.reach)
        return describe_form(form, pattern.captures, {tokens[first].begin, tokens[pattern.end - 1].end}, source);
  return std::nullopt;
}

// "\(x:.2f)", where `wrong` is the colon.
std::optional<Recognised> format_in_interpolation(const SourcePtr& source, const std::vector<Token>& tokens,
                                                  std::uint32_t statement, std::uint32_t wrong) {
  if (tokens[wrong].kind != Tok::colon) return std::nullopt;
  for (std::uint32_t at = wrong; at-- > statement;) {
    const Token& opener = tokens[at];
    if ((!is_opener(opener.kind) && opener.kind != Tok::string_middle) || opener.match < wrong) continue;
    const Token& closer = tokens[opener.match];
    if ((opener.kind != Tok::string_open && opener.kind != Tok::string_middle) || closer.begin <= opener.end) break;
    const std::string ours = interpolation_for(source->text().substr(opener.end, closer.begin - opener.end));
    const ForeignForm form{"", "an interpolation cannot have a format specification", "$1", "", true};
    const auto end = static_cast<std::uint32_t>(std::min<std::size_t>(closer.begin + 1, source->text().size()));
    return describe_form(form, {ours}, {opener.end - 2, end}, source);
  }
  return std::nullopt;
}

}  // namespace

void recognise_foreign_form(Lexed& lexed, std::uint32_t statement, std::vector<Diagnostic>& errors) {
  // A text with this many errors is not a program that somebody is about to correct by hand.
  constexpr std::size_t errors_max = 100;
  if (errors.size() > errors_max) return;
  const std::vector<Token>& tokens = lexed.tokens;
  const SourcePtr source = errors.back().source;
  const Span at = errors.back().span;
  // An error at the end of a line has an empty span, and belongs to the token before it.
  const auto next =
      std::ranges::upper_bound(tokens, at.begin - (at.begin == at.end && at.begin > 0), {}, &Token::begin);
  if (next <= tokens.begin() + statement) return;
  const auto wrong = static_cast<std::uint32_t>(next - tokens.begin() - 1);
  std::optional<Recognised> found = format_in_interpolation(source, tokens, statement, wrong);
  if (!found) found = listed_form(source, tokens, statement, wrong);
  // After an unmatched bracket, the lexer's error is the only reliable one.
  if (!found || found->whole.end > lexed.trusted_end) return;
  const auto is_inside = [whole = found->whole](const Diagnostic& each) {
    return each.span.begin >= whole.begin && each.span.begin < whole.end;
  };
  errors.pop_back();
  std::erase_if(errors, is_inside);
  std::erase_if(lexed.diagnostics, is_inside);
  errors.push_back(std::move(found->error));
}

}  // namespace m31::syntax
