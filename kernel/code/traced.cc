#include "kernel/code/traced.h"

#include <vector>

#include "kernel/checker/library.h"
#include "kernel/code/flows/plan_text.h"
#include "kernel/data/shape.h"

namespace m31::code {

using core::Expr;
using core::FnInstance;
using core::Op;
using types::TypeKind;

namespace {

// Which module of the library a function stands in; empty: the user's own.
std::string_view library_module(const FnInstance& function) {
  return function.source ? types::Library::module_of(*function.source) : std::string_view();
}

class Rewriter {
 public:
  Rewriter(Traced& to, const FnInstance& original)
      : to_(to), original_(original), tells_itself_(library_module(to.function).empty() && to.function.source) {}

  void run() {
    const Expr& original = *to_.function.body;
    std::vector<const Expr*> parts;
    if (tells_itself_) {
      to_.function.locals.resize(2 * original_.locals.size(), {"", types::basic(TypeKind::boolean)});
      for (std::uint32_t i = 0; i < original_.parameter_count + original_.capture_count; ++i) note_assigned(i, original, parts);
      std::vector<const Expr*> said{text_of(to_.function.name, original)};
      for (std::uint32_t i = 0; i < to_.function.parameter_count; ++i)
        said.push_back(read(i, original));
      parts.push_back(tell("trace.enter", said, original));
    }
    parts.push_back(left_with(rewrite(original), original));
    to_.function.body = block(parts, original);
  }

 private:
  static bool has_value(const types::Type* type) { return type->kind != TypeKind::none && type->kind != TypeKind::never; }

  Expr* make(Op op, const types::Type* type, const Expr& like, const std::vector<const Expr*>& kids = {}) {
    Expr* made = to_.arena.make<Expr>();
    made->op = op;
    made->type = type;
    made->span = like.span;
    made->kids = to_.arena.copy(kids);
    return made;
  }
  const Expr* text_of(std::string_view text, const Expr& like) {
    Expr* made = make(Op::string, types::basic(TypeKind::string), like);
    made->text = to_.arena.copy(text);
    return made;
  }
  const Expr* read(std::uint32_t local, const Expr& like) {
    Expr* made = make(Op::local, to_.function.locals[local].type, like);
    made->index = local;
    return made;
  }
  // A new local with the value of `value`, by a statement.
  const Expr* keep(const Expr* value, std::uint32_t& local) {
    local = static_cast<std::uint32_t>(to_.function.locals.size());
    to_.function.locals.push_back({"", value->type});
    Expr* set = make(Op::set_local, types::basic(TypeKind::none), *value, {value});
    set->index = local;
    return set;
  }
  const Expr* tell(std::string_view what, const std::vector<const Expr*>& said, const Expr& like) {
    Expr* made = make(Op::host, types::basic(TypeKind::none), like, said);
    made->text = what;
    made->integer = 1;
    return made;
  }
  const Expr* block(const std::vector<const Expr*>& parts, const Expr& like) {
    return parts.size() == 1 ? parts[0] : make(Op::block, parts.back()->type, like, parts);
  }
  // `value`, and it is told that the function returns it.
  const Expr* left_with(const Expr* value, const Expr& like) {
    if (!tells_itself_ || value->type->kind == TypeKind::never) return value;
    if (!has_value(value->type)) return block({value, tell("trace.leave", {}, like), make(Op::none, types::basic(TypeKind::none), like)}, like);
    std::uint32_t local = 0;
    const Expr* set = keep(value, local);
    return block({set, tell("trace.leave", {read(local, like)}, like), read(local, like)}, like);
  }

  const Expr* set_flag(std::uint32_t local, bool has_value, const Expr& like) {
    Expr* const flag = make(Op::boolean, types::basic(TypeKind::boolean), like);
    flag->integer = has_value;
    Expr* const set = make(Op::set_local, types::basic(TypeKind::none), like, {flag});
    set->index = static_cast<std::uint32_t>(original_.locals.size()) + local;
    return set;
  }
  // If several locals have the same name, the debugger shows the one that was assigned last.
  void note_assigned(std::uint32_t local, const Expr& like, std::vector<const Expr*>& statements) {
    if (!is_kept_when_traced(original_, local)) return;
    for (std::uint32_t i = 0; i < original_.locals.size(); ++i)
      if (original_.locals[i].name == original_.locals[local].name) statements.push_back(set_flag(i, i == local, like));
  }
  const Expr* after_assigning(std::uint32_t local, const Expr* body) {
    std::vector<const Expr*> parts;
    note_assigned(local, *body, parts);
    parts.push_back(body);
    return block(parts, *body);
  }

  const Expr* rewrite(const Expr& expr);
  const core::Place* rewrite(const core::Place& place);

  Traced& to_;
  const FnInstance& original_;
  const bool tells_itself_;
};

const core::Place* Rewriter::rewrite(const core::Place& place) {
  std::vector<core::Step> steps(place.steps.begin(), place.steps.end());
  for (core::Step& step : steps)
    if (step.key) step.key = rewrite(*step.key);
  auto* copy = to_.arena.make<core::Place>(place);
  copy->steps = to_.arena.copy(steps);
  return copy;
}

const Expr* Rewriter::rewrite(const Expr& expr) {
  if (is_explain(expr)) return rewrite(*plan_text(expr, nullptr, to_.function, to_.arena));
  std::vector<const Expr*> kids;
  for (const Expr* kid : expr.kids) kids.push_back(rewrite(*kid));
  std::vector<core::SelectArm> arms(expr.arms.begin(), expr.arms.end());
  for (core::SelectArm& arm : arms) {
    arm.channel = rewrite(*arm.channel);
    if (arm.value) arm.value = rewrite(*arm.value);
    arm.body = rewrite(*arm.body);
    if (arm.kind == core::SelectArm::Kind::receive && arm.local != UINT32_MAX)
      arm.body = block({tell("trace.received", {read(arm.local, expr)}, expr), after_assigning(arm.local, arm.body)}, expr);
  }
  const bool is_loop = expr.op == Op::for_range || expr.op == Op::for_list || expr.op == Op::for_map || expr.op == Op::for_stream ||
                       expr.op == Op::for_receiver;
  if (is_loop || expr.op == Op::try_) kids[1] = after_assigning(expr.index, kids[1]);
  if (expr.op == Op::for_map && expr.integer >= 0) kids[1] = after_assigning(static_cast<std::uint32_t>(expr.integer), kids[1]);
  if (expr.op == Op::return_ && !kids.empty()) kids[0] = left_with(kids[0], expr);
  if (expr.op == Op::for_receiver) kids[1] = block({tell("trace.received", {read(expr.index, expr)}, expr), kids[1]}, expr);
  std::uint32_t sent = 0;
  const Expr* kept = nullptr;
  if (expr.op == Op::host && expr.text == "chan.send" && kids.size() == 2 && has_value(kids[1]->type)) {
    std::uint32_t end = 0;               // first the end, then the value, as it was
    const Expr* kept_end = keep(kids[0], end);
    const Expr* kept_value = keep(kids[1], sent);
    kept = block({kept_end, kept_value}, expr);
    kids = {read(end, expr), read(sent, expr)};
  }
  Expr* copy = to_.arena.make<Expr>(expr);
  copy->site = 0;
  copy->kids = to_.arena.copy(kids);
  copy->arms = to_.arena.copy(arms);
  if (expr.place) copy->place = rewrite(*expr.place);
  if (kept) return block({kept, copy, tell("trace.sent", {read(sent, expr)}, expr), make(Op::none, types::basic(TypeKind::none), expr)}, expr);
  if (expr.op == Op::host && expr.text == "chan.recv" && has_value(expr.type)) {
    std::uint32_t local = 0;
    const Expr* set = keep(copy, local);
    return block({set, tell("trace.received", {read(local, expr)}, expr), read(local, expr)}, expr);
  }
  std::vector<const Expr*> parts{copy};
  if (expr.op == Op::set_local && expr.type->kind == TypeKind::none) note_assigned(expr.index, expr, parts);
  if (is_loop && expr.type->kind == TypeKind::none && is_kept_when_traced(original_, expr.index)) parts.push_back(set_flag(expr.index, false, expr));
  return block(parts, expr);
}

}  // namespace

bool traces_what_it_calls(const FnInstance& function) {
  return (function.name == "trace" || function.name == "_debugged") && library_module(function) == "output";
}

bool is_kept_when_traced(const FnInstance& original, std::uint32_t local) {
  return local < original.locals.size() && !original.locals[local].name.empty() && original.source && library_module(original).empty() &&
         data::is_storable(original.locals[local].type);
}

Traced::Traced(const FnInstance& original) : function(original) { Rewriter(*this, original).run(); }

}  // namespace m31::code
