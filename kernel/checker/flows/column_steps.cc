#include "kernel/checker/flows/column_steps.h"

#include <algorithm>
#include <array>

#include "kernel/checker/flows/group_uses.h"
#include "kernel/checker/infer/visible_names.h"

namespace m31::types {
namespace {

using syntax::Kind;
using syntax::Node;

constexpr std::array<std::string_view, 5> running_functions{"", "cumulative", "fill", "deltas", "lag"};
constexpr std::array<std::string_view, 4> counting_functions{"lag", "lead", "movingSum", "movingMean"};

bool is_name(const Node& node, std::string_view name) { return node.is(Kind::name) && node.text == name; }
bool is_column_of(const Node& node, std::string_view table) { return node.is(Kind::member) && is_name(node[0], table); }

// Returns false if the table is used in another way.
bool add_used_columns(const Node& node, std::string_view table, std::set<std::string_view>& used) {
  if (is_column_of(node, table)) {
    used.insert(node.text);
    return true;
  }
  return !is_name(node, table) &&
         std::ranges::all_of(node.kids, [&](const Node* kid) { return add_used_columns(*kid, table, used); });
}

ColumnSteps::Step step_for(Inference& in, const Node& field, std::string_view table, bool has_captures) {
  if (is_column_of(field[0], table)) return {field.text, "", field[0].text};
  const ColumnSteps::Step other{field.text, ColumnSteps::other_function};
  const std::optional<CallStep> call = CallStep::of(field[0]);
  if (!call || has_captures || !is_column_of(*call->input, table) || !means_library_function(in, call->name))
    return other;
  if (call->arguments.empty()) return {field.text, call->name, call->input->text};
  const Node& argument = *call->arguments[0];
  const bool is_count = argument.is(Kind::int_lit) && std::ranges::contains(counting_functions, call->name);
  const bool is_descending = call->name == "rank" && argument.is(Kind::named_arg) && argument.text == "descending" &&
                             argument[0].is(Kind::bool_lit);
  if (call->arguments.size() > 1 || (!is_count && !is_descending)) return other;
  return {field.text, call->name, call->input->text, is_count ? argument.number : argument[0].number};
}

}  // namespace

std::optional<ColumnSteps> ColumnSteps::of(Inference& in, const Expr& function) {
  const Type* const type = in.vars.resolve(function.type);
  const Template* const written = is_template(type) ? template_of(type) : nullptr;
  if (!written || written->kind != Template::Kind::lambda || written->context.module != in.context.module ||
      written->context.local_fns || !written->node->is(Kind::lambda) || written->node->size() != 2)
    return std::nullopt;
  const Node &parameter = (*written->node)[0], *record = written->node->kids[1];
  while ((record->is(Kind::block) || record->is(Kind::expr_stmt)) && record->size() == 1) record = record->kids[0];
  if (parameter[1] || parameter[2] || !record->is(Kind::record) || record->kids.empty()) return std::nullopt;
  ColumnSteps found;
  for (const Node* part : record->kids) {
    const bool is_spread = part->is(Kind::spread);
    if (is_spread ? !is_name((*part)[0], parameter.text) : !add_used_columns(*part, parameter.text, found.used))
      return std::nullopt;
    found.steps.push_back(is_spread ? Step() : step_for(in, *part, parameter.text, !written->captures.empty()));
  }
  return found;
}

bool ColumnSteps::are_running() const {
  return std::ranges::all_of(steps, [](const Step& step) {
    return !step.argument && std::ranges::contains(running_functions, step.function);
  });
}

Expr* ColumnSteps::steps_as_list(Inference& in, syntax::Span span) const {
  const Type* const text = basic(TypeKind::string);
  const Type* const type = tuple_of(std::vector{text, text, text, basic(TypeKind::int_)});
  std::vector<Expr*> items;
  for (const Step& step : steps) {
    const std::int64_t usual = step.function == "lag" || step.function == "lead" ? 1 : 0;
    items.push_back(in.make(Op::make_tuple, type, span,
                            {in.string_const(step.name, span), in.string_const(step.function, span),
                             in.string_const(step.column, span), in.int_const(step.argument.value_or(usual), span)}));
  }
  return in.make_with(Op::make_list, list_of(type), span, items);
}

Expr* ColumnSteps::used_as_list(Inference& in, syntax::Span span) const {
  std::vector<Expr*> names;
  names.reserve(used.size());
  for (const std::string_view name : used) names.push_back(in.string_const(name, span));
  return in.make_with(Op::make_list, list_of(basic(TypeKind::string)), span, names);
}

}  // namespace m31::types
