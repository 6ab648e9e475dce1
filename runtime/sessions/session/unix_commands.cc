#include "runtime/sessions/session/unix_commands.h"

#include <re2/re2.h>

#include <algorithm>

#include "kernel/base/utf8.h"
#include "kernel/data/datum.h"
#include "kernel/syntax/parser.h"
#include "runtime/sessions/session/programs.h"

namespace m31::runtime {
namespace {

constexpr auto nowhere = std::string_view::npos;

std::string escaped_for_literal(std::string_view text) {
  const std::string shown = data::show(types::basic(types::TypeKind::string), data::Datum::of_text(text));
  return shown.substr(1, shown.size() - 2);
}

// Returns the end of the hole that begins the text, or 0 if it is the shell's, as in `grep '\(a\)'`.
std::size_t hole_end(std::string_view text) {
  if (!text.starts_with("\\(")) return 0;
  for (std::size_t at = 2, depth = 1; at < text.size() && !text.substr(at).starts_with("\\)"); ++at) {
    if (text[at] == '(') ++depth;
    if (text[at] != ')' || --depth > 0) continue;
    const auto quoted = std::make_shared<const syntax::Source>("", '"' + std::string(text.substr(0, at + 1)) + '"');
    return syntax::parse(quoted).ok() ? at + 1 : 0;
  }
  return 0;
}

// Returns the position of the first `)` that the command has not opened, or its size.
std::size_t command_end(std::string_view command) {
  char quote = 0;
  for (std::size_t at = 0, depth = 0; at < command.size(); ++at) {
    const char c = command[at];
    if (const std::size_t hole = hole_end(command.substr(at)))
      at += hole - 1;
    else if (c == '\\' && quote != '\'')
      ++at;
    else if (quote != 0 || c == '"' || c == '\'')
      quote = quote == 0 ? c : quote == c ? '\0' : quote;
    else if (c == '(')
      ++depth;
    else if (c == ')' && depth-- == 0)
      return at;
  }
  return command.size();
}

// Those who write `!done` for `not done` get the checker's advice.
bool looks_like_command(std::string_view text, const IsOwnName& is_own) {
  static const RE2 first_word(R"(([\w./~$+=-]+)(?:[ )].*)?)");
  static const RE2 shell_word(R"(.*[/$=].*|cd|command|for|if|type|until|while)");
  static const RE2 with_argument(R"(\S+ +(?:--?\w|[\w"'./~$]).*)"),
      with_operator(R"(\S+ +(?:and|or|in|not|if|else)\b.*)");
  const re2::StringPiece piece(text.data(), text.size());
  const bool has_argument = RE2::FullMatch(piece, with_argument) && !RE2::FullMatch(piece, with_operator);
  std::string word;
  return RE2::FullMatch(piece, first_word, &word) && !word.starts_with('=') && !word.contains("==") && !is_own(word) &&
         (has_argument || RE2::FullMatch(word, shell_word) || is_program(word));
}

// Returns the position of the next `!` that begins a command in the middle of a line, outside of strings and comments.
std::size_t next_command(std::string_view line, const IsOwnName& is_own) {
  static const RE2 before_command(R"((?s)(?:.*[^=!<>|])?[=|] *|.*\( *| *\| *)");
  char quote = 0;
  for (std::size_t at = 0; at < line.size() && (quote != 0 || line[at] != '#'); ++at) {
    const char c = line[at];
    if (c == '\\')
      at += std::max<std::size_t>(hole_end(line.substr(at)), 2) - 1;
    else if (quote != 0 || c == '"' || c == '\'')
      quote = quote == 0 ? c : quote == c ? '\0' : quote;
    else if (c == '!' && RE2::FullMatch(std::string(line.substr(0, at)), before_command) &&
             looks_like_command(line.substr(at + 1), is_own))
      return at;
  }
  return nowhere;
}

}  // namespace

std::string command_literal(std::string_view command) {
  std::string literal = "\"";
  std::size_t copied = 0;
  for (std::size_t at = 0; (at = command.find('\\', at)) != nowhere;) {
    const std::size_t hole = hole_end(command.substr(at));
    if (hole > 0) literal.append(escaped_for_literal(command.substr(copied, at - copied))) += command.substr(at, hole);
    at += hole > 0 ? hole : 2;
    if (hole > 0) copied = at;
  }
  return literal + escaped_for_literal(command.substr(copied)) + '"';
}

std::optional<std::string> with_unix_commands(std::string_view line, bool has_terminal, const IsOwnName& is_own) {
  if (!line.contains('!')) return std::nullopt;
  if (const std::size_t first = line.find_first_not_of(" \t"); line[first] == '!')
    return std::string(line.substr(0, first)) + "shell.run(" + command_literal(words::trim(line.substr(first + 1))) +
           (has_terminal ? ")" : ", terminal: False)");
  std::string made;
  for (std::size_t at = 0; (at = next_command(line, is_own)) != nowhere;) {
    const std::string_view command = line.substr(at + 1, command_end(line.substr(at + 1)));
    made.append(line.substr(0, at)).append("shell.lines(").append(command_literal(words::trim(command))) += ')';
    line.remove_prefix(at + 1 + command.size());
  }
  return made.empty() ? std::nullopt : std::optional(made.append(line));
}

}  // namespace m31::runtime
