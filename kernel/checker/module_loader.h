// ModuleLoader: where the texts of modules come from. The kernel has no files: who owns them (a session) hands one in with the
// Environment; the checker asks it whenever an `import` is checked, so that a changed file is seen.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace m31::types {

struct ModuleText {
  std::string path;                        // shown in messages
  std::string text;
  bool is_too_large = false;               // Then the text is empty.
};

class ModuleLoader {
 public:
  // The module `name` as the text that is called `from` ("dir/script.m31", "-c", ..) would import it. Nothing when there is none.
  // Dots in the name separate folders. With `file_prefix` before the name, the store is not searched.
  static constexpr std::string_view file_prefix = "./";
  virtual std::optional<ModuleText> load(std::string_view name, std::string_view from) = 0;

 protected:
  ~ModuleLoader() = default;
};

// What a loader has answered to one `import`.
struct FoundModule {
  std::string name, from;
  ModuleText module;
  auto fields() { return std::tie(name, from, module.path, module.text, module.is_too_large); }
};
// Returns the modules that a cell imports, directly or not, so that it can be checked where their files are not.
std::vector<FoundModule> modules_reached(ModuleText cell, ModuleLoader& loader);

}  // namespace m31::types
