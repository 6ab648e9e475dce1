// Describes in JSON Schema (2020-12) what to_json writes and json_tree_as reads. It is pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kernel/types/type.h"

namespace m31::data {

std::string json_string(std::string_view text);  // with its quotes
// Returns `{"a":1,"b":2}` for these names and texts of JSON.
using JsonMembers = std::vector<std::pair<std::string, std::string>>;
std::string json_object(const JsonMembers& members);

// Declared types may be recursive, so each is defined once and referred to below `#/components/schemas`.
class JsonSchemas {
 public:
  std::string of(const types::Type* type);
  const JsonMembers& definitions() const { return definitions_; }

 private:
  std::string reference_to(const types::Type* named);
  std::string of_fields(const types::Constructor& shape, bool is_of_sum);
  std::string array_of(std::span<const types::Type* const> all);

  std::vector<const types::Type*> defined_;  // in the order of definitions_
  JsonMembers definitions_;
};

}  // namespace m31::data
