// What people type at a prompt or into a notebook that is not the language: `exit`, `!make`, `cd`, `ls`, and the first
// lines of those who come from a shell, Python, R or JavaScript.
#pragma once

#include "runtime/session.h"

namespace m31::runtime {

// The cell that a line stands for; any other text as it is. A name of the session comes first.
std::string expand_line(Session& session, const std::string& text, bool has_terminal);

// Returns whether the line is `export`, `source` or the like, or a `cd` whose argument a Unix shell has to expand.
bool changes_environment(std::string_view line);

// Returns whether the whole cell is this command, apart from comments.
bool is_command(std::string_view cell, std::string_view command);

// `:enter` takes effect when its cell has ended, so the code after it would run outside of the sandbox.
std::optional<syntax::Diagnostic> refusal_of_code_after_enter(const syntax::SourcePtr& cell);

// One word of a shell, without its quotes and backslashes.
std::string unquoted(std::string_view word);

// Where a refused line is such a habit, one error that says what to type takes the place of its errors. The error
// of reading a numbered result that is gone is explained, too.
void advise_on_habit(Event& event);

// The cell of that name with the edits of its diagnostics; empty if an error has none.
std::string corrected_cell(const std::vector<syntax::Diagnostic>& diagnostics, std::string_view name);

}  // namespace m31::runtime
