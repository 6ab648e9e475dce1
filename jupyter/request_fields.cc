#include "jupyter/request_fields.h"

#include <fmt/format.h>

#include <algorithm>
#include <climits>

namespace m31::jupyter {

using nlohmann::json;

namespace {

const json& defaults() {
  static const json table = {
      {"execute_request",
       {{"code", ""}, {"silent", false}, {"store_history", true}, {"allow_stdin", false}, {"stop_on_error", true}}},
      {"complete_request", {{"code", ""}, {"cursor_pos", INT_MAX}}},
      {"inspect_request", {{"code", ""}, {"cursor_pos", INT_MAX}, {"detail_level", 0}}},
      {"is_complete_request", {{"code", ""}}},
      {"history_request",
       {{"hist_access_type", "tail"},
        {"output", false},
        {"n", INT_MAX},
        {"session", 0},
        {"start", 0},
        {"stop", INT_MAX},
        {"pattern", "*"},
        {"unique", false}}},
      {"comm_info_request", {{"target_name", ""}}},
      {"shutdown_request", {{"restart", false}}},
      {"debug_request", {{"seq", 0}, {"command", ""}}},
  };
  return table;
}

// The kernel ignores these values, whereas xeus would fail on them, or reply with null.
void drop_unusable_history_fields(json& content) {
  content.erase("raw");
  if (!content["n"].is_number_integer()) content.erase("n");
  if (json& access = content["hist_access_type"]; access.is_string() && access != "range" && access != "search")
    access = nullptr;
}

// xeus reads all numbers as `int`.
int clamped(const json& number) {
  if (number.is_boolean()) return number.get<bool>() ? 1 : 0;
  return static_cast<int>(std::clamp<double>(number.get<double>(), INT_MIN, INT_MAX));
}

}  // namespace

std::expected<json, std::string> with_all_fields(const std::string& request_type, json content) {
  const auto fields = defaults().find(request_type);
  if (fields == defaults().end()) return content;
  if (request_type == "history_request") drop_unusable_history_fields(content);
  for (const auto& [name, fallback] : fields->items()) {
    json& value = content[name];
    if (value.is_null()) {
      value = fallback;
    } else if (fallback.is_number() && (value.is_number() || value.is_boolean())) {
      value = clamped(value);
    } else if (value.type() != fallback.type()) {
      return std::unexpected(fmt::format("the field `{}` of {} must be a {}, but its type is {}", name, request_type,
                                         fallback.type_name(), value.type_name()));
    }
  }
  return content;
}

}  // namespace m31::jupyter
