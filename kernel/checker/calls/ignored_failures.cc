#include "kernel/checker/calls/ignored_failures.h"

#include <algorithm>

namespace m31::types {
namespace {

struct ResultCheck {
  std::string_view function, module, check;
};
constexpr ResultCheck result_checks[] = {{"fs.merge", "fs", "_requireMerged"},
                                         {"host.copy", "remote_files", "_requireCopied"},
                                         {"sh.each", "remote_programs", "_requireAllOk"},
                                         {"sh.run", "remote_programs", "_requireOk"}};
constexpr int result_depth_max = 12;

// With `ok:`, `sh.run` raises by itself, and the statuses that it returns are accepted. Named arguments are evaluated
// by the block around the call.
bool is_given_ok(const Expr& call, const Expr* block) {
  const auto& locals = call.callee->locals;
  const auto at = static_cast<std::size_t>(std::ranges::find(locals, "ok", &core::Local::name) - locals.begin());
  if (at >= call.kids.size()) return false;
  const Expr* ok = call.kids[at];
  for (std::size_t i = 0; block && ok->op == Op::local && i < block->kids.size(); ++i)
    if (block->kids[i]->op == Op::set_local && block->kids[i]->index == ok->index) ok = block->kids[i]->kids[0];
  return (ok->op == Op::box ? ok->kids[0] : ok)->op != Op::none;
}

// Follows a value to the call that has made it, also through the program's functions that only pass it on.
const ResultCheck* check_of_result(const Expr* value, const Type* type, const Expr* block = nullptr, int depth = 0) {
  if (!value || value->type != type || depth > result_depth_max) return nullptr;
  const auto kids = value->kids;
  if (value->op == Op::block && kids.size() > 1) {
    const Expr *const last = kids.back(), *const before = kids[kids.size() - 2];
    const bool is_held = last->op == Op::local && before->op == Op::set_local && before->index == last->index;
    return check_of_result(is_held ? before->kids[0] : last, type, value, depth + 1);
  }
  if (value->op == Op::if_) {
    const ResultCheck* const check = check_of_result(kids[1], type, nullptr, depth + 1);
    return check == check_of_result(kids[2], type, nullptr, depth + 1) ? check : nullptr;
  }
  const core::FnInstance* const callee = value->op == Op::call ? value->callee : nullptr;
  if (!callee && value->op != Op::host) return nullptr;
  if (callee && !(callee->source && callee->source->name().starts_with("m31/")))
    return check_of_result(callee->body, type, nullptr, depth + 1);
  const std::string_view name = callee ? std::string_view(callee->name) : value->text;
  const auto* const found = std::ranges::find(result_checks, name, &ResultCheck::function);
  return found == std::end(result_checks) || (callee && name == "sh.run" && is_given_ok(*value, block)) ? nullptr
                                                                                                        : found;
}

}  // namespace

Expr* raising_ignored_failure(Inference& in, const syntax::Node& statement, Expr* value) {
  const ResultCheck* const found = value->type->kind == TypeKind::none ? nullptr : check_of_result(value, value->type);
  if (!found) return value;
  std::vector<Arg> args{{.value = value, .span = statement.span}};
  return in.call_overloads(in.functions_named(found->check, in.context, in.checker.library.find(found->module), args),
                           args, statement, statement.span);
}

}  // namespace m31::types
