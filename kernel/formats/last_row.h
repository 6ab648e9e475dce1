// Leads from an error to the line of the input that caused it. A row does not know where it was read, but a stream is
// processed one row at a time, so its reader does.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kernel/vm/fibril.h"
#include "kernel/words/streams/item_places.h"

namespace m31::formats {

words::RowStream* latest_reader(const vm::Heap& heap);  // Returns the one on whose row the fibril works, or null.
std::optional<words::ItemPlaces::Place> place_of_row(words::RowStream& rows);

// Returns the native function or host operation that has raised the error of this fibril, or "".
std::string_view failed_operation(const vm::Fibril& trapped);

// Returns lines for the report of the error that has ended this fibril, such as "  while reading hits.jsonl, line 3\n".
// The result is empty if the fibril was not working on a row, or if `headline` names a line already.
std::string about_last_row(vm::Fibril& trapped, std::string_view headline);

}  // namespace m31::formats
