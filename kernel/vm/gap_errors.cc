#include "kernel/vm/gap_errors.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/code/register_types.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/packed_list.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::vm {
namespace {

// Returns the lists that the fibril's loops are iterating over. Other loops are listed without a type.
std::vector<Held> iterated_lists(const Fibril& fibril) {
  std::vector<Held> lists;
  for_each_frame(fibril, [&](const Slot* base, const code::FnCode* code, std::uint32_t pc, bool under_way) {
    // A loop ends with the instruction that takes its next element.
    for (std::uint32_t at = pc; at < code->instructions.size();
         at += code::info(code::Op{code->instructions[at].op}).extra ? 2 : 1) {
      const code::Instruction& next = code->instructions[at];
      const code::Op op{next.op};
      if (op != code::Op::list_next && op != code::Op::map_next && op != code::Op::range_next) continue;
      if (std::int64_t{at} + static_cast<std::int16_t>(next.c) > pc) continue;
      Held& list = lists.emplace_back();
      for_each_live_reference(*code, pc, under_way, [&](std::uint32_t reg) {
        const code::RegisterType* const known = reg == next.a ? code::register_type_at(*code, pc, reg) : nullptr;
        if (known && known->type->kind == types::TypeKind::list) list = {known->type, base[reg]};
      });
    }
  });
  return lists;
}

bool is_in_try(const Fibril& fibril) {
  bool is_inside = false;
  for_each_frame(fibril, [&](const Slot*, const code::FnCode* code, std::uint32_t pc, bool) {
    for (const code::HandlerRange& range : code->handlers) is_inside |= pc >= range.begin && pc < range.end;
  });
  return is_inside;
}

bool has_gap_in(Held row, std::string_view column) {
  if (const int field = types::field_index(row.type, column); field >= 0)
    return is_null_or_empty(unboxed(field_types(row.type, 0)[field], field_slot(row.value, field)));
  if (row.type->kind != types::TypeKind::map || row.type->args[0]->kind != types::TypeKind::string) return false;
  const MapEntry* const entry = map_find_text(row.value, column);
  return entry && is_null_or_empty(unboxed(row.type->args[1], entry->value));
}

// For a stream, the report of an error names the line instead. A program that catches the error may do so in each row,
// and must not search the list each time.
std::string about_first_gap(const Fibril& fibril, std::string_view column) {
  const std::vector<Held> lists = is_in_try(fibril) ? std::vector<Held>() : iterated_lists(fibril);
  if (lists.size() != 1 || !lists[0].type) return {};
  const Slot packed = packed_list_around(lists[0].value), list = packed ? packed : lists[0].value;
  ListItems rows(list);
  for (std::size_t i = 0; i < list_count(list); ++i) {
    cancellable_work(sizeof(Box));
    if (has_gap_in(held(lists[0].type->args[0], rows.at(i)), column)) return fmt::format(", first in row {}", i + 1);
  }
  return {};
}

}  // namespace

std::string about_missing_operand(const Fibril& fibril, std::string_view column) {
  const std::string what =
      column.empty() ? "a value is missing" : fmt::format("`{}` is missing{}", column, about_first_gap(fibril, column));
  return fmt::format(
      "; {}: write `orNone(..)` around the expression to get None, or leave such rows out with `filter` or "
      "`dropMissing`",
      what);
}

}  // namespace m31::vm
