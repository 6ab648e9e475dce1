// Part of the Inliner: `for x in stdin | map(f) | filter(p): ..` as one loop over stdin. A function that gives items is copied to where they are
// read, and each `give` becomes the body of that loop: the same steps in the same order as when the two take turns, without frames that
// come and go. So it is with a word of the library that goes through a stream it is given, `.. | sum`, and with count.
//
// Not where the body leaves its loop, nor where a function gives in more than two places, ends early or catches errors: those take turns.
#include <algorithm>

#include "kernel/code/flows/plan_text.h"
#include "kernel/code/inliner.h"
#include "kernel/code/loop_shape.h"
#include "kernel/code/purity.h"

namespace m31::code {

using core::Expr;
using core::FnInstance;
using core::Op;
using types::TypeKind;

namespace {

constexpr std::uint32_t joined_nodes_max = 80, duplicated_nodes_max = 240;
constexpr std::size_t joined_depth_max = 16;

struct Joined {
  std::uint32_t nodes = 0, gives = 0;
};

bool can_join(const Expr& expr, Joined& found) {
  if (is_parts_loop(expr)) return true;
  if (++found.nodes > joined_nodes_max || is_explain(expr)) return false;
  if (gives_item(expr)) ++found.gives;
  else if (expr.op != Op::for_stream && stays_in_its_function(expr.op)) return false;
  if (expr.place)
    for (const core::Step& step : expr.place->steps)
      if (step.key && !can_join(*step.key, found)) return false;
  return std::all_of(expr.kids.begin(), expr.kids.end(), [&](const Expr* kid) { return can_join(*kid, found); });
}

bool gives(const Expr& expr) {
  return gives_item(expr) || std::any_of(expr.kids.begin(), expr.kids.end(), [](const Expr* kid) { return gives(*kid); });
}

// A function such as `chunk` gives once in its loop and once after it, so the code that takes an item is needed twice.
bool can_duplicate(const Expr& taker, std::uint32_t& nodes) {
  if (++nodes > duplicated_nodes_max || taker.place || (taker.op != Op::host && stays_in_its_function(taker.op))) return false;
  return std::ranges::all_of(taker.kids, [&](const Expr* kid) { return can_duplicate(*kid, nodes); });
}

bool makes_stream(const Expr& expr) {
  return expr.op == Op::call && expr.type->kind == TypeKind::stream && expr.callee->body && gives(*expr.callee->body);
}

}  // namespace

bool Inliner::is_read_once(const Expr& call, const Expr& body, std::uint32_t i) {
  if (!makes_stream(*call.kids[i]) || uses_of(body, i) != 1) return false;
  return std::all_of(call.kids.begin(), call.kids.end(), [&](const Expr* kid) { return kid == call.kids[i] || is_pure(*kid); });
}

// The body of what `call` calls, with `taker` where it gives an item to the variable `item`. Null: it stays a call. What the call is given
// has been rewritten.
const Expr* Inliner::joined(const Expr& call, const Expr* taker, std::uint32_t item) {
  const FnInstance& callee = *call.callee;
  if (!callee.body || callee.capture_count > 0 || callee.parameter_count == 0 || call.kids.size() != callee.parameter_count) return nullptr;
  if (stack_.size() > joined_depth_max || std::find(stack_.begin(), stack_.end(), &callee) != stack_.end()) return nullptr;
  if (std::find(callee.is_var.begin(), callee.is_var.end(), true) != callee.is_var.end()) return nullptr;
  Joined found;
  if (!can_join(*callee.body, found)) return nullptr;
  if (found.gives != (taker ? 1u : 0u) && !(taker && found.gives == 2 && can_duplicate(*taker, found.nodes))) return nullptr;
  if (!loops_over_first_parameter(*callee.body) || uses_of(*callee.body, 0) != 1) return nullptr;
  if (!std::all_of(call.kids.begin() + 1, call.kids.end(), [](const Expr* kid) { return is_pure(*kid); })) return nullptr;
  if (added_ + found.nodes > added_nodes_max || to_.function.locals.size() + callee.locals.size() > original_.locals.size() + locals_max)
    return nullptr;
  added_ += found.nodes;

  Frame frame;
  frame.site = static_cast<std::uint32_t>(to_.sites.size());
  to_.sites.push_back({&callee, call.site, call.span.begin});
  frame.taker = taker;
  frame.copies_taker = found.gives == 2;
  frame.item = item;
  frame.arguments.resize(callee.locals.size());
  frame.locals.resize(callee.locals.size());
  frame.arguments[0] = call.kids[0];
  std::vector<const Expr*> statements;
  for (std::uint32_t i = 1; i < callee.locals.size(); ++i) {
    const Expr* argument = i < callee.parameter_count ? call.kids[i] : nullptr;
    if (argument && is_constant(*argument) && argument->type == callee.locals[i].type && !changes(*callee.body, i)) {
      frame.arguments[i] = argument;
      continue;
    }
    frame.locals[i] = fresh_local(callee.locals[i].type);
    to_.function.locals.back().name = callee.locals[i].name;
    if (argument) statements.push_back(set_local(frame.locals[i], argument));
  }
  stack_.push_back(&callee);
  statements.push_back(rewrite(*callee.body, &frame));
  stack_.pop_back();
  return make(Op::block, statements.back()->type, call, statements);
}

// `expr`, whose kids have been rewritten, reads a stream. Null: as it is.
const Expr* Inliner::reads_joined(const Expr& expr) {
  const types::Type* none = types::basic(TypeKind::none);
  if (expr.kids.empty() || !makes_stream(*expr.kids[0])) return nullptr;
  const Expr& stream = *expr.kids[0];
  if (expr.op == Op::for_stream) {
    if (leaves_loop(*expr.kids[1])) return nullptr;
    const Expr* loop = joined(stream, expr.kids[1], expr.index);
    return loop ? make(Op::block, none, expr, {loop, make(Op::none, none, expr, {})}) : nullptr;
  }
  if (expr.op == Op::call) return expr.type == expr.callee->result && expr.callee->body->type == expr.type ? joined(expr, nullptr, 0) : nullptr;
  if (expr.op != Op::native || expr.text != "count.stream") return nullptr;
  const std::uint32_t total = fresh_local(expr.type), item = fresh_local(stream.type->args[0]);
  Expr* one = make(Op::integer, expr.type, expr, {});
  one->integer = 1;
  Expr* more = make(Op::prim, expr.type, expr, {read(total, expr), one});
  more->index = static_cast<std::uint32_t>(core::Prim::int_add);
  const Expr* loop = joined(stream, set_local(total, more), item);
  if (!loop) return nullptr;
  return make(Op::block, expr.type, expr, {set_local(total, make(Op::integer, expr.type, expr, {})), loop, read(total, expr)});
}

}  // namespace m31::code
