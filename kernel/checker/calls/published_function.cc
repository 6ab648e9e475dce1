#include "kernel/checker/calls/published_function.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/data/typed_json.h"

namespace m31::types {
namespace {

// A default that is a literal says the type as well as an annotation does.
const Type* type_of_default_literal(const syntax::Node* fallback) {
  switch (fallback ? fallback->kind : syntax::Kind::none) {
    case syntax::Kind::int_lit:
      return basic(TypeKind::int_);
    case syntax::Kind::float_lit:
      return basic(TypeKind::float_);
    case syntax::Kind::duration_lit:
      return basic(TypeKind::duration);
    case syntax::Kind::string_lit:
      return basic(TypeKind::string);
    case syntax::Kind::bool_lit:
      return basic(TypeKind::boolean);
    default:
      return nullptr;
  }
}

}  // namespace

auto PublishedFunction::of(Inference& in, const Type* type) -> std::expected<PublishedFunction, Refusal> {
  const auto refused = [](std::string why) {
    return std::unexpected(
        Refusal{std::move(why), "wrap it in a lambda with typed parameters, as in `name: (x: Int) => f(x)`"});
  };
  const Template* const made = is_template(type) ? template_of(type) : nullptr;
  if (!made || (made->kind != Template::Kind::named && made->kind != Template::Kind::lambda))
    return refused("the names of its parameters are not known");
  in.checker.library.lookups.has_source_text = true;
  PublishedFunction function;
  if (made->kind == Template::Kind::named) {
    const Callable callable = in.functions_named(made->name, made->context, made->qualifier, {});
    const bool is_own = !callable.empty() && !callable.levels[0][0]->context.module->is_library;
    if (callable.empty() || callable.levels[0].size() > 1 || (callable.levels.size() > 1 && !is_own))
      return refused("it is overloaded");
    function.def = callable.levels[0][0];
    function.doc = function.def->node->doc;
    if (!function.def->type_params.empty()) return refused("it is generic");
  }
  const Context& where = function.def ? function.def->context : made->context;
  for (const ParamDef& param :
       function.def ? function.def->params : read_params(made->node->kids.first(made->node->size() - 1))) {
    const Type* const declared = param.type ? in.resolve_type(*param.type, where, where.type_args, false)
                                            : type_of_default_literal(param.fallback);
    if (!declared || in.vars.is_open(declared))
      return std::unexpected(Refusal{fmt::format("its parameter `{}` has no type", param.name),
                                     fmt::format("declare it, as in `{}: Int`", param.name)});
    if (param.is_var || param.pattern) return refused("a parameter is a pattern or is marked `var`");
    function.names.push_back(param.name);
    function.types.push_back(in.vars.zonk(declared));
    const syntax::Span span = param.fallback ? param.fallback->span : syntax::Span();
    function.defaults.emplace_back(!param.fallback ? ""
                                   : where.source  ? where.source->text().substr(span.begin, span.end - span.begin)
                                                   : "_");
  }
  return function;
}

Expr* PublishedFunction::call(Inference& in, Expr* callee, const Access& arguments) const {
  const syntax::Span span = callee->span;
  const auto of_argument = [&](std::string_view word, std::size_t at) {
    return in.call_word(word, {arguments.make(), in.string_const(names[at], span)}, span, "net");
  };
  const auto given = [&](std::size_t at) {
    Expr* const value = of_argument("_argument", at);
    return types[at]->kind == TypeKind::any ? value : in.make(Op::cast, types[at], span, {value});
  };
  std::vector<Arg> args;
  for (std::size_t i = 0; i < names.size(); ++i)
    if (defaults[i].empty()) args.push_back({.value = given(i), .name = def ? names[i] : "", .span = span});
  Template called = *template_of(in.vars.resolve(callee->type));
  called.only = def;
  syntax::Node* const node =
      in.checker.arena.make<syntax::Node>(syntax::Node{.kind = syntax::Kind::call, .span = span});
  in.or_default = [&](std::size_t at, Expr* fallback) {
    return in.if_expr(of_argument("_isGiven", at), given(at), in.coerce(fallback, types[at], span), types[at], span);
  };
  Expr* const result =
      in.apply_template(callee, def ? called : *template_of(in.vars.resolve(callee->type)), args, *node, span);
  in.or_default = nullptr;
  return result;
}

const Type* part_without_json(const Type* whole) {
  // A generic type that contains itself with other arguments has endlessly many parts.
  constexpr std::size_t parts_max = 2000;
  constexpr std::array with_parts{TypeKind::never, TypeKind::any,    TypeKind::range,  TypeKind::tuple, TypeKind::list,
                                  TypeKind::map,   TypeKind::record, TypeKind::union_, TypeKind::named};
  std::vector<const Type*> parts{whole};
  const auto add = [&](const Type* part) {
    if (std::ranges::count(parts, part) == 0) parts.push_back(part);
  };
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const Type* const type = parts[i];
    if (i == parts_max) return whole;
    if (!data::is_bare_parameter(type) && std::ranges::count(with_parts, type->kind) == 0) return type;
    if (type->kind == TypeKind::map && type->args[0]->kind != TypeKind::any &&
        (!data::is_bare_parameter(type->args[0]) || type->args[0]->kind == TypeKind::bytes))
      return type;
    if (type->kind == TypeKind::named) complete_named(type);
    std::ranges::for_each(type->args, add);
    for (const Constructor& constructor : is_set(type) ? std::span<const Constructor>() : type->constructors) {
      // JSON has the name of the constructor in the field "type".
      if (type->decl->is_sum && std::ranges::count(constructor.fields, "type") > 0) return type;
      std::ranges::for_each(constructor.types, add);
    }
  }
  return nullptr;
}

}  // namespace m31::types
