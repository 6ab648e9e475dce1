// The pages of `help` that describe no single name: the first page, and the lists to which that leads.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace m31::types {

class Library;

struct HelpTask {
  std::string_view task, example, topic;
  std::string_view other_words;  // People search for it by these, too.
};
std::span<const HelpTask> help_tasks();

std::string first_help_page();
// Returns the page "modules", "commands" or "manual", or a part of the manual, or else an empty string.
std::string help_page(Library& library, std::string_view topic);

}  // namespace m31::types
