#include "kernel/checker/infer/part_conversions.h"

#include <algorithm>

#include "kernel/checker/infer/code_values.h"
#include "kernel/checker/infer/conversion.h"
#include "kernel/checker/infer/rebuilt_values.h"

namespace m31::types {
namespace {

class PartFit {
 public:
  PartFit(Inference& in, bool copies) : in_(in), vars_(in.vars), copies_(copies) {}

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
    if (from->kind == TypeKind::never || to->kind == TypeKind::any || is_subset(from, to)) return true;
    if (from->kind == TypeKind::int_ && to->kind == TypeKind::float_) return true;
    if (is_code(from) && to->kind == TypeKind::string) return true;
    if (from->kind == TypeKind::union_)
      return are_distinct_at_run_time(from) &&
             std::ranges::all_of(from->args, [&](const Type* member) { return fits(member, to); });
    if (to->kind == TypeKind::union_) return member_for(from, to) != nullptr;
    if (is_template(from)) return to->kind == TypeKind::fn && in_.converts(in_.make(Op::none, from, {}), to);
    if (from->kind == TypeKind::record && to->kind == TypeKind::named) return fits_declared_record(from, to);
    if (from->kind != to->kind || from->decl != to->decl || from->args.size() != to->args.size()) return false;
    switch (from->kind) {
      case TypeKind::map:
        // Two Ints may become one Float, so the keys keep their type.
        if (from->args[0]->kind != TypeKind::never && !is_same(from->args[0], to->args[0])) return false;
        [[fallthrough]];
      case TypeKind::list:
        return all_fit(from->args, to->args, copies_);
      case TypeKind::tuple:
        return all_fit(from->args, to->args, true);
      case TypeKind::record:
        return std::ranges::equal(to->names, to->args, [&](std::string_view name, const Type* wanted) {
          const int index = field_index(from, name);
          return index >= 0 && fits(from->args[index], wanted);
        });
      case TypeKind::named:
        return all_fit(from->args, to->args, false) && cases_fit(from, vars_.zonk(to));
      default:
        return false;
    }
  }

  // The library's own types have invariants that their fields do not show.
  bool fits_declared_record(const Type* from, const Type* to) {
    if (to->decl->is_sum || Library::is_standard(to->decl->module)) return false;
    in_.checker.complete(to);
    const Constructor& declared = to->constructors[0];
    return declared.fields.size() == from->names.size() &&
           std::ranges::equal(declared.fields, declared.types, [&](std::string_view name, const Type* wanted) {
             const int index = field_index(from, name);
             return index >= 0 && fits(from->args[index], wanted);
           });
  }

  bool is_same(const Type* part, const Type* wanted) {
    return vars_.resolve(wanted)->kind != TypeKind::never && vars_.unify(part, wanted);
  }

  bool all_fit(std::span<const Type* const> from, std::span<const Type* const> to, bool may_widen) {
    return std::ranges::equal(from, to, [&](const Type* part, const Type* wanted) {
      return may_widen || is_incomplete(part) ? fits(part, wanted) : is_same(part, wanted);
    });
  }

  bool is_incomplete(const Type* type) const {
    type = vars_.resolve(type);
    const auto is_part_incomplete = [&](const Type* part) {
      return (type->kind != TypeKind::union_ || part->kind != TypeKind::none) && is_incomplete(part);
    };
    return type->kind == TypeKind::never || type->kind == TypeKind::none || is_template(type) ||
           std::ranges::any_of(type->args, is_part_incomplete);
  }

  // The code of a conversion has no recursion, so a type that contains itself does not fit.
  bool cases_fit(const Type* from, const Type* to) {
    if (std::ranges::count(entered_, from->decl) > nesting_max) return false;
    in_.checker.complete(from);
    in_.checker.complete(to);
    entered_.push_back(from->decl);
    const bool all = std::ranges::equal(from->constructors, to->constructors, [&](const auto& a, const auto& b) {
      return !is_inhabited(a) || all_fit(a.types, b.types, false);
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
  const bool copies_;
  std::vector<const TypeDecl*> entered_;
};

// Returns how the arguments are assigned to the parameters, if each of them fits in some way.
std::optional<Match> match_by_parts(Inference& in, const FnDef& def, const std::vector<Arg>& args) {
  std::optional<Match> match = match_ignoring_types(in, def, args);
  if (!match) return std::nullopt;
  const std::size_t mark = in.vars.mark();
  TypeArgs type_args;
  const std::vector<const Type*> types = in.param_types(def, type_args);
  bool all_fit = true, needs_parts = false;
  for (std::size_t i = 0; all_fit && i < types.size(); ++i) {
    if (!types[i] || match->arg_of_param[i] < 0) continue;
    const Expr& value = *args[match->arg_of_param[i]].value;
    const bool is_var = def.params[i].is_var;
    if (conversion(in, value, types[i], is_var ? Leniency::plain : Leniency::mixed_numbers)) continue;
    needs_parts = true;
    // A literal is widened to fit the collection that it is added to, but not to find an overload, as in `sum(["1"])`.
    const bool copies = is_written_out(value) && std::ranges::any_of(def.params, &ParamDef::is_var);
    all_fit = !is_var && fits_by_parts(in, value.type, types[i], copies);
  }
  in.vars.rollback(mark);
  return all_fit && needs_parts ? match : std::nullopt;
}

}  // namespace

bool fits_by_parts(Inference& in, const Type* from, const Type* to, bool copies) {
  return PartFit(in, copies).fits(from, to);
}

Expr* convert_by_parts(Inference& in, Expr* value, const Type* to, syntax::Span span) {
  const Type* const from = in.vars.zonk(value->type);
  to = in.vars.zonk(to);
  const auto convert = [&](Expr* part, const Type* wanted) {
    Expr* const done = converted(in, part, wanted, Leniency::widening, span);
    return done ? done : in.coerce(part, wanted, span);
  };
  if (from == to) return in.make(Op::block, to, span, {value});
  if (is_subset(from, to)) return in.make(Op::box, to, span, {value});
  if (to->kind == TypeKind::union_ && from->kind != TypeKind::union_) {
    const Type* const member = PartFit(in, false).member_for(from, to);
    return in.make(Op::box, to, span, {convert(value, member ? member : PartFit(in, true).member_for(from, to))});
  }
  const bool has_items = from->kind == TypeKind::list || from->kind == TypeKind::map;
  if (has_items && std::ranges::count(from->args, basic(TypeKind::never)) > 0)
    return in.block_of({value, in.empty_of(to, span)}, span);
  return rebuilt(in, value, to, span,
                 [&](const Access& part, const Type* wanted) { return convert(part.make(), wanted); });
}

std::optional<Match> match_ignoring_types(Inference& in, const FnDef& def, std::vector<Arg> args) {
  for (Arg& arg : args) arg.value = in.poison(arg.span);
  return in.match(def, args, nullptr, true);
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
