// LoopValue: what is known about a value while a typed loop is generated. Any form but `plain` stands for a value that
// is not made unless ordinary code needs it.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "kernel/code/typed/cell_words.h"
#include "kernel/types/core.h"

namespace m31::code {

// Rows with the same code have the same cells in these fields, each of which has codes of its own. A number from
// `first_period` on stands for the period, such as the hour, in which a cell lies (LoopBuilder::once_for_each_period).
using CodedFields = std::set<std::uint32_t>;
inline constexpr std::uint32_t first_period = 1U << 31;

struct LoopValue {
  enum class Form : std::uint8_t {
    plain,     // `expr` computes it.
    rows,      // This is the reader's stream, whose handle is `expr`.
    row,       // This is the reader's row at hand.
    cell,      // This is the field `index` of that row.
    computed,  // This is an Any whose word is `expr`. If that is odd, its box is in the local `index`.
    delayed,   // `expr` of the original function would make it of `parts`. That cannot fail.
  };
  Form form = Form::plain;
  const types::Type* type = nullptr;
  const core::Expr* expr = nullptr;
  std::uint32_t index = 0;
  CellKind kind = CellKind::other;
  std::vector<LoopValue> parts;
  bool is_fixed = true;       // Reading it later gives the same. Otherwise it has to be used at once, and only once.
  bool is_invariant = false;  // It is the same for all rows.
  CodedFields inputs;         // Unless it is empty, a plain value depends on nothing but these.

  static LoopValue of(const core::Expr* expr) { return {.type = expr->type, .expr = expr, .is_fixed = false}; }
  bool is_plain() const { return form == Form::plain; }
  bool is_delayed(core::Op op) const { return form == Form::delayed && expr->op == op; }
  bool has_word() const { return (form == Form::cell || form == Form::computed) && kind != CellKind::other; }
  bool may_be_cell() const { return form == Form::cell || is_delayed(core::Op::if_); }
  bool has_fields() const { return is_delayed(core::Op::make_tuple) || is_delayed(core::Op::make_record); }
  const LoopValue& unboxed() const { return is_delayed(core::Op::box) ? parts[0] : *this; }
};

// It is thrown if a function uses its stream in a way for which no typed loop can be generated.
struct NoTypedLoop {};

}  // namespace m31::code
