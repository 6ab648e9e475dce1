#include "runtime/drivers/sh/nested_script.h"

#include <fcntl.h>

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <ranges>
#include <sstream>

#include "runtime/drivers/host_files.h"
#include "runtime/drivers/sh/checked_command.h"
#include "runtime/isolation/sandbox/file_guard.h"

namespace m31::runtime {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t read_script_bytes_max = std::size_t{128} << 10;

bool mentions_any(std::string_view text, std::initializer_list<std::string_view> signs) {
  return std::ranges::any_of(signs, [&](std::string_view sign) { return text.contains(sign); });
}

std::string without_comment_lines(const std::string& text) {
  std::string code;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines >> std::ws, line);)
    if (!line.starts_with('#')) code += line + '\n';
  return code;
}

// Returns the letters of the options in a line such as "bash -eu".
std::string option_letters_in(std::string_view line) {
  std::string letters;
  for (const auto part : std::views::split(line, ' '))
    if (const std::string_view word(part.begin(), part.end()); word.starts_with('-')) letters += word.substr(1);
  return letters;
}

std::string options_set_by(std::string_view code) {
  std::string letters;
  for (std::size_t at = 0; (at = code.find("set -", at)) != code.npos; ++at)
    letters += option_letters_in(code.substr(at, code.find_first_of(";&\n", at) - at));
  return letters;
}

std::string code_of(const NestedScript& script) {
  return script.shell + '\n' + without_comment_lines(script.text.value_or(""));
}

// With `pipefail` alone, a script continues after a pipe has failed, unless that is its only step.
bool checks_own_pipes(const NestedScript& script) {
  const std::string code = code_of(script);
  if (code.contains("PIPESTATUS")) return true;
  if (!code.contains("pipefail") || code.contains("+o pipefail")) return false;
  const auto steps = pipelines_in(script.text.value_or(""));
  return code.contains("errexit") || (option_letters_in(script.shell) + options_set_by(code)).contains('e') ||
         (script.text && steps && steps->size() <= (script.shell.contains("pipefail") ? 1U : 2U));
}

bool may_handle_failed_pipes(const NestedScript& script) {
  const std::string code = code_of(script);
  return checks_own_pipes(script) || (code.contains("pipefail") && mentions_any(code, {"$?", "||", "if "}));
}

fs::path find_script(const std::string& name, const ScriptSearch& search, bool uses_path) {
  std::error_code missing;
  const auto file_in = [&](auto&& folders) {
    for (const auto& folder : folders)
      if (fs::path path = fs::path(folder.begin(), folder.end()) / with_home(name); fs::is_regular_file(path, missing))
        return path;
    return fs::path();
  };
  const std::string path_folders = search.variable("PATH").value_or("");
  return uses_path ? file_in(std::views::split(path_folders, ':')) : file_in(search.folders);
}

bool is_installed_program(const fs::path& path) {
  std::error_code missing;
  return path.native().starts_with("/usr/bin/") || path.native().starts_with("/bin/") ||
         fs::exists(path.parent_path().parent_path() / "conda-meta", missing);
}

// The text goes into the jail, so it must not be that of a file which is hidden there.
std::optional<std::string> text_of_script(const fs::path& path) {
  const Fd found(::open(path.c_str(), O_PATH | O_CLOEXEC));
  if (!found.is_open() || is_private_path(path_of_open(found.get()))) return std::nullopt;
  std::ifstream file("/proc/self/fd/" + std::to_string(found.get()));
  if (!file) return std::nullopt;
  std::string text;
  for (char c = 0; text.size() < read_script_bytes_max && file.get(c) && c != '\0';) text += c;
  return file.eof() ? std::optional(text) : std::nullopt;
}

// `first` is the index of the shell among the words.
std::optional<NestedScript> script_of_shell(const ShellStage& stage, std::size_t first, std::string_view command,
                                            const ScriptSearch& search) {
  NestedScript script{.word = quoting::operand_of_shell(stage, first), .shell = stage.words[first]};
  for (std::size_t i = first + 1; i < script.word; ++i) script.shell += " " + stage.words[i];
  // Without an operand it reads standard input, unless the step is one such as `command -v sh` or `bash --version`.
  if (script.word == stage.words.size())
    return first > 0 || script.shell.contains("--") ? std::nullopt : std::optional(script);
  const std::string& operand = stage.words[script.word];
  if (option_letters_in(script.shell).contains('c')) {
    const auto [begin, end] = stage.word_spans[script.word];
    const std::string_view written = command.substr(begin, end - begin);
    const bool is_quoted = written.find_first_of("'\"") == 0 && written.ends_with(written[0]);
    script.can_be_rewritten = is_quoted && !operand.empty();
    if (!operand.empty())
      script.text = operand;
    else if (is_quoted && written.contains(' '))
      script.text = written.substr(1, written.size() - 2);
    return script;
  }
  script.form = NestedScript::Form::file;
  std::error_code missing;
  const fs::path path = fs::canonical(find_script(operand, search, false), missing);
  script.text = text_of_script(path);
  // The jail hides some files, so only what is clearly a script is copied into it.
  script.can_be_rewritten = script.text && (script.text->starts_with("#!") || path.extension() == ".sh");
  return script;
}

std::optional<NestedScript> script_of_program(const std::string& name, const ScriptSearch& search) {
  const fs::path path = find_script(name, search, !name.contains('/'));
  if (path.empty() && name.ends_with(".sh")) return NestedScript();
  if (path.empty() || is_installed_program(path) || ::access(path.c_str(), X_OK) != 0) return std::nullopt;
  const auto text = text_of_script(path);
  if (!text) return std::nullopt;
  NestedScript script{.form = NestedScript::Form::program, .text = text};
  if (!text->starts_with("#!")) return script;
  script.shell = text->substr(2, text->find('\n') - 2);
  std::istringstream words(script.shell);
  std::string interpreter;
  while (words >> interpreter && (interpreter.ends_with("/env") || interpreter == "-S")) {
  }
  // A wrapper on the PATH ends with the status of the tool that it starts.
  const bool is_wrapper = !name.contains('/') && mentions_any(*text, {"\nexec ", " exec "});
  if (!quoting::is_shell_name(interpreter) || is_wrapper) return std::nullopt;
  script.can_be_rewritten = name.contains('/');
  return script;
}

// Expands a word such as "$TOOLS/bwa", whose variable is from the environment or is assigned once. It returns an empty
// string for any other word.
std::string expansion_of(std::string word, std::string_view command, const ScriptSearch& search) {
  std::erase_if(word, [](char c) { return c == '"' || c == '{' || c == '}'; });
  if (!word.starts_with('$')) return "";
  const std::string name = word.substr(1, word.find('/') - 1);
  auto value = name == "PWD" ? "." : search.variable(name);
  if (const std::size_t at = command.find(name + "="); at != command.npos) {
    const std::string_view rest = command.substr(at + name.size() + 1);
    if (rest.contains(name + "=") || (at > 0 && !std::string_view(" \t\n;(").contains(command[at - 1]))) return "";
    value = rest.substr(0, rest.find_first_of(";\n"));
    std::erase(*value, '"');
  }
  if (!value || mentions_any(command, {"for " + name + " ", "read "})) return "";
  word.replace(0, name.size() + 1, *value);
  return word.find_first_of("$`'*? ") == word.npos ? word : "";
}

std::optional<NestedScript> script_at_word(const ShellStage& stage, std::size_t index, std::string_view command,
                                           const ScriptSearch& search) {
  const std::string& name = stage.words[index];
  if (quoting::is_shell_name(name)) return script_of_shell(stage, index, command, search);
  if (name.empty()) {
    const auto [begin, end] = stage.word_spans[index];
    const std::string written(command.substr(begin, end - begin)), program = expansion_of(written, command, search);
    // After a program such as `timeout`, most unknown words are arguments.
    if (program.empty() ? index == 0 || written.ends_with(".sh") || written.ends_with(".sh\"")
                        : quoting::is_shell_name(program))
      return NestedScript();
    auto script = script_of_program(program, search);
    if (script) script->can_be_rewritten = false;
    return script;
  }
  if (index > 0 || stage.words.size() == 1 || (name != "." && name != "source" && name != "eval"))
    return script_of_program(name, search);
  // These only set up an environment.
  if (mentions_any(command.substr(stage.begin, stage.end - stage.begin),
                   {"activate", "conda", "mamba", "/etc/", "profile", "bashrc"}))
    return std::nullopt;
  const std::string& operand = stage.words[1];
  if (operand.empty()) return NestedScript();
  return NestedScript{.text = name == "eval" ? operand : text_of_script(find_script(operand, search, false))};
}

bool is_plain_shell(std::string_view shell) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) || std::string_view(" /._-").contains(c); };
  return std::ranges::all_of(shell, is_plain) && !shell.ends_with('-') &&
         !mentions_any(shell, {"ksh", "zsh", "xtrace", "verbose"}) &&
         option_letters_in(shell).find_first_not_of("ceou") == std::string::npos;
}

}  // namespace

bool NestedScript::may_hide_failure() const {
  if (checks_own_pipes(*this)) return false;
  if (!text) return true;
  if (const auto pipelines = pipelines_in(*text))
    return std::ranges::any_of(*pipelines, [](const ShellPipeline& each) { return each.stages.size() > 1; });
  const std::string code = without_comment_lines(*text);
  for (std::size_t at = 0; (at = code.find('|', at)) != code.npos; at += 2)
    if (code[at + 1] != '|') return true;
  return mentions_any(code, {"<(", ".sh"});
}

bool observes_itself(std::string_view command) {
  const std::string code = without_comment_lines(std::string(command));
  return options_set_by(code).find_first_of("avx") != std::string::npos ||
         mentions_any(code, {"BASH", "FUNCNAME", "$_", "${_}", "$-", "lastpipe", "alias ", "export -f", "declare -f",
                             "typeset ", "coproc ", "xtrace", "time "}) ||
         (code.contains("trap ") && mentions_any(code, {" ERR", " DEBUG", " RETURN"}));
}

std::optional<NestedScript> script_run_by(const ShellStage& stage, std::string_view command,
                                          const ScriptSearch& search) {
  for (std::size_t i = 0, count = programs_of(stage).size(); i < count; ++i) {
    auto script = script_at_word(stage, i, command, search);
    if (!script) continue;
    // A program such as xargs may alter the words that it passes on.
    script->can_be_rewritten = script->can_be_rewritten && i == 0 && is_plain_shell(script->shell) &&
                               !observes_itself(script->text.value_or(""));
    if (may_handle_failed_pipes(*script)) script->can_be_rewritten = false;
    return script;
  }
  return std::nullopt;
}

}  // namespace m31::runtime
