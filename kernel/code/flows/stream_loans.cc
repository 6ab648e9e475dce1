#include "kernel/code/flows/stream_loans.h"

#include <algorithm>

#include "kernel/code/flows/flow_effects.h"
#include "kernel/code/flows/flow_roles.h"
#include "kernel/code/flows/flow_shape.h"
#include "kernel/code/flows/reshaping_stages.h"
#include "kernel/code/purity.h"

namespace m31::code {
namespace {

// Returns whether `test` holds for all stages. It is also told whether other code can read through the stage.
template <class Test>
bool all_stages(const Origin& stream, const Test& test, bool is_lent = false) {
  if (stream.inputs.empty()) return true;
  is_lent |= stream.is_in_variable;
  return test(stream, is_lent) && std::ranges::all_of(stream.inputs, [&](const OriginPtr& input) {
           return !input || all_stages(*input, test, is_lent);
         });
}

bool do_columns_last(const Origin& stream) {
  if (has_lasting_columns(*stream.step)) return true;
  return !stream.inputs.empty() && stream.inputs[0] && keeps_lasting_columns(*stream.step) &&
         do_columns_last(*stream.inputs[0]);
}

// Such a stage keeps nothing from one item of its input to the next, except for the index of a join.
bool has_no_memory(const Origin& stage) {
  if (is_reshaping(*stage.step)) return do_columns_last(stage);
  const std::string_view name = stage_name(*stage.step);
  return is_stage_name(name) || has_role(name, Role::adds_columns);
}

// It has no item at hand that its reader has not taken.
bool holds_nothing_back(const Origin& stage) {
  return stage.frame && has_no_memory(stage) && stage.frame->name != "flatMap" && stage.frame->name != "joinBy";
}

// That is so for the body of a comprehension, whose list is lost if it raises an error.
bool only_collects(const core::Expr& body) {
  using core::Op;
  if (stays_in_its_function(body.op) || body.op == Op::break_ || body.op == Op::call_closure || body.place)
    return false;
  return (body.op != Op::call || !has_effects(*body.callee)) &&
         std::ranges::all_of(body.kids, [](const core::Expr* kid) { return only_collects(*kid); });
}

// A function such as `show` takes a stream without reading it.
bool loops_over_stream(const core::Expr& expr, unsigned depth) {
  constexpr unsigned depth_max = 6;
  if (expr.op == core::Op::for_stream) return true;
  const bool passes_it_on = is_library_call(expr) && !expr.kids.empty() && is_stream(*expr.kids[0]);
  return (passes_it_on && depth < depth_max && loops_over_stream(*expr.callee->body, depth + 1)) ||
         std::ranges::any_of(expr.kids, [&](const core::Expr* kid) { return loops_over_stream(*kid, depth); });
}

bool reads_all(const core::FnInstance& consumer) {
  if (has_role(consumer.name, Role::stops_early)) return false;
  if (has_role(consumer.name, Role::shows_items) || leads_to_end(consumer)) return true;
  return !has_effects(consumer) && consumer.result->kind != types::TypeKind::stream &&
         loops_over_stream(*consumer.body, 0);
}

}  // namespace

// Mappers run ahead of the consumer. If that stops inside a split, only a reduction leaves the reader at the right
// item.
bool may_take_over(const core::Expr& consumer, const Origin& stream) {
  if (!stream.is_shared) return true;
  const bool is_call = is_library_call(consumer);
  const bool is_whole =
      is_call ? reads_all(*consumer.callee) : consumer.op == core::Op::for_stream && only_collects(*consumer.kids[1]);
  if (!is_whole && !(is_call && leads_to_end(*consumer.callee))) return false;
  return all_stages(stream, [&](const Origin& stage, bool is_lent) {
    if (stage.frame && (has_effects(*stage.frame) || has_role(stage.frame->name, Role::stops_early))) return false;
    if (is_whole) return !is_lent || has_no_memory(stage);
    return is_lent ? holds_nothing_back(stage) : has_no_memory(stage);
  });
}

Loan loan_of(const Origin& stream) {
  if (!stream.is_shared) return Loan::none;
  const bool is_resumable = all_stages(stream, [](const Origin& stage, bool is_lent) {
    const auto is_input = [](const core::Expr* argument) { return is_stream(*argument); };
    return !is_lent || (stage.frame && std::ranges::count_if(stage.step->kids, is_input) == 1);
  });
  return is_resumable ? Loan::resumable : Loan::to_the_end;
}

}  // namespace m31::code
