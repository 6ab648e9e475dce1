#include "kernel/checker/infer/shown_functions.h"

#include <algorithm>

#include "kernel/checker/infer/code_values.h"
#include "kernel/checker/infer/rebuilt_values.h"

namespace m31::types {
namespace {

class FunctionReplacer {
 public:
  FunctionReplacer(Inference& in, syntax::Span span, const Type* stand_in_type)
      : in_(in), span_(span), stand_in_type_(stand_in_type) {}

  // Returns the type of the copy.
  const Type* shown_type(const Type* type) {
    if (is_template(type)) return stand_in_type_;
    if (!in_.holds_template(type)) return type;
    std::vector<const Type*> args;
    for (const Type* each : type->args) args.push_back(shown_type(each));
    switch (type->kind) {
      case TypeKind::tuple:
        return tuple_of(args);
      case TypeKind::record:
        return record_of(type->names, args);
      case TypeKind::union_:
        return union_of(args);
      case TypeKind::list:
        return list_of(args[0]);
      case TypeKind::map:
        return map_of(type->args[0], args[1]);
      case TypeKind::named:
        return is_copied(type) ? in_.vars.zonk(completed(named_of(type->decl, args))) : type;
      default:
        return type;
    }
  }

  Expr* copy(Expr* value) {
    const Type* type = in_.vars.zonk(value->type);
    const Type* to = shown_type(type);
    if (to == type) return value;
    if (is_template(type)) return in_.block_of({value, stand_in(template_of(type)->name, to)}, span_);
    return rebuilt(in_, value, to, span_, [this](const Access& part, const Type* wanted) {
      Expr* shown = is_template(part.type) ? stand_in(template_of(part.type)->name, stand_in_type_) : copy(part.make());
      return in_.coerce(shown, wanted, span_);
    });
  }

 private:
  const Type* completed(const Type* named) {
    in_.checker.complete(named);
    return named;
  }

  // A declared type is copied if its functions are directly in its fields. That excludes recursive types.
  bool is_copied(const Type* named) {
    return std::ranges::all_of(completed(named)->constructors, [&](const auto& constructor) {
      return std::ranges::none_of(constructor.types,
                                  [&](const Type* field) { return in_.holds_template(field) && !is_template(field); });
    });
  }

  Expr* stand_in(const std::string& name, const Type* type) {
    if (type == none_) return in_.none_const(span_);
    Instance* made =
        in_.checker.synthesize("shown " + name, name + ".<closure>", {&in_.instance, in_.context.source, span_});
    made->begin_made();
    Inference(in_.checker, *made).run_made([&](Inference& inner) { return inner.none_const(span_); });
    Expr* closure = in_.make(Op::closure, type, span_);
    closure->callee = made->core;
    return closure;
  }

  Inference& in_;
  const syntax::Span span_;
  const Type* const stand_in_type_;
  const Type* const none_ = basic(TypeKind::none);
};

Expr* replace_functions(Inference& in, Expr* value, const Type* stand_in_type) {
  value = with_code_as_strings(in, value);
  if (!in.holds_template(value->type) || in.vars.is_open(value->type)) return value;
  return FunctionReplacer(in, value->span, stand_in_type).copy(value);
}

}  // namespace

Expr* with_shown_functions(Inference& in, Expr* value) {
  return replace_functions(in, value, fn_of({}, basic(TypeKind::none), {}));
}

Expr* with_functions_as_none(Inference& in, Expr* value) { return replace_functions(in, value, basic(TypeKind::none)); }

}  // namespace m31::types
