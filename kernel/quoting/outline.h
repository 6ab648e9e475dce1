// What the renderers of all languages share. They throw a `Refusal`, which `render` catches.
#pragma once

#include <map>

#include "kernel/quoting/code.h"

namespace m31::quoting {

using Parts = std::span<const Part>;

// Returns the items of a list, or the parts of a fragment.
inline Parts inside(const Part& part) { return {&part + 1, part.length - 1}; }

// Returns whether the text of the value is safe in any place of any language.
inline bool is_harmless(const Part& value) { return std::string_view("ifbdm").contains(static_cast<char>(value.kind)); }

// The text of some code, with its fragments spliced in, and a NUL in place of each value.
struct Outline {
  struct Hole {
    const Part* value = nullptr;
    const Part* fragment = nullptr;  // the outermost non-empty fragment that begins at this offset
    std::size_t fragment_end = 0;
  };
  explicit Outline(Parts parts);

  std::string text;
  std::map<std::size_t, Hole> holes;  // The keys are offsets in the text.
};

// Appends to a result, and refuses one that is too long.
void append(std::string& out, std::string_view text);

// Returns the text with each of the `special` characters between `before` and `after`.
std::string with_escapes(std::string_view text, std::string_view special, std::string_view before,
                         std::string_view after = {});

// Returns the text of a value that must be a single one without a NUL. `language` is "command" or "query".
std::string_view text_of_single(const Part& value, std::string_view language);

// A fragment between quotes is rendered by itself, and then escaped. Returns the depth for that.
int deeper(const Part& fragment, int depth);

std::string shell_command(Parts parts, int depth = 0);
std::string sql_query(Parts parts, Language dialect, int depth = 0);
std::string html_page(Parts parts);
std::string web_address(Parts parts);

}  // namespace m31::quoting
