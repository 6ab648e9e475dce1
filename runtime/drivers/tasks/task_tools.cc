#include "runtime/drivers/tasks/task_tools.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "runtime/drivers/sh/checked_command.h"

namespace m31::runtime {
namespace {

namespace fs = std::filesystem;

// The shell has its own versions of these.
constexpr std::string_view shell_builtins[] = {"",     ":",      "[",   "cd",  "echo", "false",
                                               "kill", "printf", "pwd", "set", "test", "true"};
constexpr std::string_view script_interpreters[] = {".",    "Rscript", "awk",    "bash", "java", "julia",
                                                    "node", "perl",    "python", "ruby", "sh"};

// Returns the script in a command such as `python3.11 -u /opt/tool.py` or `. /opt/settings`.
std::string script_of(const ShellStage& stage) {
  if (stage.words.empty() || stage.words[0].empty()) return "";
  std::string name = fs::path(stage.words[0]).filename();
  if (name != ".") name.erase(name.find_last_not_of("0123456789.") + 1);
  const auto script = std::find_if(stage.words.begin() + 1, stage.words.end(),
                                   [](const std::string& word) { return !word.starts_with('-'); });
  return std::ranges::count(script_interpreters, name) && script != stage.words.end() && script->starts_with('/')
             ? *script
             : "";
}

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

}  // namespace

std::vector<TaskInput> tools_of(std::string_view command, std::string_view search_path) {
  if (const char* const inherited = std::getenv("PATH"); search_path.empty())
    search_path = inherited ? inherited : "/usr/local/bin:/usr/bin:/bin";
  std::set<std::string> seen(std::begin(shell_builtins), std::end(shell_builtins));
  std::vector<TaskInput> tools;
  const auto add_those_of = [&](const ShellStage& stage) {
    for (const std::string& name : programs_of(stage))
      if (seen.insert(name).second) tools.push_back({name, find_program(name, search_path)});
    if (const std::string script = script_of(stage); is_usable_file(script, R_OK) && seen.insert(script).second)
      tools.push_back({script, script});
  };
  if (const auto pipelines = pipelines_in(command))
    for (const ShellPipeline& pipeline : *pipelines) std::ranges::for_each(pipeline.stages, add_those_of);
  std::erase_if(tools, [](const TaskInput& tool) {
    return tool.place.empty() || tool.place.starts_with("/dev/") || tool.place.starts_with("/proc/");
  });
  return tools;
}

}  // namespace m31::runtime
