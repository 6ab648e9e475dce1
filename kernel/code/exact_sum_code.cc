#include "kernel/code/exact_sum_code.h"

namespace m31::code {
namespace {

using core::Expr;
using core::Prim;

const types::Type* float_type() { return types::basic(types::TypeKind::float_); }
const types::Type* wide_type() { return types::basic(types::TypeKind::any); }

}  // namespace

const Expr* ExactSumCode::start(const ExprBuilder& build) {
  high_ = build.add_local(float_type());
  low_ = build.add_local(float_type());
  wide_ = build.add_local(wide_type());
  is_wide_ = build.add_local(types::basic(types::TypeKind::boolean));
  return build.block({build.set(high_, build.make(core::Op::real, float_type())),
                      build.set(low_, build.make(core::Op::real, float_type())),
                      build.set(wide_, build.make(core::Op::box, wide_type(), {build.none()})),
                      build.set(is_wide_, build.boolean(false))});
}

const Expr* ExactSumCode::add(const ExprBuilder& build, const Expr* value) const {
  ExprBuilder::Kids steps;
  const auto keep = [&](const Expr* computed) {
    const std::uint32_t local = build.add_local(float_type());
    steps.push_back(build.set(local, computed));
    return local;
  };
  const auto plus = [&](const Expr* a, const Expr* b) { return build.prim(Prim::float_add, float_type(), {a, b}); };
  const auto minus = [&](std::uint32_t a, const Expr* b) {
    return build.prim(Prim::float_sub, float_type(), {build.read(a), b});
  };
  const auto error_of = [&](std::uint32_t a, std::uint32_t b, std::uint32_t sum) {
    const std::uint32_t moved = keep(minus(sum, build.read(a)));
    return keep(plus(minus(a, minus(sum, build.read(moved))), minus(b, build.read(moved))));
  };
  const std::uint32_t x = keep(value), high = keep(plus(build.read(high_), build.read(x)));
  const std::uint32_t error = error_of(high_, x, high), low = keep(plus(build.read(low_), build.read(error)));
  const std::uint32_t lost = error_of(low_, error, low);
  const Expr* const fits = build.prim(Prim::float_eq, types::basic(types::TypeKind::boolean),
                                      {build.read(lost), build.make(core::Op::real, float_type())});
  const Expr* const spill = build.native("sum.spill", wide_type(), {build.read(wide_), build.read(x)});
  steps.push_back(build.if_else(fits,
                                build.block({build.set(high_, build.read(high)), build.set(low_, build.read(low))}),
                                build.block({build.set(wide_, spill), build.set(is_wide_, build.boolean(true))})));
  return build.block(steps);
}

const Expr* ExactSumCode::result(const ExprBuilder& build) const {
  return build.if_else(
      build.read(is_wide_),
      build.native("sum.rounded", float_type(), {build.read(wide_), build.read(high_), build.read(low_)}),
      build.prim(Prim::float_add, float_type(), {build.read(high_), build.read(low_)}));
}

}  // namespace m31::code
