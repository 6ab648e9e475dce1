#include "runtime/drivers/environment_variables.h"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <set>

namespace m31::runtime {
namespace {

struct EnvironmentChanges {
  std::mutex mutex;
  ChangedVariables changed;
  std::set<std::string, std::less<>> hidden;
};

// It is never destroyed, because other threads may still use it while the process exits.
EnvironmentChanges& environment_changes() {
  static auto* const changes = new EnvironmentChanges;
  return *changes;
}

std::optional<std::string> stored_variable(const std::string& name) {
  const std::lock_guard lock(environment_changes().mutex);
  const ChangedVariables& changed = environment_changes().changed;
  if (const auto found = changed.find(name); found != changed.end()) return found->second;
  // Given "A=B", getenv would return the rest of a variable A whose value begins with "B=".
  const char* const value = name.contains('=') ? nullptr : std::getenv(name.c_str());
  return value ? std::optional<std::string>(value) : std::nullopt;
}

std::vector<std::string> environment_with(const ChangedVariables& changed) {
  std::vector<std::string> settings;
  for (char** each = environ; *each; ++each) {
    const std::string_view setting = *each, name = setting.substr(0, setting.find('='));
    if (!changed.contains(name) && !is_hidden_variable(name)) settings.emplace_back(setting);
  }
  for (const auto& [name, value] : changed)
    if (value && !is_hidden_variable(name)) settings.push_back(name + "=" + *value);
  return settings;
}

}  // namespace

void change_variable(std::string name, std::optional<std::string> value) {
  const std::lock_guard lock(environment_changes().mutex);
  environment_changes().changed[std::move(name)] = std::move(value);
}

ChangedVariables changed_variables() {
  const std::lock_guard lock(environment_changes().mutex);
  return environment_changes().changed;
}

std::optional<std::string> environment_variable(const std::string& name) {
  return name == "PWD" ? logical_folder() : stored_variable(name);
}

void hide_variable(std::string name) {
  const std::lock_guard lock(environment_changes().mutex);
  environment_changes().hidden.insert(std::move(name));
}

bool is_hidden_variable(std::string_view name) {
  const std::lock_guard lock(environment_changes().mutex);
  return environment_changes().hidden.contains(name);
}

std::vector<std::string> visible_environment() { return environment_with(changed_variables()); }
std::vector<std::string> inherited_environment() { return environment_with({}); }

std::string logical_folder() {
  std::error_code error;
  std::string named = stored_variable("PWD").value_or("");
  if (named.starts_with('/') && std::filesystem::equivalent(named, ".", error)) return named;
  const std::string real = std::filesystem::current_path(error);
  return error ? named : real;  // The folder has been removed.
}

int change_folder(const std::string& folder) {
  const std::filesystem::path given = std::filesystem::path(logical_folder()) / folder;
  std::string wanted = given.lexically_normal();
  if (wanted.size() > 1 && wanted.ends_with('/')) wanted.pop_back();
  if (::chdir(wanted.c_str()) != 0 && ::chdir(folder.c_str()) != 0) return errno;
  change_variable("PWD", wanted);
  change_variable("PWD", logical_folder());
  return 0;
}

}  // namespace m31::runtime
