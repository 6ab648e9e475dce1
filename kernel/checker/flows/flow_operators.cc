#include "kernel/checker/flows/flow_operators.h"

#include <algorithm>

#include "kernel/checker/flows/written_rows.h"

namespace m31::types {
namespace {

using core::Operator;
using Holder = Operator::Kind;

// Those that have `may_use_disk` here need no rewrite for it.
// clang-format off
constexpr Operator written_operators[] = {
    {Holder::grouping, "groupBy", "all rows"}, {Holder::grouping, "summarizeBy", "all rows"},
    {Holder::grouping, "columnsBy", "all rows"}, {Holder::grouping, "countBy", "count"},
    {Holder::grouping, "freq", "count"}, {Holder::grouping, "sumBy", "sum"}, {Holder::grouping, "meanBy", "mean"},
    {Holder::sort, "sort", "all items"}, {Holder::sort, "sortBy", "all items"},
    {Holder::sort, "median", "all numbers", true, true}, {Holder::sort, "quantile", "all numbers", true, true},
    {Holder::join, "joinBy", "the rows of ", true, true},
    {Holder::buffer, "reverse", "all items"}, {Holder::buffer, "columns", "all rows"},
    {Holder::buffer, "unpivot", "all rows"}, {Holder::buffer, "changes", "both tables", true, true},
    {Holder::buffer, "uniq", "the distinct items", true, true},
    {Holder::buffer, "distinct", "the distinct items", true, true},
    {Holder::buffer, "uniqBy", "the distinct keys", true, true},
};
// clang-format on

const Expr* input_of(const Expr& value) {
  if (value.op == Op::block && !value.kids.empty()) return value.kids.back();
  if (value.op == Op::call && library_callee(value).empty()) return value.callee->body;
  return value.kids.empty() || (value.op != Op::call && value.op != Op::native && value.op != Op::return_)
             ? nullptr
             : value.kids[0];
}

// The limit ends the search in a recursive function.
const Expr* first_behind(const Expr& value, const std::function<bool(const Expr&)>& is_wanted) {
  const Expr* at = &value;
  for (unsigned steps_left = 64; at && steps_left > 0; --steps_left, at = input_of(*at))
    if (is_wanted(*at)) return at;
  return nullptr;
}

}  // namespace

Expr* described(Inference& in, Expr* call, Operator what, bool is_complete) {
  Arena& arena = in.checker.arena;
  what.written = arena.copy(std::string_view(std::string(what.written) + (is_complete ? "" : "(..)")));
  what.keeps = arena.copy(what.keeps);
  call->described = arena.make<Operator>(what);
  return call;
}

void describe_written_call(Inference& in, Expr& call) {
  const std::string_view name = library_callee(call);
  const auto* const known = std::ranges::find(written_operators, name, &Operator::written);
  if (known == std::end(written_operators) || ((name == "sumBy" || name == "meanBy") && call.kids.size() < 3)) return;
  const auto is_stream = [&](const Expr& each) { return in.vars.resolve(each.type)->kind == TypeKind::stream; };
  const bool is_join = known->kind == Holder::join;
  if (!is_join && !first_behind(*call.kids[0], is_stream)) return;
  Operator what = *known;
  const std::string keeps = std::string(what.keeps) + (is_join ? in.reporter.source_text(call.kids[1]->span) : "");
  what.keeps = std::string_view(keeps).substr(0, keeps.find('\n'));
  what.is_as_written = true;
  if ((is_join || name == "changes") && !is_stream(*call.kids[1])) what.why_not = "its second table is not a stream";
  if (!is_join && !is_stream(*call.kids[0])) what.why_not = "its input is not a stream";
  if (name == "freq" && in.vars.zonk(call.type) == map_of(basic(TypeKind::string), basic(TypeKind::int_))) return;
  what.may_use_disk &= what.why_not.empty();
  described(in, &call, what, call.kids.size() == 1);
}

Operator* operator_behind(const Expr& value) {
  const Expr* const found =
      first_behind(value, [](const Expr& each) { return each.described && each.described->kind < Holder::on_groups; });
  return found ? found->described : nullptr;
}

Expr* declined(Inference& in, const Expr& value, std::string_view why) {
  if (Operator* const found = operator_behind(value); found && found->why_not.empty())
    found->why_not = in.checker.arena.copy(why);
  return nullptr;
}

}  // namespace m31::types
