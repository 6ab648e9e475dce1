#include "kernel/checker/calls/excerpt_calls.h"

#include <algorithm>

namespace m31::types {
namespace {

bool is_of_collections(const FnDef* def) {
  return def->context.module->is_library && def->context.module->name == "collections";
}

// Returns the Any that `value` casts to a List[Any] or a Map[K, Any], or null.
Expr* any_behind_cast(Inference& in, const Expr* value) {
  if (value->op != Op::cast || in.vars.resolve(value->kids[0]->type)->kind != TypeKind::any) return nullptr;
  const Type* const to = in.vars.zonk(value->type);
  const bool is_collection = to->kind == TypeKind::list || to->kind == TypeKind::map;
  if (!is_collection || in.vars.is_open(to) || to->args.back()->kind != TypeKind::any) return nullptr;
  return const_cast<Expr*>(value->kids[0]);
}

Expr* target_of_cast(Inference& in, const Expr* cast) {
  return in.make(Op::type_const, unary_of(TypeKind::type_value, in.vars.zonk(cast->type)), cast->span);
}

}  // namespace

void pass_end_of_any(Inference& in, const Callable& callable, std::vector<Arg>& args) {
  const bool is_last = callable.name == "last";
  if (args.size() > 2 || (!is_last && callable.name != (args.size() == 1 ? "first" : "take"))) return;
  if (!callable.is_of_library()) return;
  if (callable.levels.empty() || std::ranges::none_of(callable.levels[0], is_of_collections)) return;
  const Type *const any = basic(TypeKind::any), *const integer = basic(TypeKind::int_);
  if (!args[0].name.empty() || (args.size() == 2 && in.vars.resolve(args[1].value->type) != integer)) return;
  const std::string_view native = is_last ? "excerpt.tail" : "excerpt.head";
  Expr*& value = args[0].value;
  const syntax::Span span = value->span;
  if (args.size() == 1) {
    value = in.native(native, any, span, {value, in.int_const(1, span)});
    return;
  }
  std::uint32_t whole = 0, count = 0;
  std::vector<Expr*> steps{in.copy_to_temp(value, whole), in.copy_to_temp(args[1].value, count)};
  steps.push_back(in.native(native, any, span, {in.read_local(whole, any, span), in.read_local(count, integer, span)}));
  value = in.block_of(steps, span);
  args[1].value = in.read_local(count, integer, args[1].value->span);
}

void pass_entry_of_any(Inference& in, const FnDef& def, std::vector<Expr*>& values, std::vector<Expr*>& before) {
  if ((def.name != "get" && def.name != "contains") || !is_of_collections(&def)) return;
  Expr* source = any_behind_cast(in, values[0]);
  if (!source) return;
  const Type* const any = basic(TypeKind::any);
  const Type *const to = in.vars.zonk(values[0]->type), *const key_type = in.vars.zonk(values[1]->type);
  const bool is_index = def.name == "get" && to->kind == TypeKind::list;
  if (key_type != (is_index ? basic(TypeKind::int_) : to->args[0]) || key_type->kind == TypeKind::never) return;
  const syntax::Span span = values[0]->span;
  // A cast that fails has to do so before the key is computed.
  if (const Op op = values[1]->op; op != Op::local && op != Op::string && op != Op::integer)
    source = in.native("excerpt.check", any, span, {source, target_of_cast(in, values[0])});
  std::uint32_t whole = 0, key = 0;
  before.push_back(in.copy_to_temp(source, whole));
  before.push_back(in.copy_to_temp(values[1], key));
  values[0] = in.native(is_index ? "excerpt.item" : "excerpt.entry", to, span,
                        {in.read_local(whole, any, span), in.read_local(key, key_type, span)});
  values[1] = is_index ? in.int_const(0, span) : in.read_local(key, key_type, span);
}

Expr* length_of_any(Inference& in, const FnDef& def, const std::vector<Expr*>& values, syntax::Span span) {
  const bool is_test = def.name == "isEmpty";
  if ((!is_test && def.native != "count.list" && def.native != "count.map") || !is_of_collections(&def)) return nullptr;
  Expr* const source = any_behind_cast(in, values[0]);
  if (!source) return nullptr;
  Expr* const length =
      in.native("excerpt.length", basic(TypeKind::int_), values[0]->span, {source, target_of_cast(in, values[0])});
  return is_test ? in.prim(Prim::int_eq, basic(TypeKind::boolean), span, {length, in.int_const(0, span)}) : length;
}

}  // namespace m31::types
