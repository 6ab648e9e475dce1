#include "kernel/syntax/shell_lines.h"

#include <algorithm>
#include <cctype>
#include <string>

namespace m31::syntax {
namespace {

constexpr std::string_view common_programs =
    " apt awk bash cargo cat chmod chown cp curl df diff docker du gcc git grep gzip head hostname less ln ls make man "
    "mkdir mv npm pip ps pwd python python3 rm rmdir rsync scp sed ssh sudo tail tar tee touch tr uname wc wget which "
    "whoami xargs ";
// These are commands only if an option, a pipe or a redirection shows it. Otherwise M31 has a function for them.
constexpr std::string_view ambiguous_programs = " cut date echo find kill sort uniq unzip ";

bool is_command_letter(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; }

bool is_shell_command(std::string_view line, std::string_view program_text) {
  const std::size_t blank = line.find(' ');
  if (blank == line.npos || blank + 1 == line.size()) return false;
  const std::string word(line.substr(0, blank));
  const std::string_view rest = line.substr(blank + 1);
  const bool has_option =
      rest.size() > 1 && rest[0] == '-' && (rest[1] == '-' || std::isalpha(static_cast<unsigned char>(rest[1])));
  if (ambiguous_programs.contains(" " + word + " ")) {
    if (!has_option && !rest.starts_with(". ") && !(word == "echo" && (line.contains(" | ") || line.contains(" > "))))
      return false;
  } else if (!common_programs.contains(" " + word + " ")) {
    return false;
  }
  const bool is_variable = program_text.contains(word + " =") || program_text.contains(word + ":");
  return !is_variable &&
         (has_option || is_command_letter(rest[0]) || std::string_view("|./~*$\"'").contains(rest[0])) &&
         !rest.starts_with("* ") && !rest.starts_with("/ ") && !rest.substr(0, 2).ends_with('=');
}

std::string sh_call(std::string_view command) {
  std::string call = "sh(\"";
  for (const char c : command) call.append(c == '"' || c == '\\' ? "\\" : "") += c;
  return call + "\")";
}

}  // namespace

void report_shell_lines(const SourcePtr& source, std::vector<Diagnostic>& errors, bool has_parsed) {
  constexpr std::size_t errors_max = 200, line_bytes_max = 400;
  const std::string_view text = source->text();
  if (errors.size() > errors_max) return;
  for (std::size_t i = 0; i < errors.size(); ++i) {
    if (errors[i].source != source || errors[i].severity != Severity::error) continue;
    const std::size_t at = std::min<std::size_t>(errors[i].span.begin, text.size());
    const std::size_t begin = text.find_first_not_of(' ', at == 0 ? 0 : text.rfind('\n', at - 1) + 1);
    if (begin > at || (has_parsed && (begin != at || errors[i].unknown_name.empty()))) continue;
    const std::string_view line = text.substr(begin, text.find_first_of("\r\n", begin) - begin);
    if (line.size() > line_bytes_max || !is_shell_command(line, text)) continue;
    const Span span{static_cast<std::uint32_t>(begin), static_cast<std::uint32_t>(begin + line.size())};
    const std::string call = sh_call(line);
    errors[i] = {.source = source,
                 .span = span,
                 .message = "this line is a shell command, not M31 code",
                 .advice = "write `" + call + "`",
                 .edits = {{span, call}}};
    errors.erase(std::remove_if(errors.begin() + static_cast<std::ptrdiff_t>(i) + 1, errors.end(),
                                [&](const Diagnostic& each) {
                                  return each.source == source && each.span.begin >= span.begin &&
                                         each.span.begin <= span.end;
                                }),
                 errors.end());
  }
}

}  // namespace m31::syntax
