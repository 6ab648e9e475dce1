#include "kernel/checker/infer/conversion.h"

#include <algorithm>

#include "kernel/checker/calls/float_results.h"
#include "kernel/checker/infer/code_values.h"
#include "kernel/checker/infer/part_conversions.h"

namespace m31::types {
namespace {

using syntax::Span;
using How = Conversion::Kind;

std::optional<Conversion> only_if(bool fits, Conversion plan) { return fits ? std::optional(plan) : std::nullopt; }

bool takes_arguments(const Template& function, std::size_t count) {
  if (function.kind != Template::Kind::lambda) return true;
  const std::size_t takes = function.node->size() - 1;
  return count == takes || (count < takes && (*function.node)[count][0]);
}

std::optional<Conversion> conversion_to_union(Inference& in, const Expr& value, const Type* to, Leniency leniency,
                                              bool is_generic) {
  const Type* const from = in.vars.resolve(value.type);
  if (is_subset(from, to)) return Conversion{How::into_union, score_union};
  if (from->kind == TypeKind::union_) return std::nullopt;
  for (const Type* member : to->args)
    if (conversion(in, value, member, std::min(leniency, Leniency::mixed_numbers)))
      return Conversion{How::into_member, is_generic ? score_generic : score_union, member};
  return std::nullopt;
}

std::optional<Conversion> conversion_as_whole(Inference& in, const Expr& value, const Type* to, Leniency leniency,
                                              bool is_generic) {
  Variables& vars = in.vars;
  const Type* const from = vars.resolve(value.type);
  const bool mixes = leniency >= Leniency::mixed_numbers;
  if (from == to || from->kind == TypeKind::never) return Conversion{};
  if (to->kind == TypeKind::never) return std::nullopt;
  if (is_variable(to)) return only_if(vars.unify(from, to), {How::same, is_generic ? score_generic : 0});
  if (in.is_row_argument(from, to)) return Conversion{How::row_argument};
  if (to->kind == TypeKind::any) return Conversion{How::into_any, score_any};
  if (from->kind == TypeKind::any) return Conversion{How::cast, score_cast};
  if (is_code(to) && from->kind == TypeKind::string)
    return only_if(is_written_code(in, value), {How::into_code, score_literal});
  if (is_code(from) && to->kind == TypeKind::string) return Conversion{How::code_to_string, score_literal};
  if (to->kind == TypeKind::float_ && from->kind == TypeKind::int_)
    return only_if(mixes || Inference::is_int_literal(&value), {How::int_to_float, score_literal});
  if (mixes && Inference::has_int_for_float(from, to)) return Conversion{How::union_to_float, score_union};
  if (to->kind == TypeKind::union_) return conversion_to_union(in, value, to, leniency, is_generic);
  // Once no overload is left to choose, closing the function reports a wrong number of parameters best.
  if (is_template(from))
    return only_if(to->kind == TypeKind::fn &&
                       (leniency >= Leniency::by_parts || takes_arguments(*template_of(from), to->args.size() - 1)),
                   {How::close_function, score_function});
  if (const Type* const spelt = to->kind == TypeKind::type_value ? in.type_spelt_by(from) : nullptr)
    return only_if(vars.unify(unary_of(TypeKind::type_value, spelt), to), {How::spelt_type, score_generic});
  if (from->kind == TypeKind::sandbox && to->kind == TypeKind::sandbox && to->args[0]->kind == TypeKind::any)
    return Conversion{How::forget_grants, score_union};
  if (mixes && has_floats_for_any(vars.zonk(from), vars.zonk(to))) return Conversion{How::checked_cast, score_cast};
  if (mixes && in.fits_as_floats(&value, to)) return Conversion{How::literal_to_floats, score_literal};
  const int score = is_generic && vars.is_open(to) ? score_generic : 0;
  return only_if(vars.unify(from, to), {How::same, score});
}

Expr* into_any(Inference& in, Expr* value, Span span) {
  const Type* const any = basic(TypeKind::any);
  value = with_code_as_strings(in, value);
  const Type* const from = in.vars.zonk(value->type);
  // What a sandbox grants is looked up when the program runs.
  if (from->kind == TypeKind::sandbox && from->args[0] != any)
    return into_any(in, in.coerce(value, unary_of(TypeKind::sandbox, any), span), span);
  if (!in.vars.is_open(from) && !is_sendable(in.vars.runtime(from)))
    return in.error(span, "a value of type " + in.show(from) + " cannot be stored in an Any",
                    "an Any can only hold values that can be sent to another fibril; declare a specific type, or read "
                    "the data first");
  if (in.holds_template(from)) value = in.close_within(value, span);
  return Inference::is_poison(value) ? value : in.make(Op::box, any, span, {value});
}

}  // namespace

bool is_written_out(const Expr& value) {
  return value.op == Op::make_list || value.op == Op::make_map || value.op == Op::make_tuple ||
         value.op == Op::make_record;
}

std::optional<Conversion> conversion(Inference& in, const Expr& value, const Type* to, Leniency leniency,
                                     bool is_generic) {
  to = in.vars.resolve(to);
  const std::size_t mark = in.vars.mark();
  if (const auto whole = conversion_as_whole(in, value, to, leniency, is_generic)) return whole;
  in.vars.rollback(mark);
  if (leniency < Leniency::by_parts) return std::nullopt;
  if (in.are_rows_to_check(value, to)) return Conversion{How::checked_cast, score_cast};
  const bool copies = leniency == Leniency::widening || is_written_out(value);
  return only_if(fits_by_parts(in, value.type, to, copies), {How::by_parts, score_cast});
}

Expr* converted(Inference& in, Expr* value, const Type* to, Leniency leniency, Span span) {
  const std::optional<Conversion> plan = conversion(in, *value, to, leniency);
  if (!plan) return nullptr;
  to = in.vars.resolve(to);
  switch (plan->kind) {
    case How::same:
      return value;
    case How::spelt_type:
      return in.block_of({value, in.make(Op::type_const, to, span)}, span);
    case How::row_argument:
      return in.row_argument(value, to, span);
    case How::into_any:
      return into_any(in, value, span);
    case How::cast:
      if (value->op == Op::native && value->text == "data.read" && !in.vars.is_open(to))
        return in.read_data(const_cast<Expr*>(value->kids[0]), in.vars.zonk(to), span);
      return in.make(Op::cast, to, span, {value});
    case How::checked_cast:
      return in.make(Op::cast, to, span, {in.make(Op::box, basic(TypeKind::any), span, {value})});
    case How::int_to_float:
      return in.to_float(value, span);
    case How::union_to_float:
      return in.union_to_float(value, to, span);
    case How::literal_to_floats:
      return in.literal_to_floats(value, to, span);
    case How::into_union:
      return in.make(Op::box, to, span, {value});
    case How::into_member:
      return in.make(Op::box, to, span, {in.coerce(value, plan->member, span)});
    case How::close_function:
      return in.close(value, to, span);
    case How::forget_grants: {
      Expr* const same = in.make(Op::none, to, span);
      *same = *value;
      same->type = to;
      return same;
    }
    case How::into_code:
      return as_code(in, value);
    case How::code_to_string:
      return as_string(in, value);
    case How::by_parts:
      return convert_by_parts(in, value, to, span);
  }
  std::unreachable();
}

}  // namespace m31::types
