// What the editor is told of M31.
#pragma once

#include "shell/editor/editor.h"

namespace m31::shell {

Syntax m31_syntax();
bool is_whole_cell(std::string_view lines);
// Replaces the tabs in the indentation of code, which the language rejects. Tabs inside strings are kept.
std::string indented_with_spaces(const std::string& text);

}  // namespace m31::shell
