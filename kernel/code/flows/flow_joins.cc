#include "kernel/code/flows/flow_joins.h"

#include <algorithm>

#include "kernel/code/purity.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;

constexpr std::size_t option_count = 5;  // These are inner, how, asOf, suffix and unique.

}  // namespace

// The functions for keys and times are passed to both halves, so their expressions are evaluated twice.
bool is_join(const Expr& call) {
  if (!is_library_call(call) || call.callee->name != "joinBy") return false;
  const Expr& how = *call.kids[call.kids.size() - option_count + 1];
  return (how.op != core::Op::string || how.text != "full") && called_in(call, "_probed") != nullptr &&
         std::all_of(call.kids.begin() + 2, call.kids.end() - option_count,
                     [](const Expr* key) { return is_pure(*key); }) &&
         is_pure(*call.kids.last(option_count)[2]);
}

bool is_probe(const Expr& stage) { return is_library_call(stage) && stage.callee->name == "_probed"; }

FlowChain with_probes(const FlowChain& chain, FnInstance& function, Arena& arena) {
  FlowChain changed = chain;
  for (const Expr*& stage : changed.middle) {
    if (!is_join(*stage)) continue;
    const ExprBuilder build(arena, function, *stage);
    const auto kids = stage->kids;  // These are xs, ys, f, perhaps right, and the options.
    const auto options = kids.last(option_count);
    const Expr* const join =
        build.call(*called_in(*stage, "_startJoin"),
                   {kids[1], build.copy_of(*kids[2]), build.copy_of(*kids[kids.size() - option_count - 1]), options[0],
                    options[1], build.copy_of(*options[2]), options[3], options[4], build.boolean(true)});
    stage = build.call(*called_in(*stage, "_probed"), {kids[0], join, kids[2], options[2], build.boolean(true)});
  }
  return changed;
}

const FnInstance& probe_of_segment(const Expr& probe) { return *called_in(*probe.callee->body, "_probedRows"); }

const FnInstance& end_of_probe(const Expr& probe) { return *called_in(*probe.callee->body, "_endJoin"); }

}  // namespace m31::code
