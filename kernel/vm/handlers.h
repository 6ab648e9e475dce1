// What handlers_*.inc need, for the two functions that they are parts of: interpreter.cc and step.cc, which each define
// DISPATCH and are compiled apart.
#pragma once

#include <algorithm>
#include <cmath>

#include "kernel/base/cancel.h"
#include "kernel/code/symbols.h"
#include "kernel/code/text_switch.h"
#include "kernel/vm/distant_streams.h"
#include "kernel/vm/frames.h"
#include "kernel/vm/host_calls.h"
#include "kernel/vm/lazy_stream.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/raise.h"
#include "kernel/vm/unwind.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::vm {

inline constexpr std::int64_t host_fuel = 32;
// So that children begin while what they are made of is still in the cache.
inline constexpr std::int64_t spawn_fuel = 500;

using code::FnCode;
using code::Instruction;
using code::Op;

#ifdef M31_TORMENT
inline constexpr std::int64_t fuel_portion = 1, native_fuel_min = 64;
#else
inline constexpr std::int64_t fuel_portion = 4096, native_fuel_min = 1;
#endif

inline std::int64_t wide(Instruction ins) {
  return static_cast<std::int32_t>(std::uint32_t{ins.b} | std::uint32_t{ins.c} << 16);
}
inline std::int64_t s(Slot slot) { return static_cast<std::int64_t>(slot); }
inline double d(Slot slot) { return float_of(slot); }
inline std::int64_t imm(std::uint16_t field) { return static_cast<std::int16_t>(field); }

// Division of small numbers is several times as quick.
inline std::int64_t mod_positive(std::int64_t a, std::int64_t by) {
  if ((a >> 32) == 0) return static_cast<std::uint32_t>(a) % static_cast<std::uint32_t>(by);
  std::int64_t rest = a % by;
  return rest < 0 ? rest + by : rest;
}

inline bool holds(Slot boxed, const types::Type* type) { return boxed && as<Box>(boxed)->type_id == type->id; }

// `==` as a program writes it also reports a comparison that cannot succeed. Returns false if it has raised an error.
inline bool may_be_unequal(Fibril& f, const types::Type* type, Slot a, Slot b) {
  if (type->kind != types::TypeKind::any || (a && b && as<Box>(a)->type_id == as<Box>(b)->type_id)) [[likely]]
    return true;
  return op_check_unequal(f, type, a, b);
}

}  // namespace m31::vm

#define NEXT()  \
  do {          \
    ++ip;       \
    DISPATCH(); \
  } while (0)
#define GO(distance)  \
  do {                \
    ip += (distance); \
    DISPATCH();       \
  } while (0)
#define RELOAD()   \
  do {             \
    ip = f.pc;     \
    code = f.code; \
    r = f.base;    \
  } while (0)
#define RAISE(call) \
  do {              \
    f.pc = ip;      \
    call;           \
    goto raised;    \
  } while (0)
#define GUARD(condition)                                                                            \
  do {                                                                                              \
    if (!(condition) && f.is_foreign) [[unlikely]]                                                  \
      RAISE(kill(f, ErrorKind::killed, "an agent returned a state that this fibril cannot reach")); \
    NEXT();                                                                                         \
  } while (0)
// Takes fuel for what an operation on large operands has done.
#define PAY() fuel -= take_noted_work()
#define OWN(reg)                                 \
  do {                                           \
    if (object(r[reg])->shared()) [[unlikely]] { \
      f.pc = ip;                                 \
      r[reg] = own(f.heap, r[reg]);              \
      PAY();                                     \
    }                                            \
  } while (0)
#define EXTRA() static_cast<std::uint32_t>(wide(ip[1]))
