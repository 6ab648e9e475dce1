// One value for several names: `a, b = line.split(",")`, and `(k, v) => ..` given to a word that has pairs for it.
#include <algorithm>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

Expr* Inference::unpack(Expr* list, std::size_t count, Span span) {
  const Type* type = vars.resolve(list->type);
  const Type* item = type->kind == TypeKind::any ? type : known(type->args[0], span);
  const Type* tuple = tuple_of(std::vector<const Type*>(count, item));
  std::uint32_t local = 0;
  Expr* keep = copy_to_temp(list, local);
  const Access whole{type, [=, this] { return read_local(local, type, span); }};
  if (type->kind == TypeKind::any) {
    Access items;
    Expr* is_list = fits_any(whole, list_of(type), items, span);
    return block_of(
        {keep, if_expr(is_list, unpack(items.make(), count, span), coerce(whole.make(), tuple, span), tuple, span)},
        span);
  }
  Expr* length = make(Op::list_len, basic(TypeKind::int_), span, {whole.make()});
  Expr* check = call_word("_unpack", {length, int_const(static_cast<std::int64_t>(count), span)}, span, "collections");
  if (item->kind == TypeKind::never) return block_of({keep, check, poison(span)}, span);
  std::vector<Expr*> parts(count);
  for (std::size_t i = 0; i < count; ++i)
    parts[i] = make(Op::list_get, item, span, {whole.make(), int_const(static_cast<std::int64_t>(i), span)});
  return block_of({keep, check, make_with(Op::make_tuple, tuple, span, parts)}, span);
}

std::size_t Inference::arguments_needed(const Type* function) {
  function = vars.resolve(function);
  if (!is_template(function)) return function->kind == TypeKind::fn ? function->args.size() - 1 : 0;
  const Template& called = *template_of(function);
  const auto without_default = [](const std::vector<ParamDef>& params) {
    return static_cast<std::size_t>(std::ranges::count(params, nullptr, &ParamDef::fallback));
  };
  if (called.kind == Template::Kind::lambda)
    return without_default(read_params(called.node->kids.first(called.node->size() - 1)));
  if (called.kind == Template::Kind::operator_) return 2;
  if (called.kind != Template::Kind::named) return 1;
  const Callable callable = functions_named(called.name, called.context, called.qualifier, {});
  std::size_t least = callable.empty() ? 1 : SIZE_MAX;
  for (const auto& level : callable.levels)
    for (const FnDef* def : level) least = std::min(least, without_default(def->params));
  return least;
}

// The parts of the last argument, a tuple, for the parameters that are left.
Expr* Inference::apply_spread(Expr* callee, std::vector<Arg> args, const Node& node, Span callee_span) {
  const Type* last = vars.resolve(args.back().value->type);
  if (last->kind != TypeKind::tuple || args.size() - 1 + last->args.size() != arguments_needed(callee->type))
    return nullptr;
  std::vector<Expr*> steps;
  std::uint32_t local = 0;
  for (Arg& arg : args) {
    steps.push_back(copy_to_temp(arg.value, local));
    arg = {.value = read_local(local, arg.value->type, arg.span), .span = arg.span};
  }
  const Span span = args.back().span;
  args.pop_back();
  for (std::size_t i = 0; i < last->args.size(); ++i)
    args.push_back({.value = read_field(read_local(local, last, span), i, last->args[i]), .span = span});
  steps.push_back(apply(callee, std::move(args), node, callee_span));
  return block_of(steps, node.span);
}

// A word whose first parameter is an `xs` without a type walks through the keys of a Map. For a function that wants a
// key and a value it gets the pairs.
Expr* Inference::call_with_entries(const Callable& callable, std::vector<Arg> args, const Node& node, Span name_span) {
  const Type* type = args.size() < 2 ? nullptr : vars.resolve(args[0].value->type);
  if (!type || (type->kind != TypeKind::map && type->kind != TypeKind::any)) return nullptr;
  const bool is_library = !callable.empty() && callable.levels[0][0]->context.module->is_library;
  const bool gives_map = callable.name == "mapValues" || (callable.name == "filter" && type->kind == TypeKind::any);
  if (is_library && gives_map && args.size() == 2 && arguments_needed(args[1].value->type) == 2)
    return call_word(callable.name == "filter" ? "_filterEntries" : "_mapEntries", {args[0].value, args[1].value},
                     node.span, "collections");
  bool walks = false;
  for (const auto& level : callable.levels)
    for (const FnDef* def : level) {
      if (!match(*def, args, nullptr)) continue;
      if (!def->context.module->is_library || (def->params[0].type && type->kind == TypeKind::map)) return nullptr;
      walks |= def->params[0].name == "xs";
    }
  const std::size_t at =
      callable.name == "fold" || callable.name == "scan" ? 2 : 1;  // their functions get a total first
  if (!walks || at >= args.size()) return nullptr;
  const Type* function = vars.resolve(args[at].value->type);
  const Template* lambda =
      is_template(function) && template_of(function)->kind == Template::Kind::lambda ? template_of(function) : nullptr;
  const TypeKind key = type->kind == TypeKind::map ? vars.resolve(type->args[0])->kind : TypeKind::any;
  const bool takes_pair_apart = lambda && lambda->node->size() == at + 1 &&
                                (*lambda->node)[at - 1][2].is(Kind::pat_tuple) && key != TypeKind::tuple &&
                                key != TypeKind::any && key != TypeKind::union_;
  if (!takes_pair_apart && arguments_needed(function) != at + 1) return nullptr;
  const Span span = args[0].value->span;
  const Type* pair[] = {type, type};
  args[0].node = nullptr;
  args[0].value = type->kind == TypeKind::any ? any_word("any.entries", list_of(tuple_of(pair)), span, {args[0].value})
                                              : call_word("pairs", {args[0].value}, span, "collections");
  return call_overloads(callable, args, node, name_span);
}

}  // namespace m31::types
