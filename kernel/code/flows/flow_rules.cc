#include "kernel/code/flows/flow_rules.h"

#include "kernel/code/flows/flow_cut.h"
#include "kernel/code/flows/used_fields.h"

namespace m31::code {

FlowRules::FlowRules()
    : functions_(
          [this](core::FnInstance& function, Arena& arena) { return with_split_flows(function, functions_, arena); }) {}

void FlowRules::apply(core::FnInstance& function, Arena& arena) {
  function.body = followed_.rewrite(function, arena);
  function.body = with_used_fields(function, arena);
  function.body = with_split_flows(function, functions_, arena);
}

}  // namespace m31::code
