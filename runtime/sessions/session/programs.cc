#include "runtime/sessions/session/programs.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <ranges>
#include <set>

#include "runtime/drivers/environment_variables.h"

namespace m31::runtime {

namespace {

std::vector<std::string> program_folders() {
  const std::string path = environment_variable("PATH").value_or("");
  std::vector<std::string> folders;
  for (const auto folder : std::views::split(path, ':'))
    folders.push_back(folder.empty() ? "." : std::string(folder.begin(), folder.end()));
  return folders;
}

bool is_executable_file(const std::string& path) {
  std::error_code ignored;
  return ::access(path.c_str(), X_OK) == 0 && std::filesystem::is_regular_file(path, ignored);
}

}  // namespace

bool is_program(const std::string& name) {
  return std::ranges::any_of(program_folders(),
                             [&](const std::string& folder) { return is_executable_file(folder + "/" + name); });
}

std::vector<std::string> programs_starting_with(std::string_view prefix) {
  std::set<std::string> names;
  for (const std::string& folder : program_folders()) {
    std::error_code error;
    for (std::filesystem::directory_iterator each(folder, error), end; !error && each != end; each.increment(error))
      if (std::string name = each->path().filename();
          name.starts_with(prefix) && !name.contains('\n') && !names.contains(name) && is_executable_file(each->path()))
        names.insert(std::move(name));
  }
  return {names.begin(), names.end()};
}

}  // namespace m31::runtime
