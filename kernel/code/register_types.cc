#include "kernel/code/register_types.h"

#include <algorithm>
#include <utility>

#include "kernel/code/opcodes.h"

namespace m31::code {

bool admits_null(const types::Type* type) {
  return type->kind == types::TypeKind::any ||
         (type->kind == types::TypeKind::union_ && types::is_subset(types::basic(types::TypeKind::none), type));
}

const RegisterType* register_type_at(const FnCode& code, std::uint32_t pc, std::uint32_t reg) {
  const auto key_of = [](const RegisterType& entry) { return std::pair(std::uint32_t{entry.reg}, entry.pc); };
  const auto after = std::ranges::upper_bound(code.register_types, std::pair(reg, pc), {}, key_of);
  return after != code.register_types.begin() && after[-1].reg == reg ? &after[-1] : nullptr;
}

bool has_passed_guard(const FnCode& code, std::uint32_t pc, std::uint32_t reg) {
  for (; pc > 0 && static_cast<Op>(code.instructions[pc - 1].op) == Op::guard_set; --pc)
    if (code.instructions[pc - 1].a == reg) return true;
  return false;
}

}  // namespace m31::code
