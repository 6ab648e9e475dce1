// Assignments that do not reach whom they seem to be for: a function that has captured the name before, the top level.
#include <algorithm>

#include "kernel/checker/advice/lost_changes.h"
#include "kernel/checker/infer/inference.h"

namespace m31::types {

// A function reads a top-level name when it is called, and has a copy of a local one from when it was made.
void Inference::check_captured_writes() {
  if (!reporter.is_users_text()) return;
  const auto check = [&](const Var& holder, std::string_view captured, const std::string& function) {
    const std::uint32_t made_at = holder.declared.begin;
    const auto is_missed = [&](const Write& write) {
      if (write.var->name != captured || write.var->declared.begin > made_at || write.span.begin <= made_at)
        return false;
      const auto loop = std::ranges::upper_bound(write.loops, made_at);  // runs again without making the function anew
      const std::uint32_t from = loop == write.loops.end() ? write.span.end : *loop;
      return std::ranges::any_of(holder.reads, [&](std::uint32_t read) { return read >= from; });
    };
    const auto missed = std::ranges::find_if(writes_, is_missed);
    if (missed == writes_.end()) return;
    const std::string name(captured);
    reporter
        .warn(missed->span,
              "`" + function + "` does not see this change: it has a copy of `" + name + "` from when it was defined",
              "pass `" + name + "` to `" + function + "` as an argument")
        .notes.push_back({context.source, holder.declared, "the function is defined here"});
  };
  for (const Var& var : var_store_) {
    if (var.origin != Var::Origin::plain) continue;
    const Type* type = vars.resolve(var.type);
    if (const std::size_t at = var.name.find('@'); at != std::string::npos) {  // what a nested function has captured
      if (const std::string function = var.name.substr(at + 1);
          !function.empty() && (function[0] < '0' || function[0] > '9'))
        check(var, std::string_view(var.name).substr(0, at), function);
    } else if (is_template(type) && template_of(type)->context.identity == context.identity) {
      for (const Capture& capture : template_of(type)->captures) check(var, capture.name, var.name);
    }
  }
}

// `count = count + 1` in a function makes a local, and `row = rows[0]` makes a copy.
void Inference::check_shadowing_writes() {
  if (!reporter.is_users_text()) return;
  const Node* code = instance.def ? instance.def->node : instance.lambda ? instance.lambda->node : context.root;
  if (code) warn_of_decrements(reporter, *code);
  // At a prompt, a later cell may still read a top-level variable.
  if (code && reporter.error_count() == 0 && !(is_cell_ && checker.environment.at_prompt)) {
    std::vector<std::uint32_t> written;
    written.reserve(writes_.size());
    for (const Write& write : writes_) written.push_back(write.span.begin);
    warn_of_changed_copies(reporter, *code, std::move(written));
  }
  if (is_cell_ || !context.module->name.empty()) return;
  for (const Write& write : writes_) {
    const Var& var = *write.var;
    const bool is_first_alone = write.span.begin == var.declared.begin && write.span.end > var.declared.end;
    if (var.origin != Var::Origin::plain || !is_first_alone || !var.reads.empty() ||
        !checker.globals.contains(var.name))
      continue;
    if (vars.resolve(var.type)->kind == TypeKind::never || reporter.error_count() > 0) continue;
    reporter.warn(
        write.span,
        "this assigns to a local variable that is never read; the top-level `" + var.name + "` is not changed",
        "return the new value, and assign it at top level");
  }
}

}  // namespace m31::types
