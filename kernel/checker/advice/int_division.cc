#include "kernel/checker/advice/int_division.h"

#include <algorithm>
#include <functional>

namespace m31::types {
namespace {

bool is_prim_of(const Expr& value, Prim which) {
  return value.op == Op::prim && value.index == static_cast<std::uint32_t>(which);
}

// A call of `toFloat` does not count, and its span is wider than that of its argument.
bool is_converted_int(const Expr* value) {
  if (value->op == Op::real) return value->index == Inference::written_as_int;
  return is_prim_of(*value, Prim::int_to_float) && value->kids[0]->type->kind != TypeKind::duration &&
         value->span.begin == value->kids[0]->span.begin && value->span.end == value->kids[0]->span.end;
}

// Collects the divisions of Ints that make `value` a Float, and returns false if there is another reason.
bool collect_divisions(const Variables& vars, const Expr& value, std::vector<const Expr*>& divisions) {
  if (!is_subset(basic(TypeKind::float_), vars.zonk(value.type)) || is_converted_int(&value)) return true;
  if (is_prim_of(value, Prim::float_div) && std::ranges::all_of(value.kids, is_converted_int)) {
    divisions.push_back(&value);
    return true;
  }
  constexpr Op passing_on[] = {Op::prim, Op::block, Op::if_, Op::box};
  return std::ranges::count(passing_on, value.op) && !is_prim_of(value, Prim::int_to_float) &&
         std::ranges::all_of(value.kids, [&](const Expr* kid) { return collect_divisions(vars, *kid, divisions); });
}

bool reads_place(const Reporter& reporter, const Expr& value, const std::string& place) {
  return (value.span.end - value.span.begin == place.size() && reporter.source_text(value.span) == place) ||
         std::ranges::any_of(value.kids, [&](const Expr* kid) { return reads_place(reporter, *kid, place); });
}

}  // namespace

bool refuse_int_division(Inference& in, syntax::Span target, const Type* held, const Expr& value, syntax::Span span) {
  constexpr std::size_t quoted_bytes_max = 60;
  std::vector<const Expr*> divisions;
  if (without_none(in.vars.zonk(held))->kind != TypeKind::int_ || !collect_divisions(in.vars, value, divisions))
    return false;
  const std::string place = in.reporter.source_text(target);
  const auto divides_it = [&](const Expr* each) { return reads_place(in.reporter, *each->kids[0], place); };
  // On an agent, the source is blank (kernel/shipping).
  if (place.empty() || place.starts_with(' ') || std::ranges::none_of(divisions, divides_it)) return false;

  std::string code = in.reporter.source_text(span);
  std::ranges::sort(divisions, std::greater(), [](const Expr* each) { return each->kids[1]->span.begin; });
  for (const Expr* each : divisions)
    if (const std::size_t slash = code.rfind('/', each->kids[1]->span.begin - span.begin); slash != code.npos)
      code.insert(slash, "/");
  const bool is_quotable = code.size() <= quoted_bytes_max && !code.contains('\n');
  in.error(span, "`" + place + "`: expected Int, found Float",
           "use `//` for integer division" + (is_quotable ? ": write `" + code + "`" : "") +
               "; to keep the fraction, give it a Float from the start",
           {{span, code}});
  return true;
}

}  // namespace m31::types
