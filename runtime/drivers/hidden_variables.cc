#include "runtime/drivers/hidden_variables.h"

#include <unistd.h>

#include <mutex>
#include <set>

namespace m31::runtime {
namespace {

struct HiddenVariables {
  std::mutex mutex;
  std::set<std::string, std::less<>> names;
};

// It is never destroyed, because other threads may still use it while the process exits.
HiddenVariables& hidden_variables() {
  static auto* const hidden = new HiddenVariables;
  return *hidden;
}

}  // namespace

void hide_variable(std::string name) {
  const std::lock_guard lock(hidden_variables().mutex);
  hidden_variables().names.insert(std::move(name));
}

// Given "A=B", getenv would return the rest of a variable A whose value begins with "B=".
bool is_hidden_variable(std::string_view name) {
  const std::lock_guard lock(hidden_variables().mutex);
  return hidden_variables().names.contains(name.substr(0, name.find('=')));
}

std::vector<char*> visible_environment() {
  std::vector<char*> settings;
  for (char** each = environ; *each; ++each)
    if (!is_hidden_variable(*each)) settings.push_back(*each);
  settings.push_back(nullptr);
  return settings;
}

}  // namespace m31::runtime
