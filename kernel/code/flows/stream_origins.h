// Predicts how the streams of a function were made, through variables, the results of functions, and earlier cells.
// Only streams that come from files or a pipe are of interest. The run checks a prediction before it relies on it.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "kernel/types/core.h"

namespace m31::code {

struct Origin;
using OriginPtr = std::shared_ptr<const Origin>;  // It is null if nothing is known.

struct Origin {
  const core::Expr* step = nullptr;  // This opens the source, or applies the last stage. It may be in any function.
  std::string_view maker;            // The run recognises the stream by this (kernel/dataflow/splits/stream_parts.h).
  const core::FnInstance* frame = nullptr;      // This function gives the items, unless a native function does.
  std::vector<OriginPtr> inputs;                // A stage has one for each argument, and a source has none.
  std::size_t size = 1;                         // It counts the whole tree.
  bool is_in_variable = false;                  // Other code can read this very stream afterwards.
  bool is_shared = false;                       // That holds for it or for one of its inputs.
  core::Operator* described = step->described;  // `step` may be inside the function that the program has called.
};

// These are the top-level variables that hold such a stream after the cells so far.
using GlobalOrigins = std::map<std::string_view, OriginPtr>;
using Origins = std::unordered_map<const core::Expr*, OriginPtr>;

// Returns the origins of the expressions in the body. `parameters` may be empty. A cell changes `globals`.
Origins find_origins(const core::FnInstance& function, std::span<const OriginPtr> parameters, GlobalOrigins& globals);

}  // namespace m31::code
