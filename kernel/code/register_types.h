// The static types of registers at safepoints, which the verifier needs (kernel/vm/verify.h). The code generator notes
// each change of a register's type, so the table grows with the code and not with the number of live registers.
#pragma once

#include "kernel/code/code.h"

namespace m31::code {

// Returns whether null is a value of this reference type, namely None.
bool admits_null(const types::Type* type);

// Returns the entry for a register at the safepoint `pc`, or null. Only references and Never are noted, so for another
// scalar the entry may be an earlier one, which is not of the type Never.
const RegisterType* register_type_at(const FnCode& code, std::uint32_t pc, std::uint32_t reg);

// Returns whether the instruction at `pc` relies on a guard before it, which has found that the register is not null.
bool has_passed_guard(const FnCode& code, std::uint32_t pc, std::uint32_t reg);

}  // namespace m31::code
