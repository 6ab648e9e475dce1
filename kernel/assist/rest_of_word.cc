#include "kernel/assist/rest_of_word.h"

#include <algorithm>

#include "kernel/assist/place.h"

namespace m31::assist {

void cover_rest_of_word(Suggestions& found, std::string_view text) {
  if (found.items.empty() || found.begin > found.end || found.end >= text.size()) return;
  const std::string_view after = text.substr(found.end);
  const auto up_to = [&](const char* ends) {
    const std::size_t end = std::min(after.find_first_of(ends), after.size());
    return after.substr(0, end + after.substr(end).starts_with('/'));
  };
  const std::string_view word(after.begin(), std::ranges::find_if_not(after, is_word_byte));
  const std::string kind = found.items[0].kind;
  // A file name may contain spaces, so the longest reading is tried first.
  const auto rests = kind == "path" || kind == "program" || kind == "column"
                         ? std::vector{up_to("\"'/\n"), up_to("\"'/\n ;|&<>),"), word}
                         : std::vector{word};
  for (const std::string_view rest : rests) {
    const auto lacks_rest = [&](const Suggestion& each) {
      return each.text.find(rest, found.end - found.begin) == std::string::npos;
    };
    if (rest.empty() || std::ranges::all_of(found.items, lacks_rest)) continue;
    std::erase_if(found.items, lacks_rest);
    found.end += static_cast<std::uint32_t>(rest.size());
    return;
  }
}

}  // namespace m31::assist
