#include "kernel/code/typed/batch_lookup.h"

namespace m31::code {

const core::Expr* BatchLookup::result(LoopBuilder& build) const {
  constexpr std::int64_t sampled_lookups = 48, sampled_rows_max = 128;  // The rows of a sorted file come in runs.
  const types::Type *const whole = LoopBuilder::int_type(), *const truth = LoopBuilder::bool_type();
  const std::uint32_t results = build.local_of_loop(build.make(core::Op::make_list, types::list_of(whole)));
  const std::uint32_t has_batch = build.local_of_loop(build.boolean(false));
  const std::uint32_t lookups = build.local_of_loop(build.integer(0));
  const auto is_valid = [&] { return build.both(build.read(has_batch), build.copy_of(*is_table_unchanged)); };
  const auto look_up_from = [&](const core::Expr* first_row) {
    ExprBuilder::Kids arguments{build.read(results), build.copy_of(*table), build.integer(shape), first_row,
                                build.row_count()};
    for (const core::Expr* column : columns) arguments.push_back(build.copy_of(*column));
    return build.native(native, truth, arguments);
  };
  build.before_block(build.set(has_batch, build.both(is_valid(), look_up_from(build.integer(0)))));
  build.before_block(build.set(lookups, build.integer(0)));

  const core::Expr* const is_due =
      build.both(build.prim(core::Prim::int_eq, truth, {build.read(lookups), build.integer(sampled_lookups)}),
                 build.prim(core::Prim::int_lt, truth, {build.row_at_hand(), build.integer(sampled_rows_max)}));
  const core::Expr* const without_batch =
      build.block({build.set(lookups, build.prim(core::Prim::wrap_add, whole, {build.read(lookups), build.integer(1)})),
                   build.if_else(is_due, build.set(has_batch, look_up_from(build.row_at_hand())), build.none()),
                   build.integer(undecided)});
  return build.if_else(build.cache_test(is_valid()),
                       build.make(core::Op::list_get, whole, {build.read(results), build.row_at_hand()}),
                       without_batch);
}

}  // namespace m31::code
