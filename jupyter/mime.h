// A value as a notebook shows it: its MIME bundle, the best form first chosen by the front end.
//
//   text/plain       always: the drawing of a Plot, the plain text of a Rich, an aligned table of rows, else the expression that makes it
//   text/html        of rows that have cells, and of Maps: a table, which may be much wider than the text because a page can scroll
//   image/svg+xml    of a Plot; and of a Rich whatever it is: images in base64, JSON as JSON
//   application/vnd.m31.plot+json    of a Plot: an empty object, which makes the JupyterLab extension put the SVG into the page itself
//
// Pure; all texts are well-formed UTF-8. The size is bounded, but of a Rich, which is as large as its maker made it up to 32 MiB; what is cut
// says how much was left out.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "kernel/data/grid.h"

namespace m31::jupyter {

nlohmann::json mime_bundle(const types::Type* type, const data::Datum& value, const data::TableSettings& settings = {}, std::size_t all_rows = 0);
// Returns the bundle that marks the output of a cell that runs in a sandbox, or leaves it.
nlohmann::json place_badge(const std::string& name, bool is_leaving);

}  // namespace m31::jupyter
