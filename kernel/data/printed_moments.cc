#include "kernel/data/printed_moments.h"

#include <fmt/format.h>

#include "kernel/base/cancel.h"
#include "kernel/data/moment.h"

namespace m31::data {
namespace {

// Returns the size of the string literal at the front of `text`.
std::size_t quoted_size(std::string_view text) {
  std::size_t at = 1;
  while (at < text.size() && text[at] != text[0]) at += text[at] == '\\' ? 2 : 1;
  return at + 1;
}

std::optional<std::string> moment_constructor(std::string_view word) {
  if (const auto day = read_iso_day(word))
    return fmt::format("time.Date(year: {}, month: {}, day: {})", day->year, day->month, day->day);
  const auto time = read_iso_time(word);
  if (!time) return std::nullopt;
  return fmt::format("time.Time(at: {}ns, zone: \"{}\")", time->items[0].integer, time->items[1].text.view());
}

}  // namespace

std::optional<std::string> with_moment_constructors(std::string_view text) {
  std::string made;
  bool has_moments = false;
  while (!text.empty()) {
    const bool is_quoted = text[0] == '"' || text[0] == '\'';
    const std::size_t size = is_quoted ? quoted_size(text) : text.find_first_not_of("0123456789-+:.TZ");
    std::string_view word = text.substr(0, std::max<std::size_t>(size, 1));
    if (word.size() > 1 && word.ends_with(':')) word.remove_suffix(1);  // It is the key of a map.
    const auto constructor = is_quoted ? std::nullopt : moment_constructor(word);
    has_moments = has_moments || constructor;
    made += constructor ? *constructor : word;
    text.remove_prefix(word.size());
    cancellable_work(word.size());
  }
  return has_moments ? std::optional(made) : std::nullopt;
}

}  // namespace m31::data
