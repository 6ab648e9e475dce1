#include "runtime/sessions/session/store_definitions.h"

#include <algorithm>

#include "runtime/drivers/store/fs.h"
#include "runtime/drivers/store/stored_driver.h"
#include "runtime/execution/node/node.h"

namespace m31::runtime {

std::expected<std::vector<types::SpaceShape>, std::string> shapes_of_spaces(Node& node) {
  const auto spaces = static_cast<FsDriver*>(node.driver("fs"))->spaces();
  if (!spaces) return std::unexpected(spaces.error().message);
  std::vector<types::SpaceShape> shapes;
  for (const store::Space& space : *spaces) {
    types::SpaceShape& shape = shapes.emplace_back();
    shape.name = space.name;
    shape.key = space.key.name;
    shape.key_type = space.key.type;
    for (const store::Attribute& attribute : space.attributes) {
      shape.attributes.push_back(attribute.name);
      shape.attribute_types.push_back(attribute.type);
      for (const std::string& former : attribute.former_names) shape.aliases.emplace_back(former, attribute.name);
    }
  }
  return shapes;
}

ModuleFiles::ReadStored stored_modules(Node& node, const SessionOptions& options) {
  if (std::ranges::find(options.capabilities, "fs") == options.capabilities.end()) return nullptr;
  return [&node](const std::string& path, std::size_t bytes_max) -> std::optional<std::string> {
    auto text = static_cast<StoredDriver*>(node.driver("stored"))->text_of(path, bytes_max);
    return text ? std::move(*text) : std::nullopt;
  };
}

}  // namespace m31::runtime
