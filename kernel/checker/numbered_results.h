// Numbered results: at a prompt and in a notebook, the result of the cell `[3]` is the variable `_3`, unless the user
// has defined that name. The checker knows their types. The session keeps their values, and may drop them earlier
// (runtime/sessions/session/kept_results.h). Nothing here depends on the values, so that all nodes check a cell alike.
#pragma once

#include <string_view>

#include "kernel/checker/program.h"

namespace m31::types {

struct Global;

inline constexpr std::uint64_t result_cells_max = 100;  // A result is dropped after so many cells.
inline constexpr std::size_t result_bytes_max = 64'000'000;
inline constexpr std::string_view result_advice =
    "`:results` lists the results that are kept, which are those of the last 100 cells, up to 64 MB in all";

// Returns 3 for `_3`, and 0 for a name of another form.
std::uint64_t result_number(std::string_view name);
bool is_numbered_result(std::string_view name, const Global& global);

// Called after a cell was checked. Adds its result to the globals and to `checked.defined`, but not to
// `checked.changed`, and drops the results that are too old.
void number_result(Program::Implementation& program, const syntax::Node& root, const syntax::Source& source,
                   Checked& checked);

// Explains an unknown name such as `_3`, and withdraws the suggestion of one for a misspelt name.
void advise_on_results(std::vector<syntax::Diagnostic>& diagnostics);

}  // namespace m31::types
