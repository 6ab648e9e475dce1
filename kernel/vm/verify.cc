#include "kernel/vm/verify.h"

#include <algorithm>

#include "kernel/code/register_types.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/value_verifier.h"

namespace m31::vm {
namespace {

using code::FnCode;
using code::Op;
using types::Type;
using types::TypeKind;

Op op_at(const FnCode& code, std::uint32_t pc) { return static_cast<Op>(code.instructions[pc].op); }

// The body of a function that makes a stream only runs below the native function that reads the stream.
bool is_in_body_of_stream(const FnCode& code, std::uint32_t pc) {
  const auto first = std::span(code.safepoints).first(std::min<std::size_t>(2, code.safepoints.size()));
  return std::ranges::any_of(first, [&](const code::Safepoint& point) {
    return op_at(code, point.key / 2) == Op::make_stream && pc > point.key / 2;
  });
}

// A tail call may have replaced the function that was called by another one with the same result.
bool fits_caller(const FnCode& code, const FnCode& caller, std::uint32_t pc) {
  const code::Instruction& call = caller.instructions[pc];
  if (op_at(caller, pc) == Op::call_closure) {
    const code::RegisterType* const closure = code::register_type_at(caller, pc, call.b);
    return closure && closure->type->kind == TypeKind::fn &&
           is_usable_as(code.instance->result, closure->type->args.back());
  }
  const FnCode& called = *caller.callees[call.b];
  return &called == &code || (called.var_parameters.empty() && called.instance->result == code.instance->result);
}

// The host casts the operand of each arm by the number before it.
bool has_valid_arms(const Fibril& fibril) {
  const FnCode::CallSite& site = fibril.code->call_sites[fibril.pc->b];
  for (std::size_t i = 0; i < site.types.size(); i += 3) {
    using Kind = core::SelectArm::Kind;
    const TypeKind operand = site.types[i + 1]->kind;
    const Kind kind = operand == TypeKind::receiver ? Kind::receive
                      : operand == TypeKind::sender ? Kind::send
                                                    : Kind::after;
    if (fibril.base[fibril.pc->a + i] != static_cast<Slot>(kind)) return false;
  }
  return true;
}

class StateVerifier {
 public:
  StateVerifier(Fibril& restored, Reach& earlier, const Type* result)
      : fibril_(restored), earlier_(earlier), result_(result), values_(restored.heap, &earlier) {}

  std::string_view run() {
    if (fibril_.completed != Completion::none) return "the result of a call that only the shell can make";
    fibril_.code ? check_frames() : check_end();
    check({types::basic(TypeKind::any), fibril_.error});
    check_globals();
    return problem_;
  }

 private:
  void require(bool condition, std::string_view problem) {
    if (!condition && problem_.empty()) problem_ = problem;
  }
  void check(TypedObject value) {
    if (problem_.empty()) problem_ = values_.problem_of(value);
  }

  void check_end() {
    if (fibril_.state != State::done) return;
    require(result_->kind != TypeKind::never && result_->is_ref == fibril_.completion_is_ref,
            "a result of the wrong type");
    check({result_, fibril_.completion});
  }

  void check_registers(const Slot* base, const FnCode& code, std::uint32_t pc, bool under_way) {
    for_each_live_reference(code, pc, under_way, [&](std::uint32_t reg) {
      const code::RegisterType* const entry = code::register_type_at(code, pc, reg);
      ENSURE(entry != nullptr, pc, reg);
      if (base[reg] || !entry->may_be_unset || code::has_passed_guard(code, pc, reg)) check({entry->type, base[reg]});
    });
    // Code that no value can reach, such as the body of a loop over `[]`, may use a Never as anything.
    const std::uint64_t* const scalars = live_bitmap(code, pc, under_way, true);
    for (std::uint32_t reg = 0; scalars && reg < code.register_count; ++reg)
      if (const code::RegisterType* entry =
              (scalars[reg / 64] >> reg % 64 & 1) ? code::register_type_at(code, pc, reg) : nullptr)
        require(entry->type->kind != TypeKind::never, "a position that the code cannot reach");
  }

  void check_frames() {
    require(op_at(*fibril_.code, fibril_.pc_index()) != Op::select || has_valid_arms(fibril_),
            "a select with an arm of the wrong kind");
    const FnCode* callee = nullptr;
    for_each_frame(fibril_, [&](Slot* base, const FnCode* code, std::uint32_t pc, bool under_way) {
      if (!problem_.empty()) return;
      require(earlier_.has_code(code), "a frame of a function that the fibril cannot reach");
      require(!is_in_body_of_stream(*code, pc), "a frame of a stream");
      require(!callee || fits_caller(*callee, *code, pc), "a frame that its caller did not call");
      check_registers(base, *code, pc, under_way);
      callee = code;
    });
    require(callee && callee->instance->result == result_, "an outermost frame with another result");
  }

  void check_globals() {
    if (!fibril_.globals) return;
    for (const Global& global : fibril_.globals->table) {
      if (!global.symbol || !problem_.empty()) continue;
      require(earlier_.may_have_global(global.symbol, global.type), "a variable of the wrong type");
      check({global.type, global.value});
    }
  }

  Fibril& fibril_;
  Reach& earlier_;
  const Type* const result_;
  ValueVerifier values_;
  std::string_view problem_;
};

}  // namespace

void keep_guards(Fibril& copy) { copy.is_foreign = true; }

std::string_view verify(Fibril& restored, Reach& earlier, const Type* result) {
  keep_guards(restored);
  return StateVerifier(restored, earlier, result ? result : earlier.fibril().result_type).run();
}

std::string_view verify_value(Fibril& restored, const Type* type, Slot value) {
  return ValueVerifier(restored.heap, nullptr).problem_of({type, value});
}

}  // namespace m31::vm
