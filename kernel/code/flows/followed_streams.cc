#include "kernel/code/flows/followed_streams.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "kernel/code/flows/plan_text.h"
#include "kernel/code/flows/rebuilt_stream.h"
#include "kernel/code/flows/reshaping_stages.h"
#include "kernel/code/flows/stream_loans.h"
#include "kernel/code/purity.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;

constexpr unsigned expecting_depth_max = 6, expecting_copies_max = 200;

// Unlike its pattern, this also says where other code can read the stream.
std::string origin_identity(const OriginPtr& origin) {
  if (!origin) return "_";
  std::string identity = std::string(origin->maker) + (origin->is_in_variable ? "$(" : "(");
  if (origin->step->op == Op::call) identity += origin->step->callee->name + identity_of_changes(*origin->step);
  for (const OriginPtr& input : origin->inputs) identity += origin_identity(input);
  return identity + types::encode_type(origin->step->type) + ")";
}

class Follower {
 public:
  Follower(FollowedStreams& functions, FnInstance& function, Arena& arena, Origins origins)
      : functions_(functions), function_(function), arena_(arena), origins_(std::move(origins)) {}

  const Expr* run() { return origins_.empty() ? function_.body : visit(*function_.body); }

 private:
  // Both forms of a flow use its operands, so these are evaluated first.
  struct Operands {
    ExprBuilder::Kids assignments;
    std::deque<RebuiltStream> streams;
  };
  struct Forms {
    const Expr *rebuilt, *written;
  };

  OriginPtr origin_of(const Expr& expr) const {
    const auto found = origins_.find(&expr);
    return found == origins_.end() ? nullptr : found->second;
  }

  bool is_stage(const Expr& expr) const {
    const OriginPtr origin = origin_of(expr);
    return origin && !origin->inputs.empty() && (expr.op == Op::native || is_library_call(expr));
  }

  // Returns whether a part of the stream was written elsewhere.
  bool is_indirect(const Expr& stream) const {
    if (stream.op == Op::block) return origin_of(stream) && is_indirect(*stream.kids.back());
    if (!is_stage(stream)) return origin_of(stream) && !is_fresh_source(stream);
    return std::ranges::any_of(stream.kids, [&](const Expr* kid) { return is_indirect(*kid); });
  }

  bool takes_over(const Expr& consumer) const {
    const bool can_read = consumer.op == Op::for_stream || is_library_call(consumer);
    return can_read && !consumer.kids.empty() && is_indirect(*consumer.kids[0]) && !origin_of(consumer) &&
           consumer.type->kind != types::TypeKind::never && !changes_arguments(consumer) &&
           may_take_over(consumer, *origin_of(*consumer.kids[0]));
  }

  const Expr* visit(const Expr& expr) {
    const ExprBuilder build(arena_, function_, expr);
    if (is_explain(expr)) return explained(build, expr);
    const bool is_taken_over = takes_over(expr);
    // A loan has to enclose its loop. Any other loop stays as it is, because its body may be large.
    if (is_taken_over && (expr.op != Op::for_stream || origin_of(*expr.kids[0])->is_shared))
      return followed(build, expr);
    const Expr* const visited = build.with_changed_parts(expr, [&](const Expr& part) {
      return is_taken_over && &part == expr.kids[0] ? followed(build, part) : visit(part);
    });
    const FnInstance* const copy = expr.op == Op::call && !is_library_call(expr) ? callee_for(expr) : nullptr;
    if (!copy) return visited;
    Expr* const call = arena_.make<Expr>(*visited);
    call->callee = copy;
    return call;
  }

  const FnInstance* callee_for(const Expr& call) {
    if (std::ranges::none_of(call.kids, [&](const Expr* kid) { return origins_.contains(kid); })) return nullptr;
    std::vector<OriginPtr> arguments;
    for (const Expr* kid : call.kids) arguments.push_back(origin_of(*kid));
    return functions_.expecting(*call.callee, arguments);
  }

  // `explain` makes the same test on the source that it opens.
  const Expr* explained(const ExprBuilder& build, const Expr& explain) {
    const OriginPtr source = origin_of(*explain.kids[explained_source]);
    return build.with_kids(explain, [&](const Expr& kid) {
      if (&kid == explain.kids[explained_pattern])
        return build.string(arena_.copy(std::string_view(pattern_of(source))));
      return &kid == explain.kids[explained_flow] ? visit(kid) : &kid;
    });
  }

  // `flow` is a consumer, or the stream of a loop.
  const Expr* followed(const ExprBuilder& build, const Expr& flow) {
    Operands operands;
    auto [rebuilt, written] = origin_of(flow) ? forms_of(flow, operands) : forms_of_call(flow, operands);
    const Expr* test = nullptr;
    for (const RebuiltStream& stream : std::views::reverse(operands.streams)) {
      test = test ? build.if_else(stream.test(), test, build.boolean(false)) : stream.test();
      rebuilt = stream.around(rebuilt);
    }
    Expr* const choice = build.make(Op::if_, flow.type, {test, rebuilt, written});
    choice->integer = followed_flow;
    operands.assignments.push_back(choice);
    return build.block(operands.assignments);
  }

  Forms forms_of_call(const Expr& call, Operands& operands) {
    const ExprBuilder build(arena_, function_, call);
    std::vector<Forms> kids;
    // Nothing has checked how a consumer reads its other streams.
    for (const Expr* kid : call.kids)
      if ((call.op == Op::for_stream || literal_changes(call)) && !kids.empty())
        kids.push_back({build.copy_of(*kid), kid});
      else
        kids.push_back(kids.empty() || is_stage(call) ? forms_of(*kid, operands) : operand(*kid, nullptr, operands));
    const auto with = [&](const Expr* Forms::*form) {
      auto next = kids.begin();
      return build.with_kids(call, [&](const Expr&) { return (*next++).*form; });
    };
    return {with(&Forms::rebuilt), with(&Forms::written)};
  }

  Forms forms_of(const Expr& expr, Operands& operands) {
    if (expr.op == Op::block && origin_of(expr)) {
      for (const Expr* statement : expr.kids.first(expr.kids.size() - 1))
        operands.assignments.push_back(visit(*statement));
      return forms_of(*expr.kids.back(), operands);
    }
    return is_stage(expr) ? forms_of_call(expr, operands) : operand(expr, origin_of(expr), operands);
  }

  Forms operand(const Expr& expr, const OriginPtr& origin, Operands& operands) {
    if (expr.op == Op::none || is_constant(expr)) return {arena_.make<Expr>(expr), &expr};
    const ExprBuilder build(arena_, function_, expr);
    const std::uint32_t local = build.add_local(expr.type);
    operands.assignments.push_back(build.set(local, visit(expr)));
    if (!origin) return {build.read(local), build.read(local)};
    return {operands.streams.emplace_back(build, local, origin, functions_, arena_).pipeline(), build.read(local)};
  }

  FollowedStreams& functions_;
  FnInstance& function_;
  Arena& arena_;
  const Origins origins_;
};

}  // namespace

const Expr* FollowedStreams::rewrite(FnInstance& function, Arena& arena) {
  if (function.is_of_library || expects_streams(function)) return function.body;
  copies_ = 0;
  return Follower(*this, function, arena, find_origins(function, {}, globals_)).run();
}

const FnInstance* FollowedStreams::expecting(const FnInstance& function, std::span<const OriginPtr> arguments) {
  std::string all;
  for (const OriginPtr& argument : arguments) all += origin_identity(argument);
  const std::string identity = function.identity + std::string(expecting_mark) + syntax::hash_bytes(all).hex();
  if (const auto known = by_identity_.find(identity); known != by_identity_.end()) return known->second;
  if (!function.body || std::ranges::count(function.is_var, true) > 0) return nullptr;
  if (depth_ == expecting_depth_max || ++copies_ > expecting_copies_max) return nullptr;
  by_identity_[identity] = nullptr;  // A recursive call gets the original.
  FnInstance copy = function;
  ++depth_;
  copy.body = Follower(*this, copy, arena_, find_origins(function, arguments, globals_)).run();
  --depth_;
  if (copy.body == function.body) return nullptr;
  copy.identity = identity;
  copy.dynamic = nullptr;
  copy.ways.clear();
  return by_identity_[identity] = &functions_.emplace_back(std::move(copy));
}

const FnInstance& FollowedStreams::counter(const types::Type* stream, std::int64_t number) {
  const std::string identity =
      "counted-" + std::to_string(number) + syntax::hash_bytes(types::encode_type(stream)).hex();
  const FnInstance*& known = by_identity_[identity];
  if (known) return *known;
  FnInstance& function = functions_.emplace_back(stage_function("_counted", identity, {stream, stream}, stream));
  const ExprBuilder build(arena_, function, Expr());
  const types::Type* const none = ExprBuilder::none_type();
  const std::uint32_t item = build.add_local(stream->args[0]);
  const Expr* const pass_on = build.block({build.native("parts.count", none, {build.read(1), build.integer(number)}),
                                           build.native("stream.give", none, {build.read(item)})});
  function.body = build.block({build.make(Op::for_stream, none, {build.read(0), pass_on}, item)});
  known = &function;
  return function;
}

}  // namespace m31::code
