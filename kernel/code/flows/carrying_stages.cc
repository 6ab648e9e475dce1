#include "kernel/code/flows/carrying_stages.h"

#include <algorithm>

#include "kernel/code/flows/flow_shape.h"
#include "kernel/code/loop_shape.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;

std::string variant_identity(const FnInstance& stage, std::string_view variant, const types::Type* flow) {
  return stage.identity + std::string(variant) + syntax::hash_bytes(types::encode_type(flow)).hex();
}

// The second parameter has become a pair of its old value and the flow.
const Expr* with_paired_argument(const ExprBuilder& build, const Expr& expr) {
  if (expr.op == Op::local && expr.index == 1) return build.make(Op::field, expr.type, {build.read(1)}, 0);
  return build.with_changed_parts(expr, [&](const Expr& part) { return with_paired_argument(build, part); });
}

}  // namespace

// Returns a copy of the stage that begins with the carried state. What follows its loop only runs at the very end.
const FnInstance& CarryingStages::resuming(const FnInstance& stage, const types::Type* flow) {
  FnInstance& function = functions_.emplace_back(stage);
  function.identity = variant_identity(stage, "-resuming-", flow);
  function.locals[1].type = types::tuple_of(std::vector{stage.locals[1].type, flow});
  const ExprBuilder build(arena_, function, *stage.body);
  const auto body = with_paired_argument(build, *stage.body)->kids;
  const auto loop = std::ranges::find_if(body, [](const Expr* each) { return loops_over_first_parameter(*each); });
  const std::uint32_t state = value_of(*loop[-1]).index;
  const auto pass = [&](std::string_view native, const types::Type* type) {
    return build.native(native, type,
                        {build.make(Op::field, flow, {build.read(1)}, 1), build.read(state),
                         build.make(Op::field, stage.locals[1].type, {build.read(1)}, 0)});
  };
  ExprBuilder::Kids statements(body.begin(), loop), rest(loop + 1, body.end());
  rest.push_back(build.none());
  statements.insert(statements.end(), {build.set(state, pass("carry.in", function.locals[state].type)), *loop,
                                       build.if_else(pass("carry.out", types::basic(types::TypeKind::boolean)),
                                                     build.block(rest), build.none())});
  function.body = build.block(statements);
  return function;
}

// Returns a function that gives the items of a list. Its second parameter is the flow.
const FnInstance& CarryingStages::spreading(const FnInstance& stage, const types::Type* flow, bool notes_places) {
  const types::Type *const stream = stage.locals[0].type, *const none = ExprBuilder::none_type();
  FnInstance& function = functions_.emplace_back(
      stage_function("_held", variant_identity(stage, notes_places ? "-placing-" : "-spreading-", flow),
                     {types::list_of(stream->args[0]), flow}, stream));
  const ExprBuilder build(arena_, function, Expr());
  const std::uint32_t item = build.add_local(stream->args[0]);
  const Expr* const note = notes_places ? build.native("carry.givesItem", none, {build.read(1)}) : build.none();
  const Expr* const give = build.block({note, build.native("stream.give", none, {build.read(item)})});
  function.body = build.block({build.make(Op::for_list, none, {build.read(0), give}, item)});
  return function;
}

// Returns the input of the stage in a mapper. Evaluating it reads the whole split, and gets the carry.
const Expr* CarryingStages::held_input(const ExprBuilder& build, const FnInstance& stage, const Operands& operands) {
  const types::Type *const list = types::list_of(operands.input->type->args[0]), *const none = ExprBuilder::none_type();
  const std::uint32_t items = build.add_local(list), item = build.add_local(list->args[0]);
  const Expr* const note =
      operands.notes_places ? build.native("flow.collectsItem", none, {operands.flow()}) : build.none();
  const Expr* const keep =
      build.block({note, build.native("list.append", none, {build.read(items), build.read(item)})});
  return build.block({build.set(items, build.make(Op::make_list, list)),
                      build.make(Op::for_stream, none, {build.copy_of(*operands.input), keep}, item),
                      build.native("carry.over", none,
                                   {operands.flow(), build.read(items), operands.argument(), build.string(stage.name)}),
                      build.call(spreading(stage, operands.flow()->type, operands.notes_places),
                                 {build.read(items), operands.flow()})});
}

const Expr* CarryingStages::apply(const ExprBuilder& build, const Expr& stage, const Operands& operands,
                                  ExprBuilder::Kids& before) {
  const std::uint32_t local = build.add_local(operands.input->type);
  const Expr* const input =
      build.if_else(build.native("carry.isMapper", types::basic(types::TypeKind::boolean), {operands.flow()}),
                    held_input(build, *stage.callee, operands), operands.input);
  const FnInstance& function = resuming(*stage.callee, operands.flow()->type);
  before.push_back(build.set(local, input));
  return build.call(function, {build.read(local), build.make(Op::make_tuple, function.locals[1].type,
                                                             {operands.argument(), operands.flow()})});
}

}  // namespace m31::code
