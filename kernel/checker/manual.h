// The manual for `help`: the pages of docs/, which are embedded when the program is built, cut into their sections.
#pragma once

#include <string>
#include <vector>

#include "kernel/base/library.h"

namespace m31::types {

std::span<const LibrarySource> manual_sources();

struct ManualSection {
  std::string topic;  // This is the page, as in "durable", or the page and a heading, as in "durable#moving".
  std::string_view title, heading, markdown;  // The introduction of a page has no heading.
};
std::vector<ManualSection> manual_sections();

// Returns the section as plain text, or an empty string if there is none. An introduction lists the other sections.
std::string manual_text(std::string_view topic);

}  // namespace m31::types
