// What the checker knows of the collections that the library declares: Set (share/m31/set_words.m31) and ranges with
// steps (range_words.m31). Their words are found by the types of arguments, so `add` and `step` stay free as names.
#include <algorithm>

#include "kernel/checker/flows/flow_operators.h"
#include "kernel/checker/infer/inference.h"

namespace m31::types {

using syntax::Node;
using syntax::Span;

Expr* Inference::empty_of(const Type* collection, Span span) {
  if (!is_set(collection))
    return make(collection->kind == TypeKind::list ? Op::make_list : Op::make_map, collection, span);
  return make(Op::make_record, collection, span,
              {empty_of(map_of(collection->args[0], basic(TypeKind::boolean)), span)});
}

Expr* Inference::make_set(std::vector<Arg> args, const Node& node, Span name_span) {
  TypeDef& def = *checker.library.find("set_words")->types.at("Set");
  if (args.empty()) {  // as `[]`
    if (const auto hint = instance.literal_hints.find(&node); hint != instance.literal_hints.end())
      return empty_of(hint->second, node.span);
    return empty_of(open_literals_.emplace_back(&node, instance_of(def, {vars.fresh()})).second, node.span);
  }
  const std::string given = reporter.source_text({args[0].span.begin, args.back().span.end});
  const TypeKind kind = vars.resolve(value_of(args[0])->type)->kind;
  if (args.size() > 1 || kind == TypeKind::int_ || kind == TypeKind::float_)
    return error_rewrite(name_span, "`Set` takes one collection", node.span, "Set([" + given + "])");
  if (args[0].value->op == Op::make_list && args[0].value->kids.empty()) return make_set({}, node, name_span);
  Expr* members =
      types::described(*this, call_word("_members", {args[0].value}, node.span, "set_words"), {.written = "Set"}, true);
  const Type* map = vars.resolve(members->type);
  return map->kind == TypeKind::map ? make(Op::make_record, instance_of(def, {map->args[0]}), node.span, {members})
                                    : members;
}

Expr* Inference::map_of_set(Expr* set) {
  return read_field(set, 0, map_of(vars.resolve(set->type)->args[0], basic(TypeKind::boolean)));
}

bool Inference::is_steps(const Type* type) {
  return type->kind == TypeKind::named && type->decl->module == "range_words";
}

Expr* Inference::loop_over_steps(Expr* steps, const std::function<Expr*(Access)>& body, Span span) {
  enum : std::size_t { first, by, length };
  const Type* integer = basic(TypeKind::int_);
  std::uint32_t kept = 0;
  Expr* keep = copy_to_temp(steps, kept);
  const std::uint32_t index = fresh_local(integer);
  const auto field = [=, this](std::size_t which) {
    return read_field(read_local(kept, steps->type, span), which, integer);
  };
  const auto number = [=, this] {
    return prim(Prim::int_add, integer, span,
                {field(first), prim(Prim::int_mul, integer, span, {read_local(index, integer, span), field(by)})});
  };
  Expr* indices = make(Op::make_range, basic(TypeKind::range), span, {int_const(0, span), field(length)});
  Expr* loop = make(Op::for_range, basic(TypeKind::none), span, {indices, body({integer, number})});
  loop->index = index;
  return block_of({keep, loop}, span);
}

// A word of the library that has no form for them, and changes nothing, gets their lists.
Expr* Inference::call_with_lists(const Callable& callable, std::vector<Arg> args, const Node& node, Span name_span) {
  for (const auto& level : callable.levels)
    for (const FnDef* def : level)
      if (!def->context.module->is_library || std::ranges::any_of(def->params, &ParamDef::is_var)) return nullptr;
  bool is_changed = false;
  for (Arg& arg : args) {
    if (const Type* type = vars.resolve(arg.value->type); !is_set(type) && !is_steps(type)) continue;
    arg.value = call_word("list", {arg.value}, arg.value->span, "collections");
    is_changed = true;
  }
  return is_changed ? call_overloads(callable, args, node, name_span) : nullptr;
}

}  // namespace m31::types
