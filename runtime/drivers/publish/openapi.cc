#include "runtime/drivers/publish/openapi.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/data/exchange.h"
#include "kernel/data/json_schema.h"
#include "kernel/data/query_text.h"
#include "kernel/data/typed_json.h"

namespace m31::runtime::publish {
namespace {

using data::json_object;
using data::json_string;
using data::JsonMembers;
using JsonItems = std::vector<std::string>;

std::string json_array(const JsonItems& items) { return fmt::format("[{}]", fmt::join(items, ",")); }

std::string content_of(const std::string& media_type, const std::string& schema) {
  return json_object({{media_type, json_object({{"schema", schema}})}});
}

std::string text_parameter(std::string_view name, std::string_view place, std::string_view description) {
  return json_object({{"name", json_string(name)},
                      {"in", json_string(place)},
                      {"required", place == "path" ? "true" : "false"},
                      {"description", json_string(description)},
                      {"schema", R"({"type":"string"})"}});
}

JsonItems row_query_parameters() {
  return {text_parameter("fmt", "query", "It is json, csv, ndjson, m31 or html."),
          text_parameter("limit", "query",
                         "This is the most rows that are returned: 1,000 by default, and at most 100,000."),
          text_parameter("after", "query", "The rows after this key are returned. The Link header has the next page."),
          text_parameter("since", "query", "Only rows from this day or time on are returned."),
          text_parameter("until", "query", "Only rows up to and including this day or time are returned.")};
}

class OpenApiWriter {
 public:
  void add(const Route& route) {
    const std::string path = "/" + data::percent_encoded(route.name);
    switch (route.kind) {
      case Route::Kind::value:
        return add_get(path, route.doc,
                       route.type->kind == types::TypeKind::list ? row_query_parameters() : JsonItems(),
                       content_of("application/json", schemas_.of(route.type)));
      case Route::Kind::events:
        return add_get(path, route.doc, {}, content_of("text/event-stream", schemas_.of(route.type)));
      case Route::Kind::messages:
        paths_.emplace_back(path, json_object({{"post", operation(route.doc, body_of(schemas_.of(route.type)), "")}}));
        return;
      case Route::Kind::function:
      case Route::Kind::stream:
        return add_function(path, route);
      case Route::Kind::store: {
        add_rows("/fs/{space}", "space", "Returns the records of a space. Each attribute can be a condition.");
        const JsonItems key{text_parameter("space", "path", "This is the name of the space."),
                            text_parameter("key", "path", "This is the key of the record.")};
        return add_get("/fs/{space}/{key}", "Returns one record.", key, content_of("application/json", any_object));
      }
      case Route::Kind::session:
        for (const std::string& list : route.links) {
          if (route.has_report_at(list)) {
            add_get(list, list == "/top" ? "Shows what the session is doing." : "Returns metrics for Prometheus.", {},
                    content_of(list == "/top" ? "text/html" : "text/plain", R"({"type":"string"})"));
            continue;
          }
          add_rows(list, "", "Returns a row for each one that the session has.");
          add_get(list + "/{name}", "Returns one row.", {text_parameter("name", "path", "This is the end of its URI.")},
                  content_of("application/json", any_object));
        }
    }
  }

  std::string document(bool is_public) const {
    JsonMembers components{{"schemas", json_object(schemas_.definitions())}};
    if (!is_public) components.emplace_back("securitySchemes", R"({"token":{"type":"http","scheme":"bearer"}})");
    return json_object({{"openapi", R"("3.1.0")"},
                        {"info", R"({"title":"Published with M31","version":"1"})"},
                        {"servers", R"([{"url":"."}])"},  // A proxy may serve the routes below a prefix.
                        {"paths", json_object(paths_)},
                        {"components", json_object(components)},
                        {"security", is_public ? "[]" : R"([{"token":[]}])"}}) +
           "\n";
  }

 private:
  static constexpr const char* any_object = R"({"type":"object"})";

  static JsonMembers body_of(const std::string& schema) {
    return {{"requestBody", json_object({{"required", "true"}, {"content", content_of("application/json", schema)}})}};
  }

  // Without `content`, the operation returns nothing.
  static std::string operation(const std::string& doc, JsonMembers members, const std::string& content) {
    const std::string failure = content_of(
        "application/problem+json",
        R"({"type":"object","properties":{"status":{"type":"integer"},"title":{"type":"string"},"detail":{"type":"string"}}})");
    JsonMembers success{{"description", json_string("The request succeeded.")}};
    if (!content.empty()) success.emplace_back("content", content);
    if (!doc.empty()) members.emplace_back("description", json_string(doc));
    members.emplace_back(
        "responses",
        json_object(
            {{content.empty() ? "204" : "200", json_object(success)},
             {"default", json_object({{"description", json_string("The request failed.")}, {"content", failure}})}}));
    return json_object(members);
  }

  void add_get(const std::string& path, const std::string& doc, const JsonItems& parameters,
               const std::string& content) {
    paths_.emplace_back(path,
                        json_object({{"get", operation(doc, {{"parameters", json_array(parameters)}}, content)}}));
  }

  void add_rows(const std::string& path, std::string_view name_in_path, const std::string& doc) {
    JsonItems parameters = row_query_parameters();
    if (!name_in_path.empty()) parameters.push_back(text_parameter(name_in_path, "path", "This is its name."));
    add_get(path, doc, parameters, content_of("application/json", R"({"type":"array","items":{"type":"object"}})"));
  }

  std::string schema_of(const Parameter& parameter) {
    std::string schema = schemas_.of(parameter.type);
    const auto fallback = parameter.constant_fallback();
    const std::string text = fallback ? data::to_json(parameter.type, *fallback).value_or("") : "";
    if (!text.empty()) schema.insert(schema.size() - 1, ",\"default\":" + text);
    return schema;
  }

  void add_function(const std::string& path, const Route& route) {
    JsonItems in_query, required;
    JsonMembers properties;
    for (const Parameter& parameter : route.parameters) {
      const std::string schema = schema_of(parameter);
      const bool is_bare = data::is_bare_parameter(parameter.type);
      properties.emplace_back(parameter.name, schema);
      if (parameter.is_required()) required.push_back(json_string(parameter.name));
      in_query.push_back(
          json_object({{"name", json_string(parameter.name)},
                       {"in", R"("query")"},
                       {"required", parameter.is_required() ? "true" : "false"},
                       {is_bare ? "schema" : "content", is_bare ? schema : content_of("application/json", schema)}}));
    }
    const bool is_stream = route.kind == Route::Kind::stream;
    const std::string result =
        !is_stream && route.type->kind == types::TypeKind::none
            ? ""
            : content_of(is_stream ? "application/x-ndjson" : "application/json", schemas_.of(route.type));
    const std::string arguments = json_object({{"type", R"("object")"},
                                               {"properties", json_object(properties)},
                                               {"required", json_array(required)},
                                               {"additionalProperties", "false"}});
    paths_.emplace_back(path,
                        json_object({{"get", operation(route.doc, {{"parameters", json_array(in_query)}}, result)},
                                     {"post", operation(route.doc, body_of(arguments), result)}}));
  }

  data::JsonSchemas schemas_;
  JsonMembers paths_;
};

}  // namespace

std::string openapi_document(std::span<const Route> routes, bool is_public) {
  OpenApiWriter writer;
  for (const Route& route : routes) writer.add(route);
  return writer.document(is_public);
}

}  // namespace m31::runtime::publish
