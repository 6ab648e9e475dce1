#include "kernel/code/flows/rebuilt_stream.h"

#include <algorithm>
#include <utility>

#include "kernel/code/flows/flow_shape.h"
#include "kernel/code/flows/reshaping_stages.h"
#include "kernel/code/flows/stream_loans.h"

namespace m31::code {
namespace {

using core::Expr;
using core::Op;

const types::Type* argument_type(const Origin& stage, std::size_t index) {
  return stage.frame ? stage.frame->locals[index].type : stage.step->kids[index]->type;
}

bool is_input(const Origin& stage, std::size_t index) {
  return argument_type(stage, index)->kind == types::TypeKind::stream;
}

}  // namespace

std::string pattern_of(const OriginPtr& origin) {
  if (!origin) return "\n";
  std::string pattern = std::string(origin->maker) + "\n";
  for (std::size_t i = 0; i < origin->inputs.size(); ++i)
    if (is_input(*origin, i)) pattern += pattern_of(origin->inputs[i]);
  return pattern;
}

RebuiltStream::RebuiltStream(const ExprBuilder& build, std::uint32_t stream, const OriginPtr& origin,
                             FollowedStreams& functions, Arena& arena)
    : build_(build),
      functions_(functions),
      origin_(origin),
      pattern_(arena.copy(std::string_view(pattern_of(origin)))),
      stream_(stream) {
  add_part_types(origin, origin->step->type);
  parts_ = build_.add_local(types::tuple_of(part_types_));
  std::int64_t counters = 0;
  pipeline_ = rebuilt(origin, counters);
}

void RebuiltStream::add_part_types(const OriginPtr& origin, const types::Type* stream) {
  if (!origin || origin->inputs.empty() || origin->frame) part_types_.push_back(stream);
  for (std::size_t i = 0; origin && i < origin->inputs.size(); ++i)
    if (is_input(*origin, i))
      add_part_types(origin->inputs[i], argument_type(*origin, i));
    else
      part_types_.push_back(argument_type(*origin, i));
}

// If the part was written as a number, is_carrying may go by that. The pattern does not check it, so it is only a hint.
const Expr* RebuiltStream::next_part(const Expr* written) {
  const std::uint32_t index = used_parts_++;
  Expr* const part = build_.make(Op::field, part_types_[index], {build_.read(parts_)}, index);
  if (written && written->op == Op::integer) part->integer = written->integer;
  return part;
}

// `counters` is the number of the counting stages so far on the way from the source.
const Expr* RebuiltStream::rebuilt(const OriginPtr& origin, std::int64_t& counters) {
  if (!origin) return next_part();
  const Expr& step = *origin->step;
  if (origin->inputs.empty()) return build_.native(origin->maker, step.type, {next_part()});
  const Expr* const count = origin->frame ? next_part() : nullptr;
  ExprBuilder::Kids arguments;
  for (std::size_t i = 0; i < origin->inputs.size(); ++i) {
    std::int64_t of_other_flow = 0;
    path_.push_back(origin->frame ? static_cast<std::int64_t>(i) : -1);
    const Expr* const part = is_input(*origin, i) ? rebuilt(origin->inputs[i], i == 0 ? counters : of_other_flow)
                                                  : next_part(i < step.kids.size() ? step.kids[i] : nullptr);
    path_.pop_back();
    if (is_reshaping(step))
      arguments.push_back(part);
    else if (i < step.kids.size())
      arguments.push_back(step.kids[i]->op == Op::none ? build_.make(Op::none, part->type) : part);
  }
  const Expr& call = *(is_reshaping(step)    ? reshaping(*origin, arguments)
                       : step.op == Op::call ? build_.call(*step.callee, arguments)
                                             : build_.native(step.text, step.type, arguments));
  Expr* const stage = build_.like(call, {call.kids.begin(), call.kids.end()});
  stage->described = origin->described;
  return count && origin->is_in_variable ? build_.call(functions_.counter(step.type, counters++), {stage, count})
                                         : stage;
}

// Later rules need the literal names of columns. The pattern does not check those, so a further test does.
const Expr* RebuiltStream::reshaping(const Origin& stage, const ExprBuilder::Kids& parts) {
  const Expr& step = *stage.step;
  if (!literal_changes(step) || std::ranges::count(path_, -1) > 0) {
    Expr* const call = build_.like(*build_.call(*stage.frame, parts), parts);
    call->text = step.callee->name;
    return call;
  }
  const auto literal = [&] {
    ExprBuilder::Kids names;
    for (const Expr* name : step.kids[1]->kids) names.push_back(build_.string(name->text));
    return build_.like(*step.kids[1], names);
  };
  ExprBuilder::Kids operands{build_.read(stream_), literal()};
  for (const std::int64_t argument : path_) operands.push_back(build_.integer(argument));
  further_tests_.push_back(build_.native("columns.isReshapedBy", types::basic(types::TypeKind::boolean), operands));
  return build_.call(*step.callee, {parts[0], literal()});
}

const Expr* RebuiltStream::test() const {
  const Expr* all = build_.native("parts.match", types::basic(types::TypeKind::boolean),
                                  {build_.read(stream_), build_.string(pattern_)});
  for (const Expr* further : further_tests_) all = build_.if_else(all, further, build_.boolean(false));
  return all;
}

const Expr* RebuiltStream::around(const Expr* use) const {
  const Loan loan = loan_of(*origin_);
  const Expr* const take = build_.set(
      parts_, build_.native("parts.take", types::tuple_of(part_types_),
                            {build_.read(stream_), build_.string(pattern_), build_.integer(std::to_underlying(loan))}));
  if (loan == Loan::none) return build_.block({take, use});
  const auto give_back = [&](bool is_read_to_end) {
    return build_.native("parts.return", ExprBuilder::none_type(),
                         {build_.read(parts_), build_.boolean(is_read_to_end)});
  };
  if (loan == Loan::to_the_end) {
    const std::uint32_t result = build_.add_local(use->type);
    use = build_.block({build_.set(result, use), give_back(true), build_.read(result)});
  }
  return build_.block({take, build_.make(Op::finally_, use->type, {use, give_back(false)})});
}

}  // namespace m31::code
