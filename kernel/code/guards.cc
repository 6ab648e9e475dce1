#include "kernel/code/guards.h"

#include <algorithm>

namespace m31::code {
namespace {

// This bounds the search, so that a long function is still generated in linear time.
constexpr std::size_t searched_drafts_max = 64;

bool may_change(const Draft& draft, Reg reg) {
  return info(draft.op).safepoint || (info(draft.op).operands[0] == 'd' && draft.a == reg);
}

// Returns the last draft that matches, if `reg` still has the value that it had there, and otherwise null.
template <class Matches>
const Draft* find_since_change(const Drafts& drafts, std::size_t end, Reg reg, Matches matches) {
  const std::size_t first = std::max<std::size_t>(drafts.last_label_at, end - std::min(end, searched_drafts_max));
  for (std::size_t i = end; i-- > first;) {
    if (may_change(drafts.list[i], reg) && !matches(drafts.list[i])) return nullptr;
    if (matches(drafts.list[i])) return &drafts.list[i];
  }
  return nullptr;
}

// Returns the draft that computed the register which `jump` tests, if that was computed from `operand` as it is now.
const Draft* origin_of_condition(const Drafts& drafts, const Draft& jump, Reg operand) {
  const auto end = static_cast<std::size_t>(&jump - drafts.list.data());
  const Draft* const origin = find_since_change(
      drafts, end, operand, [&](const Draft& draft) { return info(draft.op).operands[0] == 'd' && draft.a == jump.a; });
  return origin && origin->b == operand && origin->a != operand ? origin : nullptr;
}

}  // namespace

bool is_type_known(const Drafts& drafts, Reg box, std::uint32_t type_index, bool is_only_member) {
  const auto proves_it = [&](const Draft& draft) {
    if (draft.op == Op::jump_not_type || draft.op == Op::guard_type) return draft.a == box && draft.b == type_index;
    const Draft* const origin =
        draft.op == Op::jump_true && is_only_member ? origin_of_condition(drafts, draft, box) : nullptr;
    return origin && origin->op == Op::is_none;
  };
  return find_since_change(drafts, drafts.list.size(), box, proves_it) != nullptr;
}

bool is_tag_known(const Drafts& drafts, Reg variant, std::uint32_t tag) {
  const auto proves_it = [&](const Draft& draft) {
    if (draft.op == Op::guard_tag) return draft.a == variant && draft.b == tag;
    const Draft* const origin =
        draft.op == Op::jump_ne_imm && draft.b == tag ? origin_of_condition(drafts, draft, variant) : nullptr;
    return origin && (origin->op == Op::variant_tag || (origin->op == Op::field && origin->c == 0));
  };
  return find_since_change(drafts, drafts.list.size(), variant, proves_it) != nullptr;
}

}  // namespace m31::code
