// What the editor is told of M31.
#pragma once

#include "shell/editor/editor.h"

namespace m31::shell {

Syntax m31_syntax();
bool is_whole_cell(std::string_view lines);

}  // namespace m31::shell
