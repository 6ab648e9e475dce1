// Constants of modules: NAME = expression, or NAME: T = expression. Literals, and what is little more, stand wherever they are read, so that
// patterns know them. Anything else is made by a function without parameters when a fibril first reads it, and kept there, so that a table is not
// built anew for each look at it. A constant has no effects: nobody can tell when it was made.
#include <algorithm>
#include <unordered_set>
#include <utility>

#include "kernel/checker/infer/inference.h"
#include "kernel/code/expr_builder.h"
#include "kernel/syntax/shape.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

// If it does not, the effects of the closures that it creates are those of whoever calls them later.
bool may_call_closures(const Expr* code, std::unordered_set<const core::FnInstance*>& seen) {
  if (!code || code->op == Op::call_closure) return true;   // A function that is still being checked has no body.
  bool calls = code->op == Op::call && seen.insert(code->callee).second && may_call_closures(code->callee->body, seen);
  code::for_each_part(*code, [&](const Expr& part) { calls = calls || may_call_closures(&part, seen); });
  return calls;
}

bool stands_where_it_is_read(const Node& node) {
  const auto all = [](std::span<const Node* const> nodes) { return std::all_of(nodes.begin(), nodes.end(), [](const Node* each) { return stands_where_it_is_read(*each); }); };
  switch (node.kind) {
    case Kind::none:
    case Kind::name:
    case Kind::index:                    // List[Int]
    case Kind::optional:
    case Kind::operator_name:
    case Kind::field_fn:
    case Kind::lambda: return true;
    case Kind::list:
    case Kind::map: return node.size() == 0;         // of what, is said by who reads it
    case Kind::call: return node[0].is(Kind::name) && node[0].text[0] >= 'A' && node[0].text[0] <= 'Z' && all(node.kids.subspan(1));   // SUCCESS = Success()
    case Kind::member:
    case Kind::named_arg:
    case Kind::tuple:
    case Kind::record:
    case Kind::record_field:
    case Kind::binary:
    case Kind::unary:
    case Kind::range: return all(node.kids);
    default: return syntax::is_literal(node.kind);
  }
}

}  // namespace

// Its value, as its module sees it.
Expr* Inference::constant_value(Module& module, const ConstDef& def) {
  std::vector<Scope> scopes(1);
  std::swap(scopes, scopes_);
  std::map<std::string, const Type*> facts;
  std::swap(facts, flow_.facts);
  const Context before = context;
  const LocalFns* local_fns = std::exchange(local_fns_, nullptr);
  context.module = &module;
  context.source = module.source;
  context.root = def.value;
  context.fingerprint = syntax::hash_bytes(module.fingerprint.hex() + module.name + "." + std::string(def.name));
  context.identity = "constant-" + context.fingerprint.hex();      // what its lambdas are, is their place in it
  instance.named_calls += context.identity;      // The value becomes part of the code that reads it, and code is reused by its identity.
  const Type* declared = def.type ? resolve_type(*def.type, context, {}) : nullptr;
  Expr* value = infer(*def.value, declared);
  if (declared && declared->kind != TypeKind::never && vars.resolve(value->type)->kind != TypeKind::never) value = as_declared(value, declared, def.value->span);
  context = before;
  local_fns_ = local_fns;
  std::swap(facts, flow_.facts);
  std::swap(scopes, scopes_);
  return value;
}

// The function that makes it and keeps it.
Instance* Inference::constant_maker(Module& module, const ConstDef& def, const Checker::Use& use) {
  const Node* address = def.value;
  std::string key = "constant ";
  key.append(reinterpret_cast<const char*>(&address), sizeof address);
  const std::string name = module.name + "." + std::string(def.name);
  Instance* made = checker.synthesize(key, name, use);
  if (made->core->body && made->low == SIZE_MAX) return made;
  const std::string symbol = name + "@" + module.fingerprint.hex();
  made->context = {};
  made->context.module = &module;
  made->context.source = module.source;
  made->context.identity = "constant-" + syntax::hash_bytes(symbol).hex();
  made->core->source = module.source;
  made->core->span = def.value->span;
  made->begin_made();
  Inference inner(checker, *made);
  inner.run_made([&](Inference& in) {
    Expr* value = in.constant_value(module, def);
    const Type* type = vars.zonk(value->type);
    if (!is_kept(type)) return value;
    const Span span = def.value->span;
    const auto of_symbol = [&](Op op, const Type* of, std::initializer_list<Expr*> kids) {
      Expr* expr = in.make(op, of, span, kids);
      expr->text = checker.arena.copy(std::string_view(symbol));
      return expr;
    };
    const Type* none = basic(TypeKind::none);
    Expr* set = of_symbol(Op::set_global, none, {value});
    return in.block_of({in.if_expr(of_symbol(Op::is_set, basic(TypeKind::boolean), {}), in.none_const(span), set, none, span), of_symbol(Op::global, type, {})}, span);
  });
  if (module.is_library) return made;
  std::unordered_set<const core::FnInstance*> seen;
  const auto effects = reached_effects(*made, may_call_closures(made->core->body, seen));
  if (!effects.empty())
    inner.error(def.value->span, "`" + std::string(def.name) + "` is a constant, so it cannot use `" + effects.begin()->first + "`",
                "make it a function, which is evaluated on every call: `fn " + std::string(def.name) + "(): ..`");
  return made;
}

// Whether a fibril can keep a value of this type for a constant.
bool Inference::is_kept(const Type* type) {
  return !vars.is_open(type) && type->kind != TypeKind::never && type->kind != TypeKind::type_value && !holds_template(type) && is_sendable(vars.runtime(type));
}

Expr* Inference::constant(Module& module, const ConstDef& def, Span span) {
  std::vector<const ConstDef*>& under_way = checker.constants_under_way;
  if (const auto at = std::find(under_way.begin(), under_way.end(), &def); at != under_way.end()) {
    std::string path;
    for (auto each = at; each != under_way.end(); ++each) path += std::string((*each)->name) + " -> ";
    return error(span, "the constant `" + std::string(def.name) + "` depends on itself: " + path + std::string(def.name), "break the cycle: give one of these constants a value that does not depend on the others");
  }
  under_way.push_back(&def);
  Expr* value = nullptr;
  if (!stands_where_it_is_read(*def.value)) {
    Instance* made = constant_maker(module, def, {&instance, context.source, span});
    instance.low = std::min(instance.low, made->low);
    if (is_kept(vars.zonk(made->result))) value = call_instance(made, {}, span);
  }
  if (!value) value = constant_value(module, def);
  under_way.pop_back();
  return value;
}

// x = 3 in a function, where `x` is one.
bool Inference::says_constant(const Node& target) {
  const Node* of = &target;
  const Module* module = context.module;
  if (target.is(Kind::member)) module = qualifier_of(target[0]).module;
  else if (!target.is(Kind::name)) return false;
  if (!module || !module->constants.contains(of->text)) return false;
  const std::string text = reporter.source_text(target.span);
  error(target.span, "`" + text + "` is a module constant and cannot be modified", "modify a copy instead: `mine = " + text + "`");
  return true;
}

}  // namespace m31::types
