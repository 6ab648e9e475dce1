#include "runtime/sessions/session/ignored_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <unordered_set>
#include <vector>

#include "kernel/data/rows.h"
#include "kernel/types/core.h"

namespace m31::runtime {
namespace {

bool uses_operation(const core::FnInstance& program, std::string_view operation) {
  std::vector<const core::FnInstance*> functions{&program};
  std::unordered_set<const core::FnInstance*> seen{&program};
  std::vector<const core::Expr*> waiting;
  for (std::size_t i = 0; i < functions.size(); ++i) {
    waiting.push_back(functions[i]->body);
    for (const core::FnInstance* const callee : functions[i]->callees)
      if (seen.insert(callee).second) functions.push_back(callee);
  }
  while (!waiting.empty()) {
    const core::Expr* const expr = waiting.back();
    waiting.pop_back();
    if (!expr) continue;
    if (expr->op == core::Op::host && expr->text == operation) return true;
    waiting.insert(waiting.end(), expr->kids.begin(), expr->kids.end());
  }
  return false;
}

bool is_file(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(path, ignored);
}

}  // namespace

void warn_of_ignored_files(types::Checked& checked, std::span<const std::string> arguments) {
  if (arguments.empty() || !uses_operation(*checked.cell, "stdin") || uses_operation(*checked.cell, "sys.args")) return;
  const auto file = std::ranges::find_if(arguments, is_file);
  if (file == arguments.end()) return;
  checked.diagnostics.push_back(
      {.severity = syntax::Severity::warning,
       .message = fmt::format("the program reads standard input and ignores its argument `{0}`; redirect the file with "
                              "`< {0}`, or write `files(sys.args())` instead of `stdin`",
                              data::without_controls(*file))});
}

}  // namespace m31::runtime
