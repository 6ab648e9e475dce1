// Finds out whether a field of some record type can influence what a cell writes to the store: as a value, or by
// deciding whether a write is made.
//
// It follows values through variables, calls, channels and the globals of earlier cells. It errs towards yes: a list is
// influenced if any item is, and a function that gets an influenced argument may use it for all that it does.
#pragma once

#include <span>

#include "kernel/types/core.h"

namespace m31::code {

struct RecordField {
  const types::Type* record = nullptr;
  std::uint32_t index = 0;
  bool operator==(const RecordField&) const = default;
};

// Returns whether this operation of the host changes records or stored files.
bool changes_stored_data(std::string_view operation);

// `cells` are those of a session in order, and the last one is judged.
bool can_influence_write(std::span<const core::FnInstance* const> cells, RecordField field);

}  // namespace m31::code
