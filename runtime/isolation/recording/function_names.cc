#include "runtime/isolation/recording/function_names.h"

#include "kernel/checker/library.h"

namespace m31::runtime {

bool is_users(const core::FnInstance& function) {
  return function.source && types::Library::module_of(*function.source).empty();
}

bool is_internal(const core::FnInstance& function) {
  const std::string& name = function.name;
  if (name.ends_with("<closure>") || name.ends_with("<spawn>") || name.ends_with(" in an Any>")) return true;
  return !is_users(function) && (name.starts_with('_') || name.contains("._"));
}

std::string fibril_name_for(const core::FnInstance& function) {
  if (!is_internal(function)) return function.name;
  const bool wraps_public_function =
      function.name.ends_with(".<spawn>") && (is_users(function) || !function.name.starts_with('_'));
  return wraps_public_function ? function.name.substr(0, function.name.rfind('.')) : "<library>";
}

std::string work_name_for(const core::FnInstance& function) {
  std::string name = fibril_name_for(function);
  if (name != "<library>" || !function.source || is_users(function)) return name;
  const std::string_view module = types::Library::module_of(*function.source);
  return std::string(module.substr(0, module.find('_')));
}

}  // namespace m31::runtime
