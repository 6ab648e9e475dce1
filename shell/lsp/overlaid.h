// Overlaid: loads modules as they would be with other texts in the place of some files, and remembers what it has
// found.
#pragma once

#include <algorithm>
#include <filesystem>
#include <map>
#include <vector>

#include "kernel/checker/module_loader.h"
#include "kernel/checker/program.h"

namespace m31::shell {

inline std::string normal(const std::string& path) { return std::filesystem::path(path).lexically_normal().string(); }

class Overlaid final : public types::ModuleLoader {
 public:
  struct Import {
    std::string name, from;
    std::optional<std::string> text;
  };

  Overlaid(types::ModuleLoader* files, std::map<std::string, std::string> texts)
      : files_(files), texts_(std::move(texts)) {}

  std::optional<types::ModuleText> load(std::string_view name, std::string_view from) override {
    std::optional<types::ModuleText> found = files_ ? files_->load(name, from) : std::nullopt;
    imports_.push_back({std::string(name), std::string(from)});
    if (!found) return found;
    std::error_code ignored;
    for (const std::string& path : {found->path, std::filesystem::absolute(found->path, ignored).string()})
      if (const auto other = texts_.find(normal(path)); other != texts_.end()) found->text = other->second;
    imports_.back().text = found->text;
    return found;
  }

  types::Environment within(types::Environment environment) {
    environment.modules = this;
    return environment;
  }
  const std::vector<Import>& imports() const { return imports_; }
  bool finds_the_same(const std::vector<Import>& earlier) {
    return std::ranges::all_of(earlier, [this](const Import& import) {
      load(import.name, import.from);
      return imports_.back().text == import.text;
    });
  }

 private:
  types::ModuleLoader* files_;
  const std::map<std::string, std::string> texts_;
  std::vector<Import> imports_;
};

}  // namespace m31::shell
