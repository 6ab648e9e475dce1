// Looks up the keys of all rows of a block with one native call. That saves a call for each row, and lets the loads
// of many lookups wait for memory at the same time.
#pragma once

#include <span>
#include <string_view>

#include "kernel/code/typed/loop_builder.h"

namespace m31::code {

struct BatchLookup {
  std::string_view native;  // kernel/dataflow/keyed/key_batch.h describes its arguments.
  std::int64_t shape = 0;
  std::int64_t undecided = 0;  // The row then needs a lookup of its own.
  const core::Expr* table = nullptr;
  const core::Expr* is_table_unchanged = nullptr;  // Otherwise, the results of the batch are out of date.
  ExprBuilder::Kids columns;                       // These are the lists of the words of the key's parts.

  // Returns the result for the row at hand. Batches are looked up from the first block on in which most rows seem to
  // get here.
  const core::Expr* result(LoopBuilder& build) const;
};

}  // namespace m31::code
