#include "runtime/execution/fibrils/shown_calls.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/base/utf8.h"
#include "kernel/code/traced.h"
#include "runtime/isolation/recording/function_names.h"

namespace m31::runtime {
namespace {

// A captured variable has a suffix that begins with `@`.
std::string written_name(const core::Local& local) { return std::string(local.name.substr(0, local.name.find('@'))); }

}  // namespace

std::string ShownCall::heading() const {
  return words::escape_controls(fmt::format("in {} ({}:{})", function->name, function->source->name(), line));
}

std::vector<ShownCall> shown_calls(std::span<const vm::FrameInfo> frames) {
  std::vector<ShownCall> calls;
  for (const vm::FrameInfo& frame : frames) {
    if (!is_users(*frame.function)) continue;
    std::vector<ShownVariable>& shown =
        calls.emplace_back(frame.function, frame.line, frame.code->identity.starts_with(code::traced_prefix)).variables;
    const auto variable_for = [&](const core::Local& local) -> ShownVariable& {
      const auto known = std::ranges::find(shown, written_name(local), &ShownVariable::name);
      return known != shown.end() ? *known : shown.emplace_back(written_name(local), local.type);
    };
    for (const core::Local& local : frame.function->locals) {
      ShownVariable& variable = variable_for(local);
      if (local.has_lambda) variable = {variable.name, types::basic(types::TypeKind::any), {.glimpse = "<fn>"}};
    }
    for (vm::FailedVariable& kept : vm::variables_of(frame)) {
      const core::Local& local = frame.function->locals[kept.local];
      if (!local.has_lambda) variable_for(local) = {written_name(local), local.type, std::move(kept)};
    }
    std::erase_if(shown, [](const ShownVariable& each) {
      return each.name.empty() || each.name == "_" || each.name.find_first_of("<$# ") != std::string::npos ||
             each.type->kind == types::TypeKind::never;
    });
  }
  return calls;
}

std::string variable_lines(const ShownCall& call) {
  std::string lines;
  for (const auto& [name, type, kept] : call.variables)
    if (!kept.glimpse.empty()) lines += fmt::format("  {} = {}\n", name, words::escape_controls(kept.glimpse));
  return lines;
}

}  // namespace m31::runtime
