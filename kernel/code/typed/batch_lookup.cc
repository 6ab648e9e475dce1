#include "kernel/code/typed/batch_lookup.h"

namespace m31::code {

const core::Expr* BatchLookup::result(LoopBuilder& build) const {
  constexpr std::int64_t sampled_lookups = 8, sampled_rows_max = 24;
  const types::Type *const whole = LoopBuilder::int_type(), *const truth = LoopBuilder::bool_type();
  const std::uint32_t results = build.local_of_loop(build.make(core::Op::make_list, types::list_of(whole)));
  const std::uint32_t has_batch = build.local_of_block(build.boolean(false));
  const std::uint32_t lookups = build.local_of_block(build.integer(0));

  ExprBuilder::Kids arguments{build.read(results), table, build.integer(shape), build.row_at_hand(),
                              build.native("block.count", whole, {build.block_at_hand()})};
  arguments.insert(arguments.end(), columns.begin(), columns.end());
  const core::Expr* const is_due =
      build.both(build.prim(core::Prim::int_eq, truth, {build.read(lookups), build.integer(sampled_lookups)}),
                 build.prim(core::Prim::int_lt, truth, {build.row_at_hand(), build.integer(sampled_rows_max)}));
  const core::Expr* const without_batch =
      build.block({build.set(lookups, build.prim(core::Prim::wrap_add, whole, {build.read(lookups), build.integer(1)})),
                   build.if_else(is_due, build.set(has_batch, build.native(native, truth, arguments)), build.none()),
                   build.integer(undecided)});
  return build.if_else(build.both(build.read(has_batch), is_table_unchanged),
                       build.make(core::Op::list_get, whole, {build.read(results), build.row_at_hand()}),
                       without_batch);
}

}  // namespace m31::code
