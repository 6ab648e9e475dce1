#include "kernel/checker/infer/shown_functions.h"

#include <algorithm>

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
    std::uint32_t local = 0;
    Expr* keep = in_.copy_to_temp(value, local);
    const Access kept{type, [=, this] { return in_.read_local(local, type, span_); }};
    const bool has_items = type->kind == TypeKind::list || type->kind == TypeKind::map;
    return in_.block_of({keep, type->kind == TypeKind::union_ ? member(kept, to)
                               : has_items                    ? items(kept, to)
                                                              : fields(kept, to)},
                        span_);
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

  Expr* member(const Access& of, const Type* to) {
    // The first member needs no test, and a function may not have a tag to test for.
    std::vector<const Type*> members(of.type->args.begin(), of.type->args.end());
    std::ranges::stable_partition(members, [](const Type* each) { return is_template(each); });
    Expr* chain = nullptr;
    for (const Type* each : members) {
      Access held;
      Expr* test = in_.narrowed(of, each, held, span_);
      Expr* part = is_template(each) ? stand_in(template_of(each)->name, shown_type(each)) : copy(held.make());
      part = in_.coerce(part, to, span_);
      chain = chain ? in_.if_expr(test, part, chain, to, span_) : part;
    }
    return chain;
  }

  Expr* fields(const Access& of, const Type* to) {
    const Type* type = of.type;
    if (type->kind == TypeKind::named && type->decl->is_sum) return variant(of, to);
    const std::span<const Type* const> types = type->kind == TypeKind::named ? type->constructors[0].types : type->args;
    std::vector<Expr*> parts;
    parts.reserve(types.size());
    for (std::size_t i = 0; i < types.size(); ++i) parts.push_back(copy(in_.read_field(of.make(), i, types[i])));
    return in_.make_with(type->kind == TypeKind::tuple ? Op::make_tuple : Op::make_record, to, span_, parts);
  }

  Expr* variant(const Access& of, const Type* to) {
    Expr* chain = nullptr;
    for (std::uint32_t tag = 0; tag < of.type->constructors.size(); ++tag) {
      std::vector<Expr*> parts;
      for (const Type* type : of.type->constructors[tag].types) {
        Expr* field = in_.make(Op::variant_field, type, span_, {of.make()});
        field->index = static_cast<std::uint32_t>(parts.size());
        field->integer = tag;
        parts.push_back(copy(field));
      }
      Expr* made = in_.make_with(Op::make_variant, to, span_, parts);
      made->index = tag;
      Expr* actual = in_.make(Op::variant_tag, basic(TypeKind::int_), span_, {of.make()});
      Expr* test = in_.prim(Prim::int_eq, basic(TypeKind::boolean), span_, {actual, in_.int_const(tag, span_)});
      chain = chain ? in_.if_expr(test, made, chain, to, span_) : made;
    }
    return chain;
  }

  Expr* items(const Access& of, const Type* to) {
    const bool is_map = to->kind == TypeKind::map;
    const std::uint32_t key = in_.fresh_local(of.type->args[0]);
    const std::uint32_t value = is_map ? in_.fresh_local(of.type->args[1]) : key;
    Expr* item = copy(in_.read_local(value, of.type->args.back(), span_));
    if (is_map)
      item = in_.make(Op::make_tuple, tuple_of(to->args), span_, {in_.read_local(key, to->args[0], span_), item});
    const Type* list = list_of(is_map ? tuple_of(to->args) : to->args[0]);
    std::uint32_t result = 0;
    Expr* begin = in_.copy_to_temp(in_.empty_of(list, span_), result);
    Expr* append = in_.native("list.append", none_, span_, {in_.read_local(result, list, span_), item});
    Expr* loop = in_.make(is_map ? Op::for_map : Op::for_list, none_, span_, {of.make(), append});
    loop->index = key;
    if (is_map) loop->integer = value;
    Expr* all = in_.read_local(result, list, span_);
    return in_.block_of({begin, loop, is_map ? in_.call_word("toMap", {all}, span_, "collections") : all}, span_);
  }

  Inference& in_;
  const syntax::Span span_;
  const Type* const stand_in_type_;
  const Type* const none_ = basic(TypeKind::none);
};

Expr* replace_functions(Inference& in, Expr* value, const Type* stand_in_type) {
  if (!in.holds_template(value->type) || in.vars.is_open(value->type)) return value;
  return FunctionReplacer(in, value->span, stand_in_type).copy(value);
}

}  // namespace

Expr* with_shown_functions(Inference& in, Expr* value) {
  return replace_functions(in, value, fn_of({}, basic(TypeKind::none), {}));
}

Expr* with_functions_as_none(Inference& in, Expr* value) { return replace_functions(in, value, basic(TypeKind::none)); }

}  // namespace m31::types
