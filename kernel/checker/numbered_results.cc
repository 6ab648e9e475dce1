#include "kernel/checker/numbered_results.h"

#include <algorithm>
#include <charconv>

#include "kernel/checker/program_state.h"

namespace m31::types {

std::uint64_t result_number(std::string_view name) {
  if (!name.starts_with('_') || name.starts_with("_0")) return 0;
  std::uint32_t number = 0;
  return std::from_chars(name.begin() + 1, name.end(), number).ptr == name.end() ? number : 0;
}

bool is_numbered_result(std::string_view name, const Global& global) { return !global.cell && result_number(name) > 0; }

void number_result(Program::Implementation& program, const syntax::Node& root, const syntax::Source& source,
                   Checked& checked) {
  advise_on_results(checked.diagnostics);
  if (!checked.ok()) return;
  // A result that the cell changes becomes a variable of the user's, and a function of its name replaces it.
  for (const std::string& name : checked.changed) {
    const auto global = program.globals.find(name);
    if (global == program.globals.end() || !is_numbered_result(name, global->second)) continue;
    if (program.session.fns.contains(name))
      program.globals.erase(global);
    else
      global->second.cell = &root;
  }
  const std::string_view cell = source.name();
  if (!cell.starts_with('[') || !cell.ends_with(']')) return;
  const std::string name = "_" + std::string(cell.substr(1, cell.size() - 2));
  const std::uint64_t number = result_number(name);
  const auto last = std::ranges::find(checked.defined, "_", &GlobalBinding::symbol);
  if (number == 0 || last == checked.defined.end()) return;
  std::erase_if(program.globals, [&](const auto& each) {
    return is_numbered_result(each.first, each.second) &&
           (each.first == name || result_number(each.first) + result_cells_max <= number);
  });
  if (program.globals.contains(name) || program.session.fns.contains(name) || std::ranges::count(checked.changed, name))
    return;
  const Type* const type = last->type;
  program.globals[name] = {type};
  checked.defined.push_back({program.symbols.emplace_back(name), type});
}

void advise_on_results(std::vector<syntax::Diagnostic>& diagnostics) {
  for (syntax::Diagnostic& each : diagnostics) {
    if (each.unknown_name.empty()) continue;
    if (result_number(each.unknown_name) > 0) {
      each.message = "there is no result `" + each.unknown_name + "`";
      each.advice = result_advice;
      each.edits.clear();
    } else if (each.edits.size() == 1 && result_number(each.edits[0].text) > 0) {
      each.advice = "assign a value to it first, or use `:names` to list your names";
      each.edits.clear();
    }
  }
}

}  // namespace m31::types
