#include "runtime/isolation/recording/function_names.h"

#include "kernel/checker/library.h"

namespace m31::runtime {
namespace {

// The source of a module of the library has a name such as "m31/sys.m31". Returns "" for any other source.
std::string_view library_module_of(const syntax::Source& source) {
  constexpr std::string_view folder = "m31/", ending = ".m31";
  std::string_view name = source.name();
  if (!name.starts_with(folder) || !name.ends_with(ending)) return {};
  name = name.substr(folder.size(), name.size() - folder.size() - ending.size());
  return types::Library::is_standard(name) ? name : std::string_view();
}

}  // namespace

bool is_users(const core::FnInstance& function) {
  return function.source && library_module_of(*function.source).empty();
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
  const std::string_view module = library_module_of(*function.source);
  return std::string(module.substr(0, module.find('_')));
}

}  // namespace m31::runtime
