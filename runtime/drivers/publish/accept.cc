#include "runtime/drivers/publish/accept.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "kernel/base/strings.h"
#include "kernel/data/query_text.h"
#include "runtime/drivers/publish/formats.h"

namespace m31::runtime::publish {
namespace {

using data::TextFormat;

constexpr std::array offered_formats{TextFormat::json, TextFormat::ndjson, TextFormat::csv, TextFormat::html};

// If two media types have equal weights, an exact match beats a wildcard, and then the earlier entry wins.
struct Preference {
  double weight = 0;
  bool is_named = false;
  std::size_t bytes_after = 0;
  auto operator<=>(const Preference&) const = default;
};

// Takes the text up to the separator, and returns it without blanks around it.
std::string_view take_element(std::string_view& text, char separator) {
  std::string_view element = take_part(text, separator);
  element.remove_prefix(std::min(element.find_first_not_of(" \t"), element.size()));
  return element.substr(0, element.find_last_not_of(" \t") + 1);
}

double weight_in(std::string_view parameters) {
  double weight = 1;
  while (!parameters.empty())
    if (std::string_view value = take_element(parameters, ';'); data::equal_in_any_case(take_element(value, '='), "q"))
      std::from_chars(value.begin(), value.end(), weight);
  return weight >= 0 && weight <= 1 ? weight : 1;
}

Preference preference_for(std::string_view type, std::string_view accept) {
  type = type.substr(0, type.find(';'));
  Preference of_any;
  while (!accept.empty()) {
    std::string_view parameters = take_element(accept, ',');
    const std::string_view range = take_element(parameters, ';');
    if (data::equal_in_any_case(range, type)) return {weight_in(parameters), true, accept.size()};
    if (range == "*/*") of_any.weight = weight_in(parameters);
  }
  return of_any;
}

}  // namespace

std::optional<TextFormat> accepted_format(std::string_view accept) {
  const auto preference = [&](TextFormat format) { return preference_for(content_type_of(format), accept); };
  const TextFormat best = std::ranges::max(offered_formats, {}, preference);
  const bool is_default_as_good = best == TextFormat::json && preference(TextFormat::ndjson) == preference(best);
  return preference(best).weight == 0 || is_default_as_good ? std::nullopt : std::optional(best);
}

bool accepts_events(std::string_view accept) {
  const Preference events = preference_for("text/event-stream", accept);
  return events.is_named && events.weight > 0 && std::ranges::none_of(offered_formats, [&](TextFormat format) {
           return preference_for(content_type_of(format), accept).weight > events.weight;
         });
}

}  // namespace m31::runtime::publish
