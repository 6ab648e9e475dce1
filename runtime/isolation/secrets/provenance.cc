#include "runtime/isolation/secrets/provenance.h"

#include <fmt/chrono.h>

#include <algorithm>

#include "kernel/code/code.h"
#include "runtime/isolation/recording/function_names.h"

namespace m31::runtime {
namespace {

// A closure is a wrapper that the checker or the library has made around the function that the program wrote or named.
// A native function has no instance of its own, so then the wrapper stands for it.
const core::FnInstance& function_in(const core::FnInstance& closure) {
  const bool is_wrapper = !closure.node || (!is_users(closure) && closure.name.contains("<lambda"));
  const auto written = std::ranges::find_if(closure.callees, &core::FnInstance::node);
  return is_wrapper && written != closure.callees.end() ? function_in(**written) : closure;
}

std::string described_function(const Secret::Step& step) {
  const core::FnInstance& function = function_in(*step.closure);
  const std::string name = function.name.substr(0, function.name.rfind(".<closure>"));
  const bool is_own = function.node && is_users(function);
  return fmt::format(
      "map {} at {}, fingerprint {}", name.contains("<lambda") || name.empty() ? "<lambda>" : name,
      is_own ? fmt::format("{}:{}", function.source->name(), code::line_of(function, function.span.begin)) : step.place,
      (function.node ? syntax::fingerprint(*function.node) : syntax::hash_bytes(name)).hex());
}

std::string described_step(const Secret::Step& step) {
  if (step.kind == Secret::Kind::map) return described_function(step);
  if (!step.permission.variable.empty())
    return fmt::format("allow programs as {} at {}", step.permission.variable, step.place);
  if (step.kind == Secret::Kind::allow)
    return fmt::format("allow {} as {} at {}", step.permission.address, step.permission.header, step.place);
  return (step.kind == Secret::Kind::zip ? "zip at " : "error at ") + step.place;
}

}  // namespace

bool has_real_clock(const Sandbox* sandbox) {
  for (; sandbox; sandbox = sandbox->parent())
    if (!sandbox->own_refusal("clock").empty() || sandbox->callback("clock.now") || sandbox->tape()) return false;
  return true;
}

Secret::Labels provenance_of(const Secret& secret, bool with_times) {
  constexpr std::int64_t second_ns = 1'000'000'000;
  Secret::Labels all;
  std::size_t origins = 0, steps = 0;
  for (const Secret* const each : secret.chain()) {
    if (!each->inputs().empty()) {
      all.emplace_back(fmt::format("step {}", ++steps), described_step(each->step()));
      continue;
    }
    const std::string number = ++origins == 1 ? "" : fmt::format(" {}", origins);
    all.emplace_back("origin" + number, each->labels()->front().second);
    if (with_times)
      all.emplace_back("sealed" + number, fmt::format("{:%FT%TZ}", fmt::gmtime(each->sealed_ns() / second_ns)));
  }
  return all;
}

}  // namespace m31::runtime
