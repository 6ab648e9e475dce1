#include "runtime/drivers/tasks/task_tools.h"

#include <algorithm>
#include <cctype>
#include <ranges>
#include <set>

#include "kernel/syntax/fingerprint.h"
#include "runtime/drivers/environment_variables.h"
#include "runtime/drivers/sh/checked_command.h"

namespace m31::runtime {
namespace {

namespace fs = std::filesystem;

// The shell has its own versions of these.
constexpr std::string_view shell_builtins[] = {"",     ":",      "[",   "cd",  "echo", "false",
                                               "kill", "printf", "pwd", "set", "test", "true"};
// These differ from shell to shell or are set for the task. The programs that PATH leads to are counted themselves.
constexpr std::string_view passing_variables[] = {"M31_CORES", "OLDPWD", "PATH", "PWD", "SHLVL", "TMPDIR", "_"};

bool is_usable_file(const fs::path& path, int access) {
  std::error_code missing;
  return path.is_absolute() && ::access(path.c_str(), access) == 0 && fs::is_regular_file(path, missing);
}

std::string find_program(const std::string& name, std::string_view search_path) {
  if (const char* const home = std::getenv("HOME"); home && name.starts_with("~/") && home[0] == '/')
    return find_program(home + name.substr(1), search_path);
  if (name.contains('/')) return is_usable_file(name, R_OK | X_OK) ? name : "";
  for (const auto folder : std::views::split(search_path, ':'))
    if (const fs::path path = fs::path(folder.begin(), folder.end()) / name; is_usable_file(path, R_OK | X_OK))
      return path;
  return "";
}

std::string_view variable_name_at(std::string_view text) {
  const auto end = std::ranges::find_if(text, [](unsigned char c) { return !std::isalnum(c) && c != '_'; });
  return text.empty() || std::isdigit(static_cast<unsigned char>(text[0])) ? "" : std::string_view(text.begin(), end);
}

// Returns the path in a word such as `/data/ref`, `--ref=/data/ref`, `~/ref` or `"$DATA/ref"`.
std::string path_in_word(std::string word) {
  std::erase_if(word, [](char c) { return c == '"' || c == '{' || c == '}'; });
  if (!word.starts_with('/')) word.erase(0, word.find('=') + 1);
  if (word.starts_with("~/")) word.replace(0, 1, "$HOME");
  if (!word.starts_with('$')) return word;
  const std::string name(variable_name_at(std::string_view(word).substr(1)));
  const auto value = std::ranges::count(passing_variables, name) > 0 ? std::nullopt : environment_variable(name);
  return value ? word.replace(0, name.size() + 1, *value) : "";
}

}  // namespace

std::map<std::string, std::string> variables_of(std::string_view command) {
  std::map<std::string, std::string> hashes;
  for (std::size_t at = 0; (at = command.find('$', at)) != command.npos;) {
    at = std::min(command.find_first_not_of("{#", at + 1), command.size());
    const std::string name(variable_name_at(command.substr(at)));
    if (name.empty() || std::ranges::count(passing_variables, name) > 0) continue;
    const auto value = environment_variable(name);
    hashes["$" + name] = value ? syntax::hash_bytes(*value).hex() : "unset";
  }
  return hashes;
}

std::vector<TaskInput> tools_of(std::string_view command, std::string_view search_path) {
  const std::string inherited = environment_variable("PATH").value_or("/usr/local/bin:/usr/bin:/bin");
  if (search_path.empty()) search_path = inherited;
  std::set<std::string> seen(std::begin(shell_builtins), std::end(shell_builtins));
  std::vector<TaskInput> tools;
  const auto add_those_of = [&](const ShellStage& stage) {
    for (const std::string& name : programs_of(stage))
      if (seen.insert(name).second) tools.push_back({name, find_program(name, search_path)});
    std::vector<std::string> words = stage.input_files;
    for (std::size_t i = 0; i < stage.words.size(); ++i) {
      const auto [begin, end] = stage.word_spans[i];
      words.emplace_back(stage.words[i].empty() ? command.substr(begin, end - begin)
                                                : std::string_view(stage.words[i]));
    }
    for (const std::string& word : words)
      if (const std::string path = path_in_word(word); is_usable_file(path, R_OK) && seen.insert(path).second)
        tools.push_back({path, path});
  };
  if (const auto pipelines = pipelines_in(command))
    for (const ShellPipeline& pipeline : *pipelines) std::ranges::for_each(pipeline.stages, add_those_of);
  std::erase_if(tools, [](const TaskInput& tool) {
    return tool.place.empty() || tool.place.starts_with("/dev/") || tool.place.starts_with("/proc/") ||
           tool.place.starts_with("/sys/");
  });
  return tools;
}

}  // namespace m31::runtime
