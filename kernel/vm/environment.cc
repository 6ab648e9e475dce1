#include "kernel/vm/environment.h"

#include <algorithm>

#include "kernel/code/symbols.h"
#include "kernel/vm/layout.h"

namespace m31::vm {

std::vector<const core::FnInstance*> functions_of_closures(Fibril& fibril) {
  std::vector<const core::FnInstance*> functions;
  for (const char* at = fibril.heap.begin; at < fibril.heap.bump;) {
    const auto* const found = reinterpret_cast<const Object*>(at);
    at += size_bytes(found);
    if (found->kind() != ObjectKind::closure) continue;
    const core::FnInstance* const function =
        static_cast<const code::FnCode*>(static_cast<const Closure*>(found)->code)->instance;
    if (!function->globals.empty() && std::ranges::count(functions, function) == 0) functions.push_back(function);
  }
  return functions;
}

std::vector<std::pair<std::string_view, const types::Type*>> global_types(const Fibril& fibril) {
  std::vector<std::pair<std::string_view, const types::Type*>> all;
  if (!fibril.globals) return all;
  for (const Global& global : fibril.globals->table)
    if (global.symbol) all.emplace_back(code::symbol_name(global.symbol), global.type);
  return all;
}

}  // namespace m31::vm
