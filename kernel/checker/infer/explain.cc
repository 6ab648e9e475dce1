// explain(flow): the plan of a pipeline, as text. The pipeline is checked and not run: only the source at its head is opened, which
// reads nothing, and asked what it is (explain.stream); what the words after it will do is known when the program is checked. Of
// fs.search the store tells its own plan.
#include <algorithm>

#include "kernel/checker/infer/group_fusion.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/infer/read_consistency.h"
#include "kernel/syntax/printer.h"
#include "kernel/types/local_read.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

const Expr& last_of(const Expr& expr) { return expr.op == Op::block && !expr.kids.empty() ? last_of(*expr.kids.back()) : expr; }

// Sources that can be opened for what they are, without an effect that anybody sees.
bool opens_lazily(const Expr& expr) {
  constexpr std::string_view lazy[] = {"fs.records", "host.files", "host.filesOf", "http.files", "stdin", "stored.files"};
  if (expr.op == Op::host) return std::find(std::begin(lazy), std::end(lazy), core::without_consistency(expr.text)) != std::end(lazy);
  return expr.op == Op::local || expr.op == Op::global;
}

// `count` and `freq` of strings are functions of the library, but a native word does their work.
bool is_native_word(const Expr& call) {
  if (call.op != Op::call || !call.callee->is_of_library || call.kids.size() != 1) return call.op == Op::native;
  return (call.callee->name == "count" || call.callee->name == "freq") && call.callee->locals[0].type == unary_of(TypeKind::stream, basic(TypeKind::string));
}

std::string on_one_line(std::string text) {
  std::string line;
  for (const char c : text)
    if (c != '\n' && c != ' ') line += c;
    else if (!line.ends_with(' ')) line += ' ';
  return line;
}

// Only flows over files and pipes are split. A list that is written out or looked up in the store is taken to be short.
bool advises_parallel(const Node& source, const Expr& first_step) {
  const Expr& call = last_of(first_step);
  if (call.op != Op::call || !call.callee->is_of_library || call.callee->name != "map") return false;
  return call.kids[0]->type->kind == TypeKind::range || (call.kids[0]->type->kind == TypeKind::list && source.is(Kind::name));
}

// The words of one pass, as they are put together.
struct Pass {
  std::string native, in_vm;               // texts of stages, `|` between them
  void add(std::string text, bool is_native) {
    std::string& to = is_native && in_vm.empty() ? native : in_vm;
    to += (to.empty() ? "" : " | ") + std::move(text);
  }
  bool empty() const { return native.empty() && in_vm.empty(); }
  std::string text() const {
    if (in_vm.empty()) return native + ": native, one pass over the data as it comes";
    return (native.empty() ? "" : native + ": native; ") + in_vm + ": in the VM, one item at a time";
  }
};

}  // namespace

// `value` opened as a source, as a line of text; null when it is none.
Expr* Inference::explained_source(Expr* value, Span span) {
  const Expr& head = last_of(*value);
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
  if (vars.resolve(value->type)->kind != TypeKind::stream || !opens_lazily(head)) return nullptr;
  return make(Op::concat, text, span, {string_const("source   ", span), native("explain.stream", text, span, {value})});
}

Expr* Inference::explain(std::vector<Arg> args, const Node& node) {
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
    if (steps[i] == last_pushed_down_) first_here = i + 1;

  Expr* head = looked_at(*steps[first_here - 1]);
  const Type* type = known(vars.zonk(head->type), steps[0]->span);
  std::string plan;
  // How a flow is split is only known when its code is made, so the flow goes along in a branch that is never taken (kernel/code/flows/flow_cut.cc).
  std::vector<Expr*> statements;
  Expr* splits = string_const("", node.span);
  if (type->kind == TypeKind::stream && opens_lazily(last_of(*head))) {
    std::uint32_t opened = 0;
    statements.push_back(copy_to_temp(head, opened));
    head = read_local(opened, type, node.span);
    Expr* const unread = block_of({make(Op::box, basic(TypeKind::any), node.span, {whole}), none_const(node.span)}, node.span);
    Expr* const never = if_expr(make(Op::boolean, basic(TypeKind::boolean), node.span), unread, none_const(node.span), unread->type, node.span);
    splits = native("explain.splits", splits->type, node.span, {read_local(opened, type, node.span), never});
  }
  Expr* source = explained_source(head, node.span);
  if (source && space_filters_.size() > filters_before) {
    const SpaceFilter& filter = space_filters_[filters_before];
    if (filter.arguments.size() > 1 && std::ranges::find(steps, filter.call) != steps.end())
      source = make(Op::concat, source->type, node.span, {source, host(with_consistency_of(*filter.records, "fs.explainPages"), source->type, node.span, filter.arguments)});
  }
  const auto line = [&](std::string text) { plan += "\n" + std::move(text); };
  if (!source) plan = "source   " + on_one_line(syntax::print(*steps[0])) + ": " + show(type) +
                      (type->kind == TypeKind::stream ? ", read as its items arrive" : ", computed first, in memory");
  if (first_here > 1 || is_remote_files(*steps[0]))
    plan = "there    " + on_one_line(syntax::print(*steps[first_here - 1])) + "; sent: " + show(type);
  Pass pass;
  for (std::size_t i = first_here; i < steps.size(); ++i) {
    Expr* value = looked_at(*steps[i]);
    const Type* result = known(vars.zonk(value->type), steps[i]->span);
    const bool is_native = is_native_word(last_of(*value));
    const bool was_stream = type->kind == TypeKind::stream, is_stream = result->kind == TypeKind::stream;
    std::string stage = on_one_line(syntax::print((*steps[i])[1]));
    if (was_stream) {
      pass.add(std::move(stage), is_native);
      if (!is_stream) {
        line("pass     " + pass.text() + "; kept: " + kept_by(*steps[i], *whole, show(result)));
        pass = {};
      }
    } else if (is_stream) {
      line("flow     " + stage + ": its items one by one, in memory");
    } else {
      line("then     " + stage + ": " + (is_native ? "native" : "in the VM") + ", in memory -> " + show(result));
      if (i == 1 && advises_parallel(*steps[0], *value)) line("cores    `map` uses one core here; for a slow function, `parallel` uses them all");
    }
    type = result;
  }
  if (!pass.empty()) line("pass     " + pass.text() + "; nothing is kept");
  if (type->kind == TypeKind::stream) line("runs     when something takes from it: a loop, a word like count, or to be shown");
  if (!source) return string_const(plan, node.span);
  statements.push_back(make(Op::concat, basic(TypeKind::string), node.span, {source, string_const(plan, node.span), splits}));
  return block_of(statements, node.span);
}

}  // namespace m31::types
