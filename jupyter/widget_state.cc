#include "jupyter/widget_state.h"

namespace m31::jupyter {

namespace {

bool has_widget_method(const Json& data, const char* method) {
  const auto found = data.find("method");
  return found != data.end() && *found == method;
}

}  // namespace

void WidgetState::observe(const Json& data) {
  if (has_widget_method(data, "update")) merge(data);
}

std::optional<Json> WidgetState::reply_to(const Json& data) const {
  if (!has_widget_method(data, "request_state")) return std::nullopt;
  return Json{{"method", "update"}, {"state", state_}, {"buffer_paths", Json::array()}};
}

void WidgetState::merge(const Json& data) {
  const auto changes = data.find("state");
  if (changes != data.end() && changes->is_object()) state_.update(*changes);
}

}  // namespace m31::jupyter
