// The operations that a typed loop replaces. Each replacement works on the words of usual cells, and leaves odd ones to
// the original operation. tests/flows/typed_operators_test.py compares the two.
#pragma once

#include <optional>
#include <span>

#include "kernel/code/flows/reshaping_stages.h"
#include "kernel/code/typed/loop_builder.h"

namespace m31::code {

struct LoopOperation {
  LoopBuilder& build;
  const core::Expr& original;
  std::span<const LoopValue> operands;  // Each may be used several times.
  bool is_in_try = false;               // The program may then see the message of an error.

  const core::Expr* ordinary() const { return build.ordinary(original, operands); }
  // Returns `typed` if the words are usual, and otherwise the result of the original operation.
  LoopValue unless_odd(std::initializer_list<LoopBuilder::Word> words, const core::Expr* typed) const {
    return LoopValue::of(build.if_else(build.are_usual(words), typed, ordinary()));
  }
};

// Returns a test for equality that evaluates `ordinary` if a cell is odd, or null if there is none for their kinds.
const core::Expr* equal_cells(LoopBuilder& build, const LoopValue& a, const LoopValue& b, const core::Expr* ordinary);

// Returns the item at hand of a reader whose items have this type.
LoopValue item_of_reader(LoopBuilder& build, const types::Type* type);
// Returns the fields of a row that has not been made, or nothing if they are not known.
std::optional<std::vector<LoopValue>> fields_of_row(LoopBuilder& build, const LoopValue& row);
// Returns the row after `renameColumns` or `dropColumns`. Throws NoTypedLoop if its fields are not known.
LoopValue reshaped_row(LoopBuilder& build, const LoopValue& item, const ColumnChanges& changes);
// These are the replacements for adding an item to a packed list, and for saving a row (packing_operator.cc).
std::optional<LoopValue> replace_packing(const LoopOperation& operation);
std::optional<LoopValue> replace_saving(const LoopOperation& operation);

// Returns whether this is `len`, `contains`, `startsWith` or `endsWith` of an Any that is cast to a String. The first
// operand of its replacement is that Any.
bool only_reads_text(const core::Expr& expr);
LoopValue replace_reading_of_text(const LoopOperation& operation);

// It returns nothing if the operation stays as it is.
using Replacement = std::optional<LoopValue> (*)(const LoopOperation& operation);

// Each of these returns null if it has no replacement for such an expression.
Replacement cell_replacement(const core::Expr& expr);  // arithmetic, comparisons and conversions
Replacement row_replacement(const core::Expr& expr);   // fields, keys, sums and joins

}  // namespace m31::code
