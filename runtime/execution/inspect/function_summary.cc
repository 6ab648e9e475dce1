#include "runtime/execution/inspect/function_summary.h"

#include <algorithm>
#include <set>

#include "kernel/code/code.h"
#include "kernel/data/conformance.h"
#include "kernel/syntax/fingerprint.h"
#include "kernel/types/reached_functions.h"
#include "kernel/vm/held.h"
#include "runtime/drivers/host_files.h"
#include "runtime/execution/fibrils/new_fibril.h"

namespace m31::runtime {
namespace {

bool calls_unknown_function(const core::Expr* expr) {
  return expr && (expr->op == core::Op::call_closure || std::ranges::any_of(expr->kids, calls_unknown_function));
}

class CallFingerprint {
 public:
  explicit CallFingerprint(vm::Fibril& fibril) : fibril_(fibril) {}

  std::string of(vm::Slot closure) {
    add_closure(closure);
    while (!pending_.empty()) {
      const vm::Held value = pending_.back();
      pending_.pop_back();
      add_value(value);
    }
    for (const syntax::Fingerprint& function : functions_) text_ += function.hex();
    return syntax::hash_bytes(text_).hex();
  }

 private:
  void add_closure(vm::Slot closure) {
    if (!closures_.insert(closure).second) return;
    const core::FnInstance& function = *code_of(closure)->instance;
    for (const core::FnInstance* const each : functions_reached_by(function))
      if (!each->is_of_library && each->node) functions_.insert(syntax::fingerprint(*each->node));
    if (std::ranges::any_of(function.effects,
                            [](std::string_view effect) { return effect == "sh" || effect == "host"; }))
      text_ += working_folder().value_or("");
    for (std::uint32_t i = 0; i < function.capture_count; ++i)
      pending_.push_back(
          {function.locals[function.parameter_count + i].type, vm::as<vm::Closure>(closure)->captures[i]});
    for (const std::string_view symbol : function.globals)
      if (const types::Type* const type = vm::global_type(fibril_, symbol))
        pending_.push_back({type, vm::get_global(fibril_, symbol)});
  }

  // Channels and other handles differ in each run, so values that hold them are left out.
  void add_value(vm::Held value) {
    const types::TypeKind kind = value.type->kind;
    if (value.type->is_ref && !value.value) return;
    if (kind == types::TypeKind::fn) return add_closure(value.value);
    if (kind == types::TypeKind::tuple || kind == types::TypeKind::record) {
      for (std::uint32_t i = 0; i < value.type->args.size(); ++i)
        pending_.push_back({value.type->args[i], vm::field_slot(value.value, i)});
    } else if (const data::Datum datum = vm::read(value.type, value.value); data::conforms(value.type, datum)) {
      std::string bytes;
      data::encode(value.type, datum, bytes);
      text_ += syntax::hash_bytes(bytes).hex();
    }
  }

  vm::Fibril& fibril_;
  std::vector<vm::Held> pending_;
  std::unordered_set<vm::Slot> closures_;
  std::set<syntax::Fingerprint> functions_;
  std::string text_;
};

}  // namespace

bool can_use_agents(vm::Slot closure) {
  const core::FnInstance& function = *code_of(closure)->instance;
  const auto chooses_node = [](const core::FnInstance* each) {
    return each->is_of_library && (each->name == "sh.task" || each->name == "python_calls._spread");
  };
  if (std::ranges::any_of(functions_reached_by(function), chooses_node)) return true;
  return std::ranges::all_of(function.effects,
                             [](std::string_view effect) { return effect == "clock" || effect == "random"; }) &&
         std::ranges::none_of(functions_reached_by(function), calls_unknown_function, &core::FnInstance::body);
}

std::string fingerprint_of_call(vm::Fibril& fibril, vm::Slot closure) { return CallFingerprint(fibril).of(closure); }

}  // namespace m31::runtime
