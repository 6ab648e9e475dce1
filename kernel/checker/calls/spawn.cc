// Fibrils: spawn, PARENT.
#include <algorithm>

#include "kernel/checker/infer/carried.h"
#include "kernel/checker/calls/code_arguments.h"
#include "kernel/checker/infer/confined_functions.h"
#include "kernel/checker/calls/ignored_arguments.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/advice/local_effects.h"
#include "kernel/checker/calls/spawn_options.h"
#include "kernel/checker/infer/visible_names.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

Expr* Inference::parent_end(std::uint32_t which, Span span) {
  Expr* expr = make(Op::parent, basic(TypeKind::never), span);
  expr->index = which;
  return expr;
}

Expr* Inference::parent_call(std::string_view name, std::vector<Arg> args, const Node& node, Span name_span) {
  Span span{node.span.begin, node.span.begin + 6};
  if (is_cell_ && lambda_depth_ == 0) {
    for (Arg& arg : args) value_of(arg);
    return error(span, "PARENT is not available in the session's main fibril", "use PARENT only in a spawned function");
  }
  instance.uses_parent = true;
  instance.effects.insert("chan");
  instance.effects.insert("PARENT");
  if (name == "send") {
    if (args.size() != 1) return error(name_span, "PARENT.send takes one value, found " + std::to_string(args.size()), "send a tuple: `PARENT.send((a, b))`");
    refuse_argument_names(*this, "PARENT.send", args);
    Expr* value = value_of(args[0]);
    if (vars.resolve(value->type)->kind == TypeKind::never) return block_of({value, poison(node.span)}, node.span);
    Expr* send = host("chan.send", basic(TypeKind::none), node.span, {parent_end(0, span), value});
    send->integer = 1;
    sends_.push_back(send);
    return send;
  }
  if (name == "recv") {
    if (!args.empty()) return error(name_span, "PARENT.recv takes no arguments", "write `PARENT.recv()`");
    if (!in_) in_ = vars.fresh();
    Expr* end = parent_end(1, span);
    end->type = unary_of(TypeKind::receiver, in_);
    return host("chan.recv", in_, node.span, {end});
  }
  for (Arg& arg : args) value_of(arg);
  std::string near = nearest(name, {"send", "recv"});
  return error(name_span, "PARENT has no method `" + std::string(name) + "`", near.empty() ? "its methods are `send` and `recv`" : "did you mean `" + near + "`?",
               near.empty() ? std::vector<syntax::Edit>{} : std::vector<syntax::Edit>{{name_span, near}});
}

// Calling a function that speaks to PARENT: it is the caller's.
void Inference::use_parent_of(Instance* callee, Span span) {
  if (!callee->uses_parent) return;
  if (is_cell_ && lambda_depth_ == 0) {
    error(span, "`" + callee->shown + "` uses PARENT, which is not available in the session's main fibril", "spawn it: `sys.spawn(f, [..])`");
    return;
  }
  instance.uses_parent = true;
  instance.effects.insert("PARENT");
  if (callee->out->kind != TypeKind::never) sent_.push_back(callee->out);
  if (callee->in->kind != TypeKind::never) {
    if (!in_) in_ = vars.fresh();
    if (!vars.unify(in_, callee->in))
      error(span, "`" + callee->shown + "` receives " + show(callee->in) + " from PARENT, but " + show(in_) + " is received here");
  }
}

Expr* Inference::call_spawn(std::vector<Arg> args, const Node& node, Expr* box) {
  if (args.empty()) return error(node.span, "sys.spawn takes a function and the list of its arguments", "write `sys.spawn(f, [x])`");
  std::vector<Arg> inner;
  const bool has_list = args.size() > 1 && (!SpawnOptions::is_known(args[1].name) || (args[1].node && args[1].node->is(Kind::list)));
  if (has_list) {
    const Node* list = args[1].node;
    if (!list || !list->is(Kind::list)) {
      for (Arg& arg : args) value_of(arg);
      return error(args[1].span, "the arguments of a spawned function must be a list literal", "write `sys.spawn(f, [x, y])`");
    }
    for (const Node* each : list->kids) inner.push_back({.node = each, .span = each->span});
  }
  SpawnOptions options(*this, box != nullptr);
  for (std::size_t i = has_list ? 2 : 1; i < args.size(); ++i) options.add(args[i]);
  if (!box) box = options.value(node.span);
  if (args[0].value) return spawn_value(args[0].value, std::move(inner), node, args[0].span, box);
  return spawn_call(*args[0].node, std::move(inner), node, box);
}

static Template function_template(std::string_view name, Context context, const LocalFns* local_fns) {
  context.local_fns = local_fns;
  const std::string identity = "fn " + context.module->name + "." + std::string(name);
  return {.kind = Template::Kind::named, .identity = identity, .context = std::move(context), .name = std::string(name)};
}

Expr* Inference::spawn_call(const Node& callee, std::vector<Arg> args, const Node& node, Expr* box) {
  if (callee.is(Kind::name) && !lookup(callee.text)) {
    // A name in call position: a value that cannot be called hides no function.
    auto global = checker.globals.find(callee.text);
    bool hidden = global != checker.globals.end() && !is_callable(global->second.type) && !visible_functions(*this, callee.text, nullptr, {}).empty();
    if (hidden)
      return spawn_value(template_value(function_template(callee.text, context, local_fns_), callee.span), std::move(args), node, callee.span, box);
  }
  return spawn_value(infer(callee), std::move(args), node, callee.span, box);
}

Expr* Inference::infer_spawn(const Node& node) {
  // The library uses this form where it can do without a fibril, so there the capability is only checked at run time.
  if (!context.module->is_library && !use_capability("sys", {node.span.begin, node.span.begin + 5})) return poison(node.span);
  std::vector<Arg> args = args_of(node[0], 1);
  const auto on = std::ranges::find(args, "on", &Arg::name);
  // A function that has a parameter `on` gets it.
  const std::size_t box_uses = box_uses_.size();
  const bool is_wish = on != args.end() && try_inferring([&] { return spawn_written(node, args, nullptr); }).has_errors;
  box_uses_.resize(box_uses);
  SpawnOptions options(*this, false);
  if (is_wish) options.add(*on);
  if (is_wish) args.erase(on);
  return spawn_written(node, std::move(args), options.value(node.span));
}

Expr* Inference::spawn_written(const Node& node, std::vector<Arg> args, Expr* wish) {
  const Node& call = node[0];
  if (call.is(Kind::call)) return spawn_call(call[0], std::move(args), node, wish);
  if (Qualifier qualifier = qualifier_of(call[0])) return spawn_value(qualified(qualifier, call.text, call, call.span), std::move(args), node, call.span, wish);
  if (call.text.starts_with('_') && visible_functions(*this, call.text, nullptr, {}).empty() && try_inferring([&] { return infer(call); }).has_errors)
    return infer(call);
  args.insert(args.begin(), {.node = &call[0], .span = call[0].span});
  return spawn_value(template_value(function_template(call.text, context, local_fns_), call.span), std::move(args), node, call.span, wish);
}

// The child runs `callee(args)`. When that is one plain call, its instance is spawned; else one around it.
Expr* Inference::spawn_value(Expr* callee, std::vector<Arg> args, const Node& node, Span callee_span, Expr* box) {
  instance.effects.insert("chan");
  const Type* type = known(callee->type, callee_span);
  if (type->kind == TypeKind::any) {               // what it holds is seen before the fibril begins
    callee = bind_held(callee, args, callee_span);
    if (!callee) return poison(node.span);
    type = callee->type;
    args.clear();
  }
  std::vector<Expr*> values;
  bool poisoned = type->kind == TypeKind::never;
  for (std::size_t i = 0; i < args.size(); ++i) {
    const Type* expected = type->kind == TypeKind::fn && i + 1 < type->args.size() ? type->args[i] : nullptr;
    values.push_back(value_of(args[i], expected));
    const Type* of = vars.zonk(values.back()->type);
    poisoned |= of->kind == TypeKind::never;
    if (vars.is_open(of)) {
      unknown_.push_back({args[i].span, "cannot infer the element type of this value, which the spawned function needs",
                          "declare the type where the value is created: `x: List[Int] = []`"});
      poisoned = true;
    } else if (!is_sendable(vars.runtime(of))) {
      error(args[i].span, "a value of type " + show(of) + " cannot be sent to another fibril");
      poisoned = true;
    }
  }
  if (poisoned || !convert_for_spawn(*this, type, args)) return poison(node.span);
  for (std::size_t i = 0; i < args.size(); ++i) values[i] = args[i].value;
  if (is_template(type) && !check_carried(*this, template_of(type)->captures, callee_span)) return poison(node.span);
  if (!is_callable(type)) return error(callee_span, "a value of type " + show(type) + " cannot be spawned", "sys.spawn takes a function");

  // What the instance around the call takes: the arguments, then what the function has with it.
  std::vector<const Type*> params;
  std::vector<Expr*> kids = values;
  for (Expr* value : values) params.push_back(vars.zonk(value->type));
  std::vector<Expr*> before;
  std::size_t captured = 0;
  if (is_template(type)) {
    const Template& called = *template_of(type);
    captured = called.captures.size();
    std::uint32_t local = 0;
    bool direct = callee->op == Op::make_tuple;
    if (must_be_evaluated(*this, *callee)) before.push_back(callee);
    if (captured && !direct) before.push_back(copy_to_temp(callee, local));
    for (std::size_t i = 0; i < captured; ++i) {
      params.push_back(called.captures[i].type);
      if (direct) {
        kids.push_back(const_cast<Expr*>(callee->kids[i]));
        continue;
      }
      kids.push_back(read_field(read_local(local, type, node.span), i, called.captures[i].type));
    }
  } else {
    params.push_back(type);
    kids.push_back(callee);
  }
  std::string key = "spawn ";
  add_type_key(key, type);
  for (const Type* each : params) add_type_key(key, each);
  std::string local_identity = is_template(type) ? template_of(type)->identity : encode_type(type);
  for (std::size_t i = 0; i < args.size(); ++i) {
    const std::string named = args[i].name.empty() ? "" : " " + std::to_string(i) + std::string(args[i].name);
    key += named;
    local_identity += named;
  }
  for (const Type* each : params)
    local_identity += "," + (is_template(each) ? template_of(each)->identity : encode_type(vars.runtime(each)));
  // A literal stands in the instance around the call: as what the call makes of it, an Int or a Float.
  for (Expr* value : values) {
    if (!is_int_literal(value)) continue;
    key += "#" + std::to_string(value->integer);
    local_identity += "#" + std::to_string(value->integer);
  }
  std::size_t uses_before = instance.uses.size();
  auto infer_around = [&](Instance* made, bool sends) -> Expr* {
    made->params = params;
    made->shown = made->core->name.substr(0, made->core->name.rfind('.'));
    made->context = context;
    made->context.local_fns = local_fns_;
    made->context.identity = "spawn-" + syntax::hash_bytes(local_identity).hex();
    made->begin_made();
    made->uses_parent = false;
    made->in = made->out = basic(TypeKind::never);
    made->user = &instance;
    made->used_in = context.source;
    made->used_at = callee_span;
    Inference inner(checker, *made);
    Expr* called = nullptr;
    inner.run_made([&](Inference& in) {
      Expr* inner_callee = nullptr;
      if (is_template(type)) {
        std::vector<Expr*> captures;
        for (std::size_t i = 0; i < captured; ++i)
          captures.push_back(in.read_local(static_cast<std::uint32_t>(values.size() + i), params[values.size() + i], callee_span));
        inner_callee = captures.empty() ? in.make(Op::none, type, callee_span) : in.make_with(Op::make_tuple, type, callee_span, captures);
      } else {
        inner_callee = in.read_local(static_cast<std::uint32_t>(values.size()), type, callee_span);
      }
      std::vector<Arg> inner_args(values.size());
      for (std::size_t i = 0; i < values.size(); ++i) {
        Expr* value = is_int_literal(values[i]) ? in.int_const(values[i]->integer, args[i].span)
                                                : in.read_local(static_cast<std::uint32_t>(i), params[i], args[i].span);
        inner_args[i] = {.value = value, .name = args[i].name, .span = args[i].span};
      }
      Node* as_call = checker.arena.make<Node>(Node{.kind = Kind::call, .span = callee_span});
      called = in.apply(inner_callee, inner_args, *as_call, callee_span);
      const Type* result = in.vars.resolve(called->type);
      if (!sends || result->kind == TypeKind::none || result->kind == TypeKind::never) return called;
      // The result is the last message; as it is not what the channel carries, it is made one here.
      Expr* value = called;
      if (result->kind == TypeKind::any || without_none(result) != result) {
        std::uint32_t kept = 0;
        Expr* keep = in.copy_to_temp(value, kept);
        Access whole{result, [&in, kept, result, &node] { return in.read_local(kept, result, node.span); }};
        Access part;
        in.narrowed(whole, without_none(result), part, node.span);
        Expr* send = in.host("chan.send", basic(TypeKind::none), node.span, {in.parent_end(0, node.span), part.make()});
        in.sends_.push_back(send);
        Expr* test = in.prim(Prim::is_none, basic(TypeKind::boolean), node.span, {whole.make()});
        return in.block_of({keep, in.if_expr(test, in.none_const(node.span), send, basic(TypeKind::none), node.span)}, node.span);
      }
      Expr* send = in.host("chan.send", basic(TypeKind::none), node.span, {in.parent_end(0, node.span), value});
      in.sends_.push_back(send);
      return send;
    });
    made->core->parameter_count = static_cast<std::uint32_t>(params.size());
    made->core->capture_count = 0;
    instance.low = std::min(instance.low, made->low);
    return called;
  };
  // Messages and lists of fibrils show the function that was spawned, not the instance around it.
  const std::string name = is_template(type) && !template_of(type)->name.empty() ? template_of(type)->name : "<fn>";
  Instance* made = checker.synthesize(key, name + ".<spawn>", {&instance, context.source, callee_span});
  Expr* called = infer_around(made, false);
  // One plain call of all that was given, in order?
  Instance* target = made;
  bool plain = called && called->op == Op::call && called->kids.size() == params.size();
  for (std::size_t i = 0; plain && i < called->kids.size(); ++i) {
    const Expr* kid = called->kids[i];
    bool same = kid->op == Op::local && kid->index == i;
    bool literal = i < values.size() && is_int_literal(values[i]) && kid->op == Op::integer;
    bool real = i < values.size() && is_int_literal(values[i]) && kid->op == Op::real;
    if (real) kids[i] = const_cast<Expr*>(kid), made_.push_back(kids[i]);
    plain = same || literal || real;
  }
  if (plain)
    for (Instance* each : made->uses)
      if (each->core == called->callee) target = each;
  const Type* result = target->result;
  const Type* in = target->in;
  const Type* out = target->out;
  const bool is_another = result->kind != TypeKind::none && result->kind != TypeKind::never && out->kind != TypeKind::never && vars.zonk(out) != result;
  // None is an answer like any other, unless it would end a series of messages.
  const bool may_be_none = out->kind != TypeKind::never && (result->kind == TypeKind::any || without_none(result) != result);
  if (is_another || may_be_none) {               // it is no message as it is
    target = checker.synthesize(key + "!", name + ".<spawn>", {&instance, context.source, callee_span});
    local_identity += "!";
    infer_around(target, true);
    in = target->in;
    out = target->out;
  } else if (result->kind != TypeKind::none) {
    out = join(out, result);
  }
  if (!check_sent(*this, result, callee_span, target->shown)) return poison(node.span);
  if (box) kids.insert(kids.begin(), box);
  if (box && vars.resolve(box->type)->kind != TypeKind::sandbox) {
    const Expr* const wished = SpawnOptions::node_in(*box);
    if (const std::string_view effect = local_effect_of(*target); !effect.empty() && wished && wished->text != "here")
      reporter.warn(callee_span, "`on` moves only the computation, so `" + std::string(effect) + "` in this function still acts on the shell's machine",
                    "pass `on:` to that call, as in `" + std::string(effect == "sh" ? "sh(command" : "host.read(path") + ", on: node)`");
    box = nullptr;
  }
  instance.uses.resize(uses_before);
  if (std::find(instance.uses.begin(), instance.uses.end(), target) == instance.uses.end()) {
    instance.uses.push_back(target);
    if (box) instance.boxed.push_back(target);
  } else if (!box) {
    std::erase(instance.boxed, target);
  }
  for (const syntax::Diagnostic& each : made->diagnostics)
    if (target != made) instance.diagnostics.push_back(each);
  if (box) out = confined_to(*this, out, vars.zonk(box->type));
  const Type* ends[] = {unary_of(TypeKind::sender, vars.settled(in)), unary_of(TypeKind::receiver, vars.settled(out))};
  Expr* spawn = make_with(Op::spawn, tuple_of(ends), node.span, kids);
  spawn->callee = target->core;
  before.push_back(spawn);
  box_uses_.push_back({target, box ? box->type : nullptr, result, callee_span});
  return block_of(before, node.span);
}

}  // namespace m31::types
