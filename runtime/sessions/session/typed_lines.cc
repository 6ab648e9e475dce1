#include "runtime/sessions/session/typed_lines.h"

#include <re2/re2.h>

#include <algorithm>
#include <ranges>

#include "kernel/assist/bindings.h"
#include "kernel/assist/source_question.h"
#include "kernel/base/utf8.h"
#include "kernel/checker/numbered_results.h"
#include "kernel/syntax/parser.h"
#include "runtime/sessions/session/programs.h"
#include "runtime/sessions/session/unix_commands.h"

namespace m31::runtime {

namespace {

// Returns the text from its first character that is neither a space nor in a comment.
std::string_view from_first_code(std::string_view text) {
  for (;;) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
    if (!text.starts_with('#')) return text;
    text.remove_prefix(std::min(text.find('\n'), text.size()));
  }
}

const syntax::Node* first_enter_command(const syntax::Node& root) {
  for (std::vector waiting{&root}; !waiting.empty();) {
    const syntax::Node* const node = waiting.back();
    if (node->is(syntax::Kind::command) && node->text == "enter") return node;
    waiting.pop_back();
    waiting.insert(waiting.end(), node->kids.rbegin(), node->kids.rend());
  }
  return nullptr;
}

struct Habit {
  const char *pattern, *message, *instead;
};
constexpr Habit habits[] = {
    {R"((?:import|from) (?:pandas|numpy|csv|statistics)\b.*|(?:library|require)\(\w+\))",
     "tables and statistics are built in and need no import", "help"},
    {R"((?:import|from) matplotlib\b.*)", "plotting is built in and needs no import", "help(plot)"},
    {R"((?:import|from) math\b.*)", "the math functions are built in and need no import", "help(numbers)"},
    {R"(import os|(?:const \w+ = )?require\(.fs.\);?)",
     "file operations are in the module `host`, which needs no import", "help(host)"},
    {R"((\w+) *(?:=|<-) *(?:pd\.read_csv|read[._]csv)\(([^,]+)\))", "CSV files are read with `files` and `csv`",
     R"(\1 = files(\2) | csv | list)"},
    {R"((?:pd\.read_csv|read[._]csv)\(([^,]+)\))", "CSV files are read with `files` and `csv`", R"(files(\1) | csv)"},
    {R"(open\(([^,]+)\)\.read\(\))", "files are read with `host.read`", R"(host.read(\1))"},
    {R"((?:type|class|typeof)\((.+)\)|typeof (.+))", "the type of an expression is shown by the command `:type`",
     R"(:type \1\2)"},
    {R"((?:dir|ls|globals|locals|vars|objects|varinfo|whos?)\(\)|%?(?:whos|who_ls)|%who|:(?:whos?|vars))",
     "your variables, functions and types are listed by the command `:names`", ":names"},
    {"who", "your own names are listed by the command `:names`, and the program `who` needs a leading `!`", ":names"},
    {R"((?:Out|_oh)\[(\d+)\])", "an earlier result is written as `_` and the number of its cell", R"(_\1)"},
    {"Out|_oh", "earlier results are listed by the command `:results`", ":results"},
    {"%edit|%ed", "there are no `%` magics; at the prompt, `:edit` opens the previous cell in an editor", ":edit"},
    {R"(getwd\(\)|os\.getcwd\(\))", "the working directory is shown by the command `pwd`", "pwd"},
    {R"((\d+):(\d+))", "a range is written with `..` or `..=`, not with `:`", R"(\1..=\2)"},
    {R"(echo ([\w ,.!]+))", "there is no `echo` command; use `print` to write a line", R"(print("\1"))"},
    {R"(echo \$(\w+))", "environment variables are not expanded here; read them with `host.env`", R"(host.env("\1"))"},
    {R"(%time(?:it)? (.+))", "there are no `%` magics; use `:bench` to time an expression", R"(:bench \1)"},
};

std::string literal(std::string_view text) {
  return data::show(types::basic(types::TypeKind::string), data::Datum::of_text(text));
}

// The checker knows the type of a result whose value was too large to keep, or whose cell failed.
void explain_lost_result(Event& event) {
  std::string name;
  if (event.diagnostics.empty() ||
      !RE2::FullMatch(event.diagnostics[0].message, R"(ValueError: (_[1-9]\d*) is read before it has a value)", &name))
    return;
  syntax::Diagnostic& place = event.diagnostics[0];
  place.message = "ValueError: the result `" + name + "` was not kept, or its cell did not finish";
  place.advice = types::result_advice;
  event.text =
      syntax::render(place, {}) + event.text.substr(std::min(event.text.find("\n  in "), event.text.size() - 1) + 1);
}

// A cell that parses has none, whatever its strings contain.
std::string with_commands_in_lines(const std::string& text, bool has_terminal, const IsOwnName& is_own) {
  if (!text.contains('!') || syntax::parse(std::make_shared<const syntax::Source>("", text)).ok()) return text;
  std::string cell;
  bool is_in_string = false;
  for (const auto each : std::views::split(text, '\n')) {
    const std::string line(each.begin(), each.end());
    const bool is_code = !is_in_string && !words::trim(line).starts_with("!=");
    cell.append(is_code ? with_unix_commands(line, has_terminal, is_own).value_or(line) : line) += '\n';
    for (std::size_t at = 0; (at = line.find(R"(""")", at)) != line.npos; at += 3) is_in_string = !is_in_string;
  }
  cell.pop_back();
  return cell;
}

// Several plain words are no expression, as in `help sliding window`.
bool is_topic(const std::string& text) {
  return text.contains(' ') &&
         std::ranges::all_of(text, [](char c) { return c == ' ' || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z'); });
}

}  // namespace

std::string unquoted(std::string_view word) {
  if (word.size() > 1 && (word[0] == '"' || word[0] == '\'') && word.back() == word[0])
    return std::string(word.substr(1, word.size() - 2));
  std::string plain;
  for (std::size_t i = 0; i < word.size(); ++i) plain += word[i += word[i] == '\\' && i + 1 < word.size()];
  return plain;
}

bool is_command(std::string_view cell, std::string_view command) {
  cell = from_first_code(cell);
  return cell.starts_with(command) && from_first_code(cell.substr(command.size())).empty();
}

std::optional<syntax::Diagnostic> refusal_of_code_after_enter(const syntax::SourcePtr& cell) {
  if (!cell->text().contains("enter")) return std::nullopt;
  const syntax::Parsed parsed = syntax::parse(cell);
  const syntax::Node* const enter = parsed.ok() ? first_enter_command(*parsed.tree->root) : nullptr;
  if (!enter || from_first_code(cell->text().substr(enter->span.end)).empty()) return std::nullopt;
  syntax::Diagnostic refusal;
  refusal.source = cell;
  refusal.span = enter->span;
  refusal.message = "`:enter` must be the last statement in its cell, because the rest would run outside the sandbox";
  refusal.advice = "move the code after it to the next cell";
  return refusal;
}

bool changes_environment(std::string_view line) {
  static const RE2 command(
      R"((?:(?:export|unset) +[\w-]|(?:source|eval|\.) +[\w~.$/"'\\]|cd +(?:~\w|(?:[^=:,(].*)?(?:[$*?`]|\\\())).*)");
  static const RE2 definition(R"(export +(?:fn|function|const|default|type|class|let)\b.*)");
  const re2::StringPiece piece(line.data(), line.size());
  return RE2::FullMatch(piece, command) && !RE2::FullMatch(piece, definition);
}

std::string expand_line(Session& session, const std::string& text, bool has_terminal) {
  const std::string line(words::trim(text)), word = line.substr(0, line.find_first_of(" ("));
  const std::string rest(words::trim(std::string_view(line).substr(word.size())));
  const auto is_own = [&](std::string_view name) { return std::ranges::contains(session.names(), name); };
  if (line.contains('\n')) return with_commands_in_lines(text, has_terminal, is_own);
  if (auto cell = with_unix_commands(line, has_terminal, is_own)) return std::move(*cell);
  if (const std::string name(assist::source_asked_for(line)); !name.empty())
    return (std::ranges::count(assist::keywords(), name) ? ":help " : ":source ") + name;
  if (line.starts_with('?')) return ":help " + line.substr(1);
  if (line == ":page") return ":page _";
  if (line == ":tables") return "shell.tables()";
  if (word == ":tables") return "shell.tables(" + rest + ")";
  const bool has_operands = rest.find_first_of("=:,(") != 0;
  std::string cell;
  if (line == "exit" || line == "exit()") cell = ":exit";
  if (line == "quit" || line == "quit()" || line == "q()" || line == ".exit") cell = ":quit";
  if (line == "pwd") cell = R"(host.env("PWD"))";
  if (line == "fg") cell = "shell.fg()";
  if (has_terminal && (line == "clear" || line == "history")) cell = ":" + line;
  if (word == "ls" && has_operands) cell = with_unix_commands("!" + line, has_terminal, is_own).value_or(text);
  if (word == "cd" && has_operands) cell = "shell.cd(" + (rest.empty() ? "" : literal(unquoted(rest))) + ")";
  if (changes_environment(line)) cell = "shell.eval(" + command_literal(line) + ")";
  if ((word == "help" || word == "man") && has_operands && !rest.empty())
    cell = ":help " + (is_topic(rest) ? literal(rest) : rest);
  return cell.empty() || is_own(word) ? text : cell;
}

void advise_on_habit(Event& event) {
  if (event.kind == Event::Kind::error) return explain_lost_result(event);
  if (event.kind != Event::Kind::diagnostics || event.ok || event.diagnostics.empty() || !event.diagnostics[0].source)
    return;
  const syntax::SourcePtr source = event.diagnostics[0].source;
  const std::string line(words::trim(source->text()));
  if (line.contains('\n')) return;
  const auto advise = [&](const std::string& message, const std::string& instead) {
    const syntax::Span all{0, static_cast<std::uint32_t>(source->text().find(line) + line.size())};
    event.diagnostics = {{syntax::Severity::error, source, all, message, "write `" + instead + "`", {{all, instead}}}};
  };
  for (const auto& [pattern, message, instead] : habits)
    if (std::string made; RE2::Extract(line, RE2(std::string("^(?:") + pattern + ")$"), instead, &made))
      return advise(message, made);
  std::string word;
  if (RE2::FullMatch(line, RE2(R"(([a-z][\w-]+)(?: +(?:--?)?[\w.~"'][^()]*| +/\w.*)?)"), &word) && word != "print" &&
      word != "test" && !std::ranges::count(assist::keywords(), word) &&
      (line != word || event.diagnostics[0].edits.empty()) && is_program(word))
    advise("`" + word + "` is an external program, so it needs a leading `!`", "!" + line);
}

std::string corrected_cell(const std::vector<syntax::Diagnostic>& diagnostics, std::string_view name) {
  std::vector<syntax::Edit> edits;
  for (const syntax::Diagnostic& each : diagnostics) {
    if (!each.source || each.source->name() != name || (each.edits.empty() && each.severity == syntax::Severity::error))
      return {};
    edits.insert(edits.end(), each.edits.begin(), each.edits.end());
  }
  if (edits.empty()) return {};
  std::ranges::stable_sort(edits, {}, [](const syntax::Edit& edit) { return edit.span.begin; });
  const std::string_view text = diagnostics[0].source->text();
  std::string made;
  std::size_t at = 0;
  for (const auto& [span, with] : edits) {
    if (span.begin < at || span.end > text.size()) continue;
    made.append(text.substr(at, span.begin - at)) += with;
    at = span.end;
  }
  return std::string(words::trim(made.append(text.substr(at))));
}

}  // namespace m31::runtime
