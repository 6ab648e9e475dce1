// Edits a cell in the user's own editor: $VISUAL, $EDITOR, or one that the machine has.
#pragma once

#include <expected>
#include <string>

namespace m31::shell {

// Returns the edited text without its final newlines, or the reason why there is none. Blocks until the editor has
// ended. REQUIRES: the terminal is in its usual mode, to which it is restored.
std::expected<std::string, std::string> edit_externally(const std::string& text);

}  // namespace m31::shell
