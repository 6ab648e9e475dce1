#include "shell/prompt/language.h"

#include <algorithm>
#include <ranges>

#include "kernel/assist/assist.h"
#include "kernel/assist/source_question.h"
#include "kernel/syntax/lexer.h"
#include "runtime/sessions/session/typed_lines.h"
#include "runtime/sessions/session/unix_commands.h"

namespace m31::shell {

namespace {

using syntax::Tok;

constexpr std::size_t highlighted_bytes_max = std::size_t{1} << 20;

// Its operands are paths: `cd ..` and `ls *` wait for no second line.
bool is_command(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  const bool has_command =
      !text.contains('\n') && runtime::with_unix_commands(text, true, [](std::string_view) { return false; });
  return text.starts_with('!') || has_command || runtime::changes_environment(text) ||
         ((text.starts_with("cd ") || text.starts_with("ls ")) && text.find_first_of("=([") == std::string_view::npos);
}

Style style_of(const syntax::Token& token, Tok before, Tok behind) {
  const Tok kind = token.kind;
  if ((kind >= Tok::int_number && kind <= Tok::duration) || kind == Tok::word_true_ || kind == Tok::word_false_ ||
      kind == Tok::word_none)
    return {Color::cyan};
  if (kind >= Tok::string && kind <= Tok::string_close) return {Color::yellow};
  if (syntax::is_word(kind) && before != Tok::dot) return {Color::magenta};
  if (kind == Tok::name && token.text[0] >= 'A' && token.text[0] <= 'Z') return {Color::green};
  if (kind == Tok::name && (before == Tok::bar || behind == Tok::open_paren))
    return {.color = Color::blue, .bold = true};
  return {};
}

// Only a string in three quotes goes over lines, so that a part of a cell can be lexed by itself.
Highlights highlight(std::string_view text, std::size_t first) {
  for (std::size_t open = text.find(R"(""")"); open < first;) {
    const std::size_t close = text.find(R"(""")", open + 3);
    if (close >= first)
      first = text.rfind('\n', open) + 1;
    else
      open = text.find(R"(""")", close + 3);
  }
  text.remove_prefix(first);
  Highlights made{first, std::vector<Style>(text.size())};
  if (is_command(text) || text.size() > highlighted_bytes_max) return made;
  const auto source = std::make_shared<const syntax::Source>("", std::string(text));
  Arena arena;
  const std::vector<syntax::Token> tokens = syntax::lex(source, arena).tokens;
  const auto paint = [&](std::size_t from, std::size_t to, Style style) {
    if (from < to && to <= text.size()) std::fill_n(&made.styles[from], to - from, style);
  };
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    const syntax::Token& token = tokens[i];
    if (const std::size_t gap = i > 0 ? tokens[i - 1].end : 0; gap < token.begin)
      paint(text.substr(0, token.begin).find('#', gap), token.begin, {.dim = true});
    if (i + 1 == tokens.size()) break;
    paint(token.begin, token.end, style_of(token, i > 0 ? tokens[i - 1].kind : Tok::newline, tokens[i + 1].kind));
    if (syntax::is_opener(token.kind) && token.kind != Tok::string_open && token.match > i &&
        tokens[token.match].end > tokens[token.match].begin)
      made.brackets.emplace_back(first + token.begin, first + tokens[token.match].begin);
  }
  return made;
}

// A word that goes on with a statement, and a closing bracket, stand below the line that began it.
std::optional<std::size_t> lesser_indent(std::string_view before) {
  const auto take_line = [&] {
    const std::size_t start = before.rfind('\n') + 1;
    const std::string_view line = before.substr(start);
    before = before.substr(0, start - (start > 0));
    const std::size_t indent = std::min(line.find_first_not_of(' '), line.size());
    return std::pair(indent, line.substr(indent));
  };
  auto [most, typed] = take_line();
  const bool is_else = typed == "else:" || typed == "elif ", is_catch = typed == "catch " || typed == "finally:";
  if (!is_else && !is_catch && typed != ")" && typed != "]" && typed != "}") return std::nullopt;
  while (!before.empty()) {
    const auto [indent, line] = take_line();
    if (line.empty() || indent > most) continue;
    if (is_else ? line.starts_with("if ") || line.contains("= if ") : is_catch ? line.contains("try:") : indent < most)
      return indent;
    most = indent - (indent > 0 && line.starts_with("else"));
  }
  return std::nullopt;
}

// Of a line that was copied with its prompt, the rest.
std::optional<std::string_view> behind_prompt(std::string_view line) {
  const std::size_t end = line.find('>'), dots = line.find_first_not_of(' ');
  const auto from = [&](std::size_t at) { return line.substr(std::min(at, line.size())); };
  if (line.starts_with("m31>") ||
      (line.starts_with("m31 ") && end < line.find_first_of("=(|") && line[end - 1] != ' ') ||
      from(dots).starts_with("...>"))
    return from(end + 2);
  return line == "..." || line.starts_with("... ") ? std::optional(from(4)) : std::nullopt;
}

// Of a transcript, what was typed.
std::string clean_paste(std::string_view pasted) {
  const std::string_view first = pasted.substr(std::min(pasted.find_first_not_of('\n'), pasted.size()));
  const bool is_transcript = behind_prompt(first.substr(0, first.find('\n'))).has_value();
  if (!is_transcript && !pasted.contains("\n...> ")) return std::string(pasted);
  std::string text;
  for (const auto each : std::views::split(pasted, '\n')) {
    const std::string_view line(each.begin(), each.end());
    if (const auto typed = behind_prompt(line); typed || !is_transcript) text.append(typed.value_or(line)) += '\n';
  }
  return text.substr(0, text.find_last_not_of('\n') + 1);
}

}  // namespace

bool is_whole_cell(std::string_view lines) {
  return is_command(lines) || !assist::source_asked_for(lines).empty() || !syntax::is_incomplete(lines);
}

std::string indented_with_spaces(const std::string& text) {
  if (!text.contains('\t') || is_command(text)) return text;
  Arena arena;
  const syntax::SourcePtr source = std::make_shared<const syntax::Source>("", text);
  std::vector<syntax::Token> firsts = syntax::lex(source, arena).tokens;
  std::erase_if(firsts, [](const syntax::Token& token) { return !token.line_first || token.column == 0; });
  const auto has_spaces = [&](const syntax::Token& token) {
    return std::string_view(text).substr(token.begin - token.column, token.column).contains(' ');
  };
  // An editor that mixes tabs with spaces writes a tab for each eight columns.
  const std::size_t tab_width = std::ranges::any_of(firsts, has_spaces) ? 8 : 2;
  std::string result;
  std::size_t copied = 0;
  for (const syntax::Token& token : firsts) {
    if (!token.tab_indent) continue;
    const std::size_t line = token.begin - token.column;
    std::size_t width = 0;
    for (std::size_t at = line; at < token.begin; ++at) width += text[at] == '\t' ? tab_width - width % tab_width : 1;
    result.append(text, copied, line - copied).append(width, ' ');
    copied = token.begin;
  }
  return result.append(text, copied);
}

Syntax m31_syntax() { return {highlight, is_whole_cell, assist::next_indent, lesser_indent, clean_paste}; }

}  // namespace m31::shell
