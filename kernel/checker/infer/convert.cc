// Converts a value (conversion.h), or reports why that cannot be done. Joins the types of values, and closes functions.
#include <algorithm>

#include "kernel/checker/infer/carried.h"
#include "kernel/checker/calls/code_arguments.h"
#include "kernel/checker/infer/code_values.h"
#include "kernel/checker/infer/conversion.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/calls/secret_calls.h"
#include "kernel/syntax/lexer.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

// "10mb" where an Int belongs: without its quotes it would be one.
bool is_quoted_number(const std::string& text, TypeKind target) {
  if (text.size() < 3 || text.front() != '"') return false;
  Arena arena;
  const auto inside = std::make_shared<const syntax::Source>("", text.substr(1, text.size() - 2));
  const syntax::Lexed lexed = syntax::lex(inside, arena);
  if (lexed.tokens.size() != 2 || !lexed.diagnostics.empty()) return false;
  switch (lexed.tokens[0].kind) {
    case syntax::Tok::int_number: return target == TypeKind::int_ || target == TypeKind::float_;
    case syntax::Tok::float_number: return target == TypeKind::float_;
    case syntax::Tok::duration: return target == TypeKind::duration;
    default: return false;
  }
}

}  // namespace

// A tuple or record of types where a type is expected: chan((Int, String)), chan({a: Int}).
const Type* Inference::type_spelt_by(const Type* value) {
  value = vars.resolve(value);
  if (value->kind != TypeKind::tuple && value->kind != TypeKind::record) return nullptr;
  std::vector<const Type*> parts;
  for (const Type* arg : value->args) {
    const Type* part = vars.resolve(arg);
    if (part->kind == TypeKind::type_value) part = part->args[0];
    else part = type_spelt_by(part);
    if (!part) return nullptr;
    parts.push_back(part);
  }
  if (parts.empty()) return nullptr;
  return value->kind == TypeKind::tuple ? tuple_of(parts) : record_of(value->names, parts);
}

const Type* Inference::known(const Type* type, Span span) {
  type = vars.resolve(type);
  if (type->kind == TypeKind::named && type->constructors.empty()) type = vars.zonk(type);
  if (!is_variable(type)) return type;
  std::string text = reporter.source_text(span);
  unknown_.push_back({span, "cannot infer the type of `" + text + "`", "declare the type where the value is created: `x: T = ..`"});
  return basic(TypeKind::never);
}

bool Inference::converts(Expr* value, const Type* to) {
  std::size_t mark = vars.mark();
  bool fits = conversion(*this, *value, to, Leniency::mixed_numbers).has_value();
  vars.rollback(mark);
  return fits;
}

Expr* Inference::try_coerce(Expr* value, const Type* to) { return converted(*this, value, to, Leniency::mixed_numbers, value->span); }

Expr* Inference::coerce(Expr* value, const Type* to, Span span, std::string_view what) {
  if (Expr* done = converted(*this, value, to, Leniency::by_parts, span)) return done;
  const Type* from = vars.resolve(value->type);
  to = vars.resolve(to);
  // The value that would have given the target its type is an error that has been reported.
  if (to->kind == TypeKind::never && (reporter.error_count() > 0 || reporter.is_wrong_below(0))) return poison(span);
  if (is_code(to) && from->kind == TypeKind::string) return refuse_as_code(*this, *value, nullptr, span);
  std::string message = "expected " + show(to) + ", found " + show(from);
  if (!what.empty()) message = std::string(what) + ": " + message;
  for (const Type* side : {from, to})
    if (std::string old = about_old_type(side); !old.empty() && show(from) == show(to))
      return error(span, message + (side == from ? " (the old definition of the type)" : " (the new definition of the type)"), std::move(old));
  std::string advice, wrapped, more;       // what is written instead
  std::string text = reporter.source_text(span);
  bool shown = !text.empty() && text.size() <= 40 && text.find('\n') == std::string::npos;
  if (!shown) text = "x";
  TypeKind target = to->kind, given = from->kind;
  bool may_be_none = given == TypeKind::union_ && is_subset(basic(TypeKind::none), from);
  // The mistake is more likely where the variable became a Float, and that is one place for all of its uses.
  if (const auto widened = instance.widened.find(text); widened != instance.widened.end() && target == TypeKind::int_ && given == TypeKind::float_) {
    error(widened->second.cause, "this makes `" + text + "` a Float, but it is also used as an Int",
          "to keep it an Int, divide with `//` or use `round(..)`; otherwise write `round(" + text + ")` where an Int is required");
    instance.diagnostics.back().notes.push_back({context.source, span, "an Int is required here"});
    return poison(span);
  }
  if (holds_secret(vars.zonk(from)) && !holds_secret(vars.zonk(to))) advice = advice_for_secret(*this, {value});
  else if (target == TypeKind::secret && given != TypeKind::secret) advice = "`sys.secret(" + text + ")` makes a secret of a value";
  else if (target == TypeKind::duration && is_int_literal(value)) wrapped = text + "ms", more = " or `" + text + "s`: a duration needs a unit";
  else if (target == TypeKind::duration && (given == TypeKind::int_ || given == TypeKind::float_)) advice = "multiply the number by a unit, such as `1ms` or `1s`";
  else if (target == TypeKind::int_ && given == TypeKind::float_) wrapped = "round(" + text + ")", more = ", `floor(..)` or `int(..)`";
  else if (target == TypeKind::string && given == TypeKind::bytes) wrapped = "text(" + text + ")";
  else if (target == TypeKind::string && given == TypeKind::tuple)
    advice = "use one element of the tuple, such as `" + text + "[0]`; iterating over a sorted Map yields (key, value) pairs";
  else if (target == TypeKind::string && given == TypeKind::list) advice = "use one element of the list, or combine the elements with `join`";
  else if (target == TypeKind::map && given == TypeKind::record) advice = "a Map is written in square brackets, with quoted keys: `[\"key\": value]`";
  else if (target == TypeKind::string && given != TypeKind::union_) wrapped = "\"\\(" + text + ")\"";
  else if (given == TypeKind::string && is_quoted_number(text, target)) wrapped = text.substr(1, text.size() - 2);
  else if (target == TypeKind::int_ && given == TypeKind::string) wrapped = "Int.parse(" + text + ")";
  else if (target == TypeKind::float_ && given == TypeKind::string) wrapped = "Float.parse(" + text + ")";
  else if (target == TypeKind::bytes && text.starts_with("files(") && text.find(')') + 1 == text.size()) wrapped = "host.readBytes" + text.substr(5);
  else if (target == TypeKind::bytes && given == TypeKind::string)
    advice = "`host.readBytes(" + text + ")` reads the file with that name; `bytes(" + text + ")` returns the bytes of the string itself";
  else if (may_be_none && !is_subset(basic(TypeKind::none), to)) advice = "the value may be None; supply a default with `??`, or test it first: `if " + text + " != None:`";
  else if (given == TypeKind::union_) advice = "use `match` to handle each of its possible types";
  else if (target == TypeKind::never) advice = "declare the type where the value is created: `x: T = ..`";
  else if ((given == TypeKind::range || given == TypeKind::stream) && target == TypeKind::list) wrapped = "list(" + text + ")";
  else if (given == TypeKind::list && target == TypeKind::list && to->args[0]->kind == TypeKind::union_ && is_subset(vars.zonk(from->args[0]), to->args[0]))
    wrapped = "[x for x in " + text + "]", more = ": the element type of a list is fixed, but a new list can have the wider type";
  else if (given == TypeKind::list && target == TypeKind::list && vars.resolve(from->args[0])->kind == TypeKind::int_ && vars.resolve(to->args[0])->kind == TypeKind::float_)
    wrapped = "map(" + text + ", toFloat)", more = ": the element type of a list is fixed";
  else if (vars.zonk(from) != to && !vars.is_open(from) && holds_any(vars.zonk(from)) && may_be(vars.zonk(from), to))
    advice = "assign it to a typed variable, which checks its elements: write `x: " + show(to) + " = ..`, then use `x`";
  else if (target == TypeKind::fn && given == TypeKind::fn) advice = "function types are not converted; wrap the function in a lambda: `(x) => f(x)`";
  else if (target == TypeKind::type_value && vars.is_open(to)) advice = "write a type, such as `Int` or `List[String]`";
  else advice = "use a value of type " + show(to);
  if (!wrapped.empty()) {
    advice = "write `" + wrapped + "`" + more;
    if (shown) return error(span, message, advice, {{span, wrapped}});
  }
  reporter.error(span, message, advice);
  if (target == TypeKind::never) reporter.set_cause(syntax::Cause::expected_never);
  return poison(span);
}

const Type* Inference::join(const Type* a, const Type* b) {
  a = vars.resolve(a);
  b = vars.resolve(b);
  if (a == b || b->kind == TypeKind::never) return a;
  if (a->kind == TypeKind::never) return b;
  if (a->kind == TypeKind::any || b->kind == TypeKind::any) return basic(TypeKind::any);
  if (vars.is_open(a) || vars.is_open(b)) {
    std::size_t mark = vars.mark();
    if (vars.unify(a, b)) return vars.resolve(a);
    vars.rollback(mark);
  }
  a = vars.zonk(a);
  b = vars.zonk(b);
  const Type* members[] = {a, b};
  return union_of(members);
}

// A function value that is stored or sent: an instance of its own, with its captures in a closure.
Expr* Inference::close(Expr* value, const Type* fn_type, Span span, const std::vector<HeldWay>& ways) {
  const Type* from = vars.resolve(value->type);
  const Template& closed = *template_of(from);
  fn_type = vars.zonk(fn_type);
  if (!check_carried(*this, closed.captures, span)) return poison(span);
  std::size_t count = fn_type->args.size() - 1;
  for (std::size_t i = 0; i < count; ++i)
    if (vars.is_open(fn_type->args[i])) {
      unknown_.push_back({span, "cannot infer the parameter types of this function", "declare them: `(x: Int) => ..`"});
      return poison(span);
    }
  const Type* result = fn_type->args.back();
  std::string key = (ways.empty() ? "close " : "hold ") + closed.identity;
  add_type_key(key, from);
  add_type_key(key, fn_type);
  Instance* made = checker.synthesize(key, closed.name + ".<closure>", {&instance, context.source, span});
  made->params.assign(fn_type->args.begin(), fn_type->args.end() - 1);
  for (const Capture& capture : closed.captures) made->params.push_back(capture.type);
  std::string local = closed.identity;
  for (const Type* type : made->params) local += "," + (is_template(type) ? template_of(type)->identity : encode_type(vars.runtime(type)));
  made->context = closed.context;
  made->context.identity = "closure-" + syntax::hash_bytes(local + "->" + encode_type(vars.runtime(result))).hex();
  made->begin_made();
  made->used_in = context.source;
  made->used_at = span;
  made->user = &instance;
  Inference inner(checker, *made);
  inner.run_made([&](Inference& in) {
    std::vector<Expr*> captured;
    for (std::size_t i = 0; i < closed.captures.size(); ++i)
      captured.push_back(in.read_local(static_cast<std::uint32_t>(count + i), closed.captures[i].type, span));
    Expr* callee = captured.empty() ? in.make(Op::none, from, span) : in.make_with(Op::make_tuple, from, span, captured);
    std::vector<Arg> args(count);
    for (std::size_t i = 0; i < count; ++i) {
      args[i].value = in.read_local(static_cast<std::uint32_t>(i), fn_type->args[i], span);
      args[i].span = span;
    }
    syntax::Node* node = checker.arena.make<syntax::Node>(syntax::Node{.kind = Kind::call, .span = span});
    if (!vars.is_open(result) && result->kind != TypeKind::none) in.wanted_node_ = node;
    Expr* called = in.apply(callee, args, *node, span);
    if (vars.is_open(result)) vars.unify(called->type, result);
    const Type* wanted = vars.zonk(result);
    if (made->uses_parent || in.instance.effects.count("PARENT"))
      in.error(span, "a function that is stored or sent cannot use PARENT, because the fibril that will call it is not known",
               "pass the channel end as a parameter: `(s: Sender[Int]) => ..`, or spawn the function directly");
    if (!fn_type->names.empty())
      for (const auto& [effect, chain] : in.reached_effects(in.instance)) {
        bool named = std::find(fn_type->names.begin(), fn_type->names.end(), effect) != fn_type->names.end();
        if (!named && effect != "chan")
          in.error(span, "this function uses `" + effect + "`, but the type " + show(fn_type) + " does not allow it",
                   "add it to the type: `uses {" + effect + "}`, or remove that use");
      }
    if (wanted->kind == TypeKind::none) return in.block_of({called, in.none_const(span)}, span);
    return in.coerce(called, wanted, span, "the function's result");
  });
  add_dynamic_entry(*made, vars.zonk(fn_type), span);
  if (!ways.empty()) add_ways(*made, closed, vars.zonk(fn_type), ways, span);
  // Its estimates may grow with those of what it calls: it belongs to the rounds of whoever asked.
  instance.low = std::min(instance.low, made->low);
  made->core->parameter_count = static_cast<std::uint32_t>(count);
  made->core->capture_count = static_cast<std::uint32_t>(closed.captures.size());
  made->core->is_var.resize(count);
  made->is_closure = true;
  Expr* expr = nullptr;
  std::uint32_t local_index = 0;
  std::vector<Expr*> before, captured;
  if (must_be_evaluated(*this, *value)) before.push_back(value);
  if (!closed.captures.empty()) {
    if (value->op == Op::make_tuple) {
      for (const Expr* part : value->kids) captured.push_back(const_cast<Expr*>(part));
    } else {
      before.push_back(copy_to_temp(value, local_index));
      for (std::size_t i = 0; i < closed.captures.size(); ++i) {
        captured.push_back(read_field(read_local(local_index, from, span), i, closed.captures[i].type));
      }
    }
  }
  expr = make_with(Op::closure, vars.zonk(fn_type), span, captured);
  expr->callee = made->core;
  before.push_back(expr);
  return block_of(before, span);
}

}  // namespace m31::types
