#include "kernel/checker/flows/column_steps.h"

#include <algorithm>

#include "kernel/checker/flows/node_maker.h"
#include "kernel/checker/infer/visible_names.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;

const Template* record_function(Inference& in, const Expr& function) {
  const Type* const type = in.vars.resolve(function.type);
  const Template* const written = is_template(type) ? template_of(type) : nullptr;
  if (!written || written->kind != Template::Kind::lambda || written->context.module != in.context.module ||
      written->context.local_fns || !written->node->is(Kind::lambda) || written->node->size() != 2)
    return nullptr;
  const Node &parameter = (*written->node)[0], &record = without_block((*written->node)[1]);
  return parameter[1] || parameter[2] || !record.is(Kind::record) || record.kids.empty() ? nullptr : written;
}

Expr* running_steps(Inference& in, const Expr& function, syntax::Span span) {
  constexpr std::string_view running_functions[] = {"cumulative", "fill", "deltas", "lag"};
  const Template* const written = record_function(in, function);
  if (!written) return nullptr;
  const auto is_table = [&](const Node& node) { return node.is(Kind::name) && node.text == (*written->node)[0].text; };
  const Type *const text = basic(TypeKind::string), *const type = tuple_of(std::vector{text, text, text});
  std::vector<Expr*> steps;
  for (const Node* part : without_block((*written->node)[1]).kids) {
    const std::optional<CallStep> call = CallStep::of((*part)[0]);
    const Node& input = call ? *call->input : (*part)[0];
    const bool is_spread = part->is(Kind::spread);
    if (is_spread ? !is_table((*part)[0]) : !input.is(Kind::member) || !is_table(input[0])) return nullptr;
    if (call && (!call->arguments.empty() || !written->captures.empty() ||
                 !std::ranges::contains(running_functions, call->name) || !means_library_function(in, call->name)))
      return nullptr;
    steps.push_back(in.make(Op::make_tuple, type, span,
                            {in.string_const(part->text, span), in.string_const(call ? call->name : "", span),
                             in.string_const(is_spread ? "" : input.text, span)}));
  }
  return in.make_with(Op::make_list, list_of(type), span, steps);
}

}  // namespace m31::types
