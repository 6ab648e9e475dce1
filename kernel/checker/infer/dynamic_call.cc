// Functions in an Any: what goes into one gets a type, and what is called out of one is checked when it runs.
//
// A closure in an Any keeps its own fn type, and beside its code stand the ways to call it (core::Way): for each function of its name, what its
// parameters are called, what they take and which have a default. The call `f(1, b: 2)` of an Any hands the arguments, as Anys, and their names to
// the native word any.bind, which chooses the way and gives a closure without parameters that makes the call. Where the closure itself takes all
// that its one way takes, as most do, that is the dynamic entry (core::FnInstance::dynamic), one for all closures of a type.
#include <algorithm>

#include "kernel/checker/infer/inference.h"
#include "kernel/checker/infer/rebuilt_values.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

// The call that an Any is to make, as a closure without parameters. Null: an argument has no value.
Expr* Inference::bind_held(Expr* callee, std::vector<Arg>& args, Span span) {
  const Type* any = basic(TypeKind::any);
  instance.effects.insert("any");
  std::string names;
  if (std::any_of(args.begin(), args.end(), [](const Arg& arg) { return !arg.name.empty(); }))
    for (const Arg& arg : args) names += std::string(arg.name) + ",";
  // What a type makes is known when it is bound: this gives it then.
  Instance* keeper = checker.synthesize("held value", "<value in an Any>", {&instance, context.source, span});
  keeper->params = {any};
  Inference inner(checker, *keeper);
  inner.run_made([&](Inference& in) { return in.read_local(0, any, span); });
  keeper->core->parameter_count = 0;
  keeper->core->capture_count = 1;
  keeper->core->is_var.clear();
  const Type* bound = fn_of({}, any, {});
  Expr* kept = make(Op::closure, bound, span, {coerce(none_const(span), any, span)});
  kept->callee = keeper->core;
  std::vector<Expr*> kids{callee, string_const(names, span), kept};
  for (Arg& arg : args) {
    Expr* value = value_of(arg);
    if (vars.resolve(value->type)->kind == TypeKind::never) return nullptr;
    kids.push_back(coerce(value, any, arg.span.end ? arg.span : value->span));
  }
  Expr* made = make_with(Op::native, bound, span, kids);
  made->text = "any.bind";
  return made;
}

Expr* Inference::call_held(Expr* callee, std::vector<Arg> args, const Node& node, Span callee_span) {
  Expr* bound = bind_held(callee, args, callee_span);
  return bound ? make(Op::call_closure, basic(TypeKind::any), node.span, {bound}) : poison(node.span);
}

// What a way takes where nothing but the function itself tells: the types that it declares, an Any for the others.
const Type* Inference::type_of_held(const Type* declared) {
  if (!declared) return basic(TypeKind::any);
  fill_with_any(declared, true);
  declared = vars.zonk(declared);
  return declared->kind == TypeKind::never ? basic(TypeKind::any) : declared;
}

// The ways to call a function on its way into an Any; none, with a message, when it cannot go there.
std::vector<HeldWay> Inference::ways_of_held(const Template& made, Span span) {
  const Type* any = basic(TypeKind::any);
  const auto unnamed = [&](std::size_t count) {
    HeldWay way;
    way.types.assign(count, any);
    way.optional.resize(count);
    return way;
  };
  switch (made.kind) {
    case Template::Kind::field_fn: return {unnamed(1)};
    case Template::Kind::operator_: return {unnamed(2)};
    case Template::Kind::constructor: {
      TypeDef& def = *made.constructor.type;
      const Type* type = instance_of(def, std::vector<const Type*>(def.params.size(), any));
      const Constructor& shape = vars.zonk(type)->constructors[made.constructor.index];
      HeldWay way = unnamed(shape.fields.size());
      way.names.assign(shape.fields.begin(), shape.fields.end());
      way.types.assign(shape.types.begin(), shape.types.end());
      return {way};
    }
    case Template::Kind::lambda: {
      HeldWay way = unnamed(made.node->size() - 1);
      for (std::size_t i = 0; i < way.types.size(); ++i) {
        const Node& param = (*made.node)[i];
        way.optional[i] = static_cast<bool>(param[0]);
        way.types[i] = type_of_held(param[1] ? resolve_type(param[1], made.context, made.context.type_args, false) : nullptr);
      }
      return {way};
    }
    case Template::Kind::named: break;
  }
  std::vector<const FnDef*> all;
  for (const auto& level : functions_named(made.name, made.context, made.qualifier, {}).levels) all.insert(all.end(), level.begin(), level.end());
  if (all.empty()) return {unnamed(1)};    // print
  // What has a type is tried before what takes anything.
  std::stable_partition(all.begin(), all.end(), [](const FnDef* def) {
    return std::all_of(def->params.begin(), def->params.end(), [](const ParamDef& param) { return param.type; });
  });
  std::vector<HeldWay> ways;
  for (const FnDef* def : all) {
    HeldWay way = unnamed(def->params.size());
    way.def = def;
    TypeArgs type_args;
    const std::vector<const Type*> types = param_types(*def, type_args);
    bool takes_stream = false;
    for (std::size_t i = 0; i < types.size(); ++i) {
      const ParamDef& param = def->params[i];
      if (param.is_var) {
        const std::string name(made.name);
        error(span, "`" + name + "` modifies its argument, so it cannot be stored in an Any", "wrap it in a lambda: `(x: T) => ..`");
        return {};
      }
      way.names.push_back(param.name);
      way.optional[i] = param.fallback != nullptr;
      way.types[i] = type_of_held(types[i]);
      takes_stream |= way.types[i]->kind == TypeKind::stream;
    }
    if (!takes_stream || all.size() == 1) ways.push_back(std::move(way));     // no Any holds one
  }
  return ways;
}

// A function on its way into an Any: closed, with the type that it says itself.
Expr* Inference::close_as_held(Expr* value, Span span) {
  const std::vector<HeldWay> ways = ways_of_held(*template_of(vars.resolve(value->type)), span);
  if (ways.empty()) return poison(span);
  std::vector<const Type*> params;
  for (std::size_t i = 0; i < ways[0].types.size(); ++i)
    if (!ways[0].optional[i]) params.push_back(ways.size() == 1 ? ways[0].types[i] : basic(TypeKind::any));
  return close(value, fn_of(params, vars.fresh(), {}), span, ways);
}

// Notes how `closure`, made of `called`, is called out of an Any.
void Inference::add_ways(Instance& closure, const Template& called, const Type* fn_type, const std::vector<HeldWay>& ways, Span span) {
  closure.core->ways.clear();
  const bool is_plain = ways.size() == 1 && std::find(ways[0].optional.begin(), ways[0].optional.end(), true) == ways[0].optional.end();
  std::string said;
  for (std::size_t i = 0; i < ways.size(); ++i) {
    core::Way way;
    for (std::string_view name : ways[i].names) way.names.push_back(checker.arena.copy(name));
    way.optional = ways[i].optional;
    way.type = fn_type;
    if (!is_plain && !add_way_entry(way, closure, called, ways[i], i, span)) continue;
    for (std::string_view name : way.names) said += std::string(name) + ",";
    said += encode_type(vars.runtime(way.type));
    closure.core->ways.push_back(std::move(way));
  }
  closure.context.identity += "-" + syntax::hash_bytes(said).hex();
}

// The code of one way to call `called`: it captures what that captured, then its arguments as Anys, then whether each optional one is given.
// False when it cannot take Anys.
bool Inference::add_way_entry(core::Way& to, Instance& closure, const Template& called, const HeldWay& way, std::size_t number, Span span) {
  const Type* any = basic(TypeKind::any);
  std::string key = "way " + std::to_string(number) + called.identity;
  add_type_key(key, called.type);
  Instance* made = checker.synthesize(key, "<function in an Any>", {&closure, context.source, span});
  const std::size_t first = called.captures.size(), count = way.types.size();
  made->params.clear();
  for (const Capture& capture : called.captures) made->params.push_back(capture.type);
  made->params.insert(made->params.end(), count, any);
  for (bool each : way.optional)
    if (each) made->params.push_back(basic(TypeKind::boolean));
  std::string local = std::to_string(number) + called.identity;
  for (const Capture& capture : called.captures) local += "," + (is_template(capture.type) ? template_of(capture.type)->identity : encode_type(vars.runtime(capture.type)));
  made->context = called.context;
  made->context.identity = "way-" + syntax::hash_bytes(local).hex();
  made->begin_made();
  Template one = called;                   // of overloads, this one
  one.only = way.def;
  Inference inner(checker, *made);
  inner.run_made([&](Inference& in) {
    std::vector<Expr*> captured;
    for (std::size_t i = 0; i < first; ++i) captured.push_back(in.read_local(static_cast<std::uint32_t>(i), called.captures[i].type, span));
    Expr* callee = captured.empty() ? in.make(Op::none, called.type, span) : in.make_with(Op::make_tuple, called.type, span, captured);
    const auto given = [&, first](std::size_t param, const Type* type) {
      Expr* value = in.read_local(static_cast<std::uint32_t>(first + param), any, span);
      return type->kind == TypeKind::any ? value : in.make(Op::cast, type, span, {value});
    };
    std::vector<Arg> args;
    for (std::size_t i = 0; i < count; ++i) {
      if (way.optional[i]) continue;
      args.emplace_back().value = given(i, way.types[i]);
      args.back().span = span;
    }
    in.or_default = [&](std::size_t param, Expr* fallback) {
      const auto flag = static_cast<std::size_t>(std::count(way.optional.begin(), way.optional.begin() + static_cast<std::ptrdiff_t>(param), true));
      Expr* is_given = in.read_local(static_cast<std::uint32_t>(first + count + flag), basic(TypeKind::boolean), span);
      const Type* type = way.types[param];
      return in.if_expr(is_given, given(param, type), in.coerce(fallback, type, span), type, span);
    };
    syntax::Node* node = checker.arena.make<syntax::Node>(syntax::Node{.kind = Kind::call, .span = span});
    Expr* result = in.apply_template(callee, way.def ? one : called, args, *node, span);
    to.type = fn_of(way.types, vars.runtime(vars.zonk(result->type)), {});
    if (to.type->args.back()->kind != TypeKind::none) return in.coerce(result, any, span);
    return in.block_of({result, in.coerce(in.none_const(span), any, span)}, span);
  });
  made->core->parameter_count = 0;
  made->core->capture_count = static_cast<std::uint32_t>(made->params.size());
  made->core->is_var.clear();
  closure.low = std::min(closure.low, made->low);
  const bool speaks_to_parent = made->uses_parent || made->effects.contains("PARENT");
  to.entry = made->core;
  if (made->diagnostics.empty() && !inner.reporter.is_wrong_below(0) && !speaks_to_parent) return true;
  std::erase(closure.uses, made);
  return false;
}

bool Inference::holds_template(const Type* type) {
  type = vars.resolve(type);
  if (is_template(type)) return true;
  return type->kind != TypeKind::fn && std::any_of(type->args.begin(), type->args.end(), [&](const Type* arg) { return holds_template(arg); });
}

// Returns a copy of a tuple, record, list or map in which each such function is replaced by a closure.
Expr* Inference::close_within(Expr* value, Span span) {
  const Type* type = vars.resolve(value->type);
  if (is_template(type)) return close_as_held(value, span);
  if (!holds_template(type)) return value;
  if (value->op == Op::make_list || value->op == Op::make_map) {
    std::vector<Expr*> items;
    std::vector<const Type*> types;
    for (const Expr* kid : value->kids) {
      items.push_back(close_within(const_cast<Expr*>(kid), kid->span));
      types.push_back(vars.zonk(items.back()->type));
      if (types.back()->kind == TypeKind::never) return poison(span);
    }
    return make_with(value->op, value->op == Op::make_list ? list_of(types[0]) : map_of(types[0], types[1]), span, items);
  }
  if (type->kind == TypeKind::receiver) return make(Op::block, vars.runtime(type), span, {value});
  if (type->kind == TypeKind::list || type->kind == TypeKind::map) {
    const Type* item = vars.zonk(close_within(make(Op::none, type->args.back(), span), span)->type);
    if (item->kind == TypeKind::never) return poison(span);
    return rebuilt(*this, value, type->kind == TypeKind::list ? list_of(item) : map_of(type->args[0], item), span,
                   [&](const Access& part, const Type*) { return close_within(part.make(), span); });
  }
  if (type->kind != TypeKind::tuple && type->kind != TypeKind::record)
    return error(span, "cannot infer the types of the functions in this value, which are needed to store it in an Any", "declare the type where the value is created: `fs: List[fn(Int) -> Int] = ..`");
  std::uint32_t local = 0;
  std::vector<Expr*> parts, before{copy_to_temp(value, local)};
  std::vector<const Type*> types;
  for (std::size_t i = 0; i < type->args.size(); ++i) {
    Expr* part = read_field(read_local(local, type, span), i, type->args[i]);
    parts.push_back(close_within(part, span));
    types.push_back(vars.resolve(parts.back()->type));
    if (types.back()->kind == TypeKind::never) return poison(span);
  }
  const bool is_tuple = type->kind == TypeKind::tuple;
  before.push_back(make_with(is_tuple ? Op::make_tuple : Op::make_record, is_tuple ? tuple_of(types) : record_of(type->names, types), span, parts));
  return block_of(before, span);
}

// The dynamic entry of closures of this type: it captures one, and its arguments as Anys. It has no effects of its own: those of a closure are
// its maker's.
void Inference::add_dynamic_entry(Instance& closure, const Type* fn_type, Span span) {
  const Type* any = basic(TypeKind::any);
  // What never returns has no type of a result.
  if (is_variable(vars.resolve(fn_type->args.back()))) fn_type = fn_of(fn_type->args.first(fn_type->args.size() - 1), basic(TypeKind::never), fn_type->names);
  if (vars.is_open(fn_type) || std::any_of(fn_type->args.begin(), fn_type->args.end(), [&](const Type* arg) { return holds_template(arg); })) return;
  std::string key = "dynamic ";
  add_type_key(key, fn_type);
  Instance* made = checker.synthesize(key, "<function in an Any>", {&instance, context.source, span});
  closure.core->dynamic = made->core;
  if (made->core->body) return;
  const std::size_t count = fn_type->args.size() - 1;
  made->params.assign(count + 1, any);
  made->params[0] = fn_type;
  made->context.identity = "dynamic-" + syntax::hash_bytes(encode_type(vars.runtime(fn_type))).hex();
  made->low = SIZE_MAX;
  Inference inner(checker, *made);
  inner.run_made([&](Inference& in) {
    std::vector<Expr*> kids{in.read_local(0, fn_type, span)};
    for (std::size_t i = 0; i < count; ++i) {
      Expr* given = in.read_local(static_cast<std::uint32_t>(i + 1), any, span);
      kids.push_back(fn_type->args[i]->kind == TypeKind::any ? given : in.make(Op::cast, fn_type->args[i], span, {given}));
    }
    Expr* called = in.make_with(Op::call_closure, fn_type->args.back(), span, kids);
    const TypeKind result = fn_type->args.back()->kind;
    if (result != TypeKind::none && result != TypeKind::never) return in.coerce(called, any, span);
    return in.block_of({called, in.coerce(in.none_const(span), any, span)}, span);
  });
  made->core->parameter_count = 0;
  made->core->capture_count = static_cast<std::uint32_t>(count + 1);
  made->core->is_var.clear();
}

}  // namespace m31::types
