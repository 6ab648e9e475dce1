#include "kernel/checker/infer/part_conversions.h"

#include <algorithm>

#include "kernel/checker/infer/rebuilt_values.h"

namespace m31::types {
namespace {

class PartFit {
 public:
  explicit PartFit(Inference& in) : in_(in), vars_(in.vars) {}

  // Binds the variables of both types, but only if they fit.
  bool fits(const Type* from, const Type* to) {
    const std::size_t mark = vars_.mark();
    if (vars_.resolve(to)->kind != TypeKind::never && vars_.unify(from, to)) return true;
    vars_.rollback(mark);
    if (fits_in_parts(vars_.zonk(from), vars_.zonk(to))) return true;
    vars_.rollback(mark);
    return false;
  }

  const Type* member_for(const Type* from, const Type* of_union) {
    if (is_subset(from, of_union)) return from;
    const auto found = std::ranges::find_if(of_union->args, [&](const Type* member) { return fits(from, member); });
    return found == of_union->args.end() ? nullptr : *found;
  }

 private:
  bool fits_in_parts(const Type* from, const Type* to) {
    if (from->kind == TypeKind::never) return true;
    if (from->kind == TypeKind::union_)
      return are_distinct_at_run_time(from) &&
             std::ranges::all_of(from->args, [&](const Type* member) { return fits(member, to); });
    if (to->kind == TypeKind::union_) return member_for(from, to) != nullptr;
    if (is_template(from)) return to->kind == TypeKind::fn && in_.converts(in_.make(Op::none, from, {}), to);
    if (from->kind != to->kind || from->decl != to->decl || !std::ranges::equal(from->names, to->names)) return false;
    switch (from->kind) {
      case TypeKind::map:
        if (from->args[0]->kind != TypeKind::never && !vars_.unify(from->args[0], to->args[0])) return false;
        [[fallthrough]];
      case TypeKind::list:
      case TypeKind::tuple:
      case TypeKind::record:
        return all_fit(from->args, to->args);
      case TypeKind::named:
        return all_fit(from->args, to->args) && cases_fit(from, vars_.zonk(to));
      default:
        return false;
    }
  }

  // A part does not get a wider type: a List[Int] is not a List[Int?].
  bool all_fit(std::span<const Type* const> from, std::span<const Type* const> to) {
    return std::ranges::equal(from, to, [&](const Type* part, const Type* wanted) {
      if (!is_incomplete(part)) return vars_.resolve(wanted)->kind != TypeKind::never && vars_.unify(part, wanted);
      return fits(part, wanted);
    });
  }

  bool is_incomplete(const Type* type) const {
    type = vars_.resolve(type);
    return type->kind == TypeKind::never || is_template(type) ||
           std::ranges::any_of(type->args, [this](const Type* part) { return is_incomplete(part); });
  }

  // The code of a conversion has no recursion, so a type that contains itself does not fit.
  bool cases_fit(const Type* from, const Type* to) {
    if (std::ranges::count(entered_, from->decl) > nesting_max) return false;
    in_.checker.complete(from);
    in_.checker.complete(to);
    entered_.push_back(from->decl);
    const bool all = std::ranges::equal(from->constructors, to->constructors, [&](const auto& a, const auto& b) {
      return !is_inhabited(a) || all_fit(a.types, b.types);
    });
    entered_.pop_back();
    return all;
  }

  // Two lambdas that capture the same types cannot be told apart.
  bool are_distinct_at_run_time(const Type* of_union) const {
    const Type* const actual = vars_.runtime(of_union);
    return actual->kind == TypeKind::union_ && actual->args.size() == of_union->args.size();
  }

  static constexpr int nesting_max = 3;
  Inference& in_;
  Variables& vars_;
  std::vector<const TypeDecl*> entered_;
};

// Returns how the arguments are assigned to the parameters, if each of them fits in some way.
std::optional<Match> match_by_parts(Inference& in, const FnDef& def, const std::vector<Arg>& args) {
  std::vector<Arg> untyped = args;
  for (Arg& arg : untyped) arg.value = in.make(Op::none, basic(TypeKind::never), arg.span);
  std::optional<Match> match = in.match(def, untyped, nullptr, true);
  if (!match) return std::nullopt;
  const std::size_t mark = in.vars.mark();
  TypeArgs type_args;
  const std::vector<const Type*> types = in.param_types(def, type_args);
  bool all_fit = true, needs_parts = false;
  for (std::size_t i = 0; all_fit && i < types.size(); ++i) {
    if (!types[i] || match->arg_of_param[i] < 0) continue;
    Expr* const value = args[match->arg_of_param[i]].value;
    const std::size_t before = in.vars.mark();
    if (in.match_arg(value, types[i], true, !def.params[i].is_var) >= 0) continue;
    in.vars.rollback(before);
    needs_parts = true;
    all_fit = !def.params[i].is_var && PartFit(in).fits(value->type, types[i]);
  }
  in.vars.rollback(mark);
  return all_fit && needs_parts ? match : std::nullopt;
}

}  // namespace

Expr* convert_by_parts(Inference& in, Expr* value, const Type* to, syntax::Span span) {
  if (!PartFit(in).fits(value->type, to)) return nullptr;
  const Type* const from = in.vars.zonk(value->type);
  to = in.vars.zonk(to);
  if (from == to) return in.make(Op::block, to, span, {value});
  if (is_subset(from, to)) return in.make(Op::box, to, span, {value});
  if (to->kind == TypeKind::union_ && from->kind != TypeKind::union_)
    return in.make(Op::box, to, span, {in.coerce(value, PartFit(in).member_for(from, to), span)});
  const bool has_items = from->kind == TypeKind::list || from->kind == TypeKind::map;
  if (has_items && std::ranges::count(from->args, basic(TypeKind::never)) > 0)
    return in.block_of({value, in.empty_of(to, span)}, span);
  return rebuilt(in, value, to, span,
                 [&](const Access& part, const Type* wanted) { return in.coerce(part.make(), wanted, span); });
}

Expr* call_with_converted_parts(Inference& in, const Callable& callable, std::vector<Arg>& args,
                                const syntax::Node& node, syntax::Span name_span) {
  for (const auto& level : callable.levels) {
    std::vector<Match> matches;
    for (const FnDef* def : level)
      if (auto match = match_by_parts(in, *def, args)) matches.push_back(std::move(*match));
    if (!matches.empty()) return matches.size() == 1 ? in.call_match(matches[0], args, node, name_span) : nullptr;
  }
  return nullptr;
}

}  // namespace m31::types
