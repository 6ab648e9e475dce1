#include "kernel/code/flows/flow_cut.h"

#include <algorithm>

#include "kernel/code/flows/flow_joins.h"
#include "kernel/code/flows/flow_report.h"
#include "kernel/code/flows/flow_roles.h"
#include "kernel/code/loop_shape.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;

// How the value of an expression is read, if it is a stream.
struct Reading {
  bool is_here = false;               // It is not kept beyond the expression or loop that reads it.
  const Expr* loop_body = nullptr;    // That loop runs this between two items.
  bool is_by_item = false;            // The reader takes one item at a time, unlike a native word on text.
  const FnInstance* sieve = nullptr;  // The reader is this function, and applying it twice changes nothing.
};

bool assigns_global(const Expr& expr, std::string_view symbol) {
  if ((expr.op == Op::set_global && expr.text == symbol) ||
      (expr.place && expr.place->is_global && expr.place->symbol == symbol))
    return true;
  return std::ranges::any_of(expr.kids, [&](const Expr* kid) { return assigns_global(*kid, symbol); }) ||
         std::ranges::any_of(expr.arms, [&](const core::SelectArm& arm) { return assigns_global(*arm.body, symbol); });
}

// Returns how `expr` reads its first kid, given how its own value is read.
Reading reading_by(const Expr& expr, const Reading& of_result) {
  if (expr.op == Op::for_stream) return {true, expr.kids[1], true};
  const bool is_call = is_library_call(expr);
  if (is_call ? has_role(expr.callee->name, Role::asks_reader) : expr.op != Op::native && expr.op != Op::host)
    return {};
  if (expr.op == Op::native && (expr.text == "rows.source" || expr.text == "stream.isOutput" ||
                                expr.text == "stream.give" || expr.text.starts_with("any.")))
    return {};
  Reading reading{.is_here = true};
  if (expr.type->kind == types::TypeKind::stream) reading = {of_result.is_here, of_result.loop_body};
  if (!is_call) return reading;
  reading.is_by_item = uses_of(*expr.callee->body, 0) == 1 && loops_over_first_parameter(*expr.callee->body);
  if (has_role(expr.callee->name, Role::sieve)) reading.sieve = expr.callee;
  return reading;
}

bool can_run_ahead(const FlowChain& chain, const Reading& reading) {
  if (chain.middle.empty() || !reading.is_here || !is_fresh_source(*chain.head)) return false;
  // Handing over an item costs more than a native stage does, unless that matches a regular expression.
  const auto is_slow = [](const Expr* stage) {
    return is_lazy_stage(*stage) || has_role(stage_name(*stage), Role::matches_regex);
  };
  if (!is_lazy_stage(*chain.middle.back()) && !(reading.is_by_item && std::ranges::any_of(chain.middle, is_slow)))
    return false;
  // Mappers have copies of the globals, so those must not change while the flow runs.
  return !reading.loop_body || std::ranges::none_of(chain.middle, [&](const Expr* stage) {
    return stage->op == Op::call && std::ranges::any_of(stage->callee->globals, [&](std::string_view symbol) {
             return assigns_global(*reading.loop_body, symbol);
           });
  });
}

// `sumBy(.key, .value)` and `count(example)` first ask their stream whether it is a reader, and then call an end.
bool calls_end(const Expr& expr) {
  return is_split_call(expr) || std::ranges::any_of(expr.kids, [](const Expr* kid) { return calls_end(*kid); });
}

class Cutter {
 public:
  Cutter(FlowFunctions& functions, FnInstance& function, Arena& arena)
      : functions_(functions), function_(function), arena_(arena) {}

  const Expr* visit(const Expr& expr, const Reading& reading) {
    if (expr.kids.empty()) return &expr;
    if (expr.op == Op::native && expr.text == "explain.splits") return explained(expr);
    if (is_split_call(expr)) return call_of_end(expr, FlowChain::of(*expr.kids[0]));
    if (expr.type->kind == types::TypeKind::stream)
      if (const FlowChain chain = FlowChain::of(expr); can_run_ahead(chain, reading))
        return call_in_order(expr, chain, reading);
    if (is_explaining_ && is_library_call(expr) && may_be_source(*expr.kids[0]) && calls_end(*expr.callee->body))
      splits_.push_back({FlowChain::of(*expr.kids[0]), &expr});
    return visit_kids(expr, reading);
  }

 private:
  // Most expressions hold no flow, and are not copied.
  const Expr* visit_kids(const Expr& expr, const Reading& reading) {
    Expr* copy = nullptr;
    for (std::size_t i = 0; i < expr.kids.size(); ++i) {
      const Expr& kid = *expr.kids[i];
      Reading of_kid;
      if (kid.type->kind == types::TypeKind::stream && expr.op == Op::block && i + 1 == expr.kids.size())
        of_kid = reading;
      if (kid.type->kind == types::TypeKind::stream && expr.op != Op::block && i == 0)
        of_kid = reading_by(expr, reading);
      const Expr* const visited = visit(kid, of_kid);
      if (visited != &kid)
        copy = ExprBuilder(arena_, function_, expr).with_kids(copy ? *copy : expr, [&](const Expr& each) {
          return &each == &kid ? visited : &each;
        });
    }
    return copy ? copy : &expr;
  }

  ExprBuilder::Kids head_and_arguments(const FlowChain& chain) {
    ExprBuilder::Kids values{visit(*chain.head, {})};
    for (const Expr* argument : FlowFunctions::arguments_of(chain)) values.push_back(visit(*argument, {}));
    return values;
  }

  const Expr* call_of_end(const Expr& call, const FlowChain& written) {
    const ExprBuilder build(arena_, function_, call);
    const FlowChain chain = with_probes(written, function_, arena_);
    const FnInstance& end = *functions_.with_middle(*call.callee, chain);
    const ExprBuilder::Kids values = head_and_arguments(chain);
    const Expr* const first = values.size() == 1 ? values[0] : build.make(Op::make_tuple, end.locals[0].type, values);
    Expr* const made =
        build.with_kids(call, [&](const Expr& kid) { return &kid == call.kids[0] ? first : visit(kid, {}); });
    made->callee = &end;
    splits_.push_back({written, &call});
    return made;
  }

  const Expr* call_in_order(const Expr& stream, const FlowChain& written, const Reading& reading) {
    const FlowChain chain = with_probes(written, function_, arena_);
    const Expr* const made = ExprBuilder(arena_, function_, stream)
                                 .call(*functions_.in_order(chain, reading.sieve), head_and_arguments(chain));
    splits_.push_back({written, nullptr});
    return made;
  }

  // The second argument holds the flow in a branch that is never taken (kernel/checker/infer/explain.cc).
  const Expr* explained(const Expr& native) {
    const Expr* flow = native.kids[1];
    while (flow->op != Op::box) flow = flow->kids[flow->op == Op::if_ ? 1 : 0];
    splits_.clear();
    is_explaining_ = true;
    visit(*flow->kids[0], {.is_here = true, .is_by_item = true});
    const FlowReport report = report_on(*flow->kids[0], splits_);
    const ExprBuilder build(arena_, function_, native);
    const auto text = [&](const std::string& made) { return build.string(arena_.copy(std::string_view(made))); };
    return build.native(native.text, native.type, {native.kids[0], text(report.stages), text(report.remark)});
  }

  FlowFunctions& functions_;
  FnInstance& function_;
  Arena& arena_;
  std::vector<SplitPart> splits_;
  bool is_explaining_ = false;
};

}  // namespace

const Expr* FlowCut::cut(FnInstance& function, const Expr& body, Arena& arena) {
  return Cutter(functions_, function, arena).visit(body, {});
}

}  // namespace m31::code
