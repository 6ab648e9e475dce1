// explain(flow): the plan of a pipeline, as text. The pipeline is checked and not run. The code generator describes it
// (kernel/code/flows/plan_text.h), and gets the program's own text of each step from here. Of fs.search the store tells its own plan.
#include <algorithm>

#include "kernel/checker/infer/inference.h"
#include "kernel/checker/calls/read_consistency.h"
#include "kernel/code/flows/flow_shape.h"
#include "kernel/syntax/printer.h"
#include "kernel/types/local_read.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

std::string on_one_line(std::string text) {
  std::string line;
  for (const char c : text)
    if (c != '\n' && c != ' ') line += c;
    else if (!line.ends_with(' ')) line += ' ';
  return line;
}

}  // namespace

// Returns the store's plan if `value` is a search, and otherwise null.
Expr* Inference::explained_source(Expr* value, Span span) {
  const Expr& head = code::value_of(*value);
  const Type* text = basic(TypeKind::string);
  if (head.op == Op::host && (core::without_consistency(head.text) == "fs.search" || core::without_consistency(head.text) == "fs.count")) {
    std::vector<Expr*> kids;
    if (value->op == Op::block)
      for (const Expr* each : value->kids.first(value->kids.size() - 1)) kids.push_back(const_cast<Expr*>(each));
    std::vector<Expr*> asked;
    for (const Expr* each : head.kids) asked.push_back(const_cast<Expr*>(each));
    kids.push_back(host(with_consistency_of(head, "fs.explain"), text, span, asked));
    return block_of(kids, span);
  }
  return nullptr;
}

Expr* Inference::explain(std::vector<Arg> args, const Node& node) {
  bool runs = false;
  if (args.size() == 2 && args[1].name == "run") {
    const Expr& given = *value_of(args[1]);
    if (given.op != Op::boolean) return error(args[1].span, "`run` must be written as True or False, because a run uses up the stream", "write `run: True`");
    runs = given.integer != 0;
    args.pop_back();
  }
  if (args.size() != 1 || !args[0].node || !args[0].name.empty())
    return error(node.span, "`explain` takes exactly one pipeline", "write `explain(files(\"*.txt\") | words | freq)`");
  const Flow before = flow_;               // nothing is used up by being explained
  const auto looked_at = [&](const Node& each) {
    Expr* value = infer(each);
    flow_ = before;
    return value;
  };
  const std::size_t filters_before = space_filters_.size();
  Expr* const whole = looked_at(*args[0].node);
  if (known(vars.zonk(whole->type), args[0].span)->kind == TypeKind::never) return poison(node.span);
  std::vector<const Node*> steps;          // the head, then each longer pipe
  for (const Node* each = args[0].node;; each = &(*each)[0]) {
    steps.push_back(each);
    if (!each->is(Kind::pipe)) break;
  }
  std::reverse(steps.begin(), steps.end());

  std::size_t first_here = 1;
  for (std::size_t i = 1; i < steps.size(); ++i)
    if (last_pushed_down_ && steps[i]->id == last_pushed_down_->id) first_here = i + 1;

  Expr* head = looked_at(*steps[first_here - 1]);
  const Type* type = known(vars.zonk(head->type), steps[0]->span);
  const Type* const text = basic(TypeKind::string);
  const std::string written = on_one_line(syntax::print(*steps[first_here - 1]));
  std::string line = "source   " + written + ": " + show(type) + (type->kind == TypeKind::stream ? ", read as its items arrive" : ", computed first, in memory");
  if (first_here > 1 || is_remote_files(*steps[0])) line = "there    " + written + "; sent: " + show(type);
  Expr* const search = explained_source(head, node.span);
  Expr* pages = string_const("", node.span);
  if (space_filters_.size() > filters_before) {
    const SpaceFilter& filter = space_filters_[filters_before];
    if (filter.arguments.size() > 1 && std::ranges::find(steps, filter.call) != steps.end())
      pages = host(with_consistency_of(*filter.records, "fs.explainPages"), text, node.span, filter.arguments);
  }
  // A stream is planned as if a loop read all of it.
  const auto read = [&](Expr* flow) {
    const Span nowhere{node.span.begin, node.span.begin};
    return vars.resolve(flow->type)->kind == TypeKind::stream ? call_word("_drained", {flow}, nowhere) : flow;
  };
  std::vector<Expr*> parts{search ? none_const(node.span) : head, search ? search : string_const(line, node.span), pages, string_const("", node.span), read(whole)};
  for (std::size_t i = first_here; i < steps.size(); ++i) parts.push_back(string_const(on_one_line(syntax::print((*steps[i])[1])), steps[i]->span));
  Expr* const plan = make_with(Op::native, text, node.span, parts);
  plan->text = "explain.plan";
  if (!runs) return plan;
  Expr* const report = native("explain.begin", unary_of(TypeKind::stream, basic(TypeKind::any)), node.span, {});
  Expr* const run = native("explain.report", text, node.span, {report, read(infer(*args[0].node))});
  return make(Op::concat, text, node.span, {plan, make(Op::finally_, text, node.span, {run, native("explain.end", basic(TypeKind::none), node.span, {})})});
}

}  // namespace m31::types
