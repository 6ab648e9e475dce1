#include "kernel/data/json_schema.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/data/exchange.h"
#include "kernel/data/moment.h"

namespace m31::data {

std::string json_string(std::string_view text) {
  return to_json(types::basic(types::TypeKind::string), Datum::of_text(text)).value_or("\"\"");
}

std::string json_object(const JsonMembers& members) {
  std::string text;
  for (const auto& [name, value] : members)
    text += fmt::format("{}{}:{}", text.empty() ? "" : ",", json_string(name), value);
  return "{" + text + "}";
}

std::string JsonSchemas::of(const types::Type* type) {
  using enum types::TypeKind;
  const auto tuple_schema = [this](std::span<const types::Type* const> parts) {
    return fmt::format(R"({{"type":"array","prefixItems":{0},"minItems":{1},"maxItems":{1}}})", array_of(parts),
                       parts.size());
  };
  switch (type->kind) {
    case none:
      return R"({"type":"null"})";
    case boolean:
      return R"({"type":"boolean"})";
    case int_:
      return R"({"type":"integer","format":"int64"})";
    case float_:
      return R"({"type":"number"})";
    case duration:
      return R"({"type":"string","examples":["90s"]})";
    case string:
      return R"({"type":"string"})";
    case bytes:
      return R"({"type":"string","contentEncoding":"base64"})";
    case range:
      return tuple_schema(std::array{types::basic(int_), types::basic(int_)});
    case tuple:
      return tuple_schema(type->args);
    case list:
      return fmt::format(R"({{"type":"array","items":{}}})", of(type->args[0]));
    case map:
      return fmt::format(R"({{"type":"object","additionalProperties":{}}})", of(type->args[1]));
    case record:
      return of_fields({.fields = type->names, .types = type->args}, false);
    case union_:
      return fmt::format(R"({{"anyOf":{}}})", array_of(type->args));
    case named:
      if (is_moment(type))
        return fmt::format(R"({{"type":"string","format":"{}"}})", is_time(type) ? "date-time" : "date");
      return types::is_set(type) ? of(types::list_of(type->args[0])) : reference_to(type);
    default:
      return "{}";
  }
}

std::string JsonSchemas::array_of(std::span<const types::Type* const> all) {
  std::vector<std::string> schemas(all.size());
  std::ranges::transform(all, schemas.begin(), [this](const types::Type* each) { return of(each); });
  return fmt::format("[{}]", fmt::join(schemas, ","));
}

std::string JsonSchemas::of_fields(const types::Constructor& shape, bool is_of_sum) {
  JsonMembers properties;
  std::vector<std::string> required;
  if (is_of_sum) {
    properties.emplace_back("type", json_object({{"const", json_string(shape.name)}}));
    required.push_back(json_string("type"));
  }
  for (std::size_t i = 0; i < shape.fields.size(); ++i) {
    const types::Type* const type = shape.types[i];
    properties.emplace_back(shape.fields[i], of(type));
    if (type->kind != types::TypeKind::any && !types::is_subset(types::basic(types::TypeKind::none), type))
      required.push_back(json_string(shape.fields[i]));
  }
  return fmt::format(R"({{"type":"object","properties":{},"required":[{}],"additionalProperties":false}})",
                     json_object(properties), fmt::join(required, ","));
}

std::string JsonSchemas::reference_to(const types::Type* named) {
  const auto at = static_cast<std::size_t>(std::ranges::find(defined_, named) - defined_.begin());
  if (at == defined_.size()) {
    // OpenAPI allows only these characters in the name of a schema.
    std::string name = types::show(named);
    std::ranges::replace_if(
        name, [](unsigned char c) { return !std::isalnum(c) && c != '.'; }, '_');
    if (std::ranges::count(definitions_, name, &JsonMembers::value_type::first) > 0) name += fmt::format("-{}", at);
    defined_.push_back(named);
    definitions_.emplace_back(name, "");
    std::vector<std::string> forms;
    forms.reserve(named->constructors.size());
    for (const types::Constructor& constructor : named->constructors)
      forms.push_back(of_fields(constructor, named->decl->is_sum));
    definitions_[at].second = forms.size() == 1 ? forms[0] : fmt::format(R"({{"oneOf":[{}]}})", fmt::join(forms, ","));
  }
  return fmt::format(R"({{"$ref":"#/components/schemas/{}"}})", definitions_[at].first);
}

}  // namespace m31::data
