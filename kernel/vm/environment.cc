#include "kernel/vm/environment.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/code/symbols.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/lazy_stream.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/raise.h"

namespace m31::vm {

namespace {

// No program can have this name. As a variable, the mark moves to agents and into checkpoints with its fibril.
std::uint32_t main_symbol() {
  static const std::uint32_t symbol = code::symbol_id("<main>");
  return symbol;
}

std::vector<std::pair<const core::FnInstance*, HeldAs>> held_functions(Fibril& fibril) {
  std::vector<std::pair<const core::FnInstance*, HeldAs>> functions;
  const auto add = [&](const code::FnCode* code, HeldAs held_as) {
    const std::pair found(code->instance, held_as);
    if (!code->instance->globals.empty() && std::ranges::count(functions, found) == 0) functions.push_back(found);
  };
  for (const char* at = fibril.heap.begin; at < fibril.heap.bump;) {
    const auto* const found = reinterpret_cast<const Object*>(at);
    at += size_bytes(found);
    if (found->kind() == ObjectKind::closure)
      add(static_cast<const code::FnCode*>(static_cast<const Closure*>(found)->code), HeldAs::closure);
  }
  for (const code::FnCode* code : resting_functions(fibril.heap)) add(code, HeldAs::stream);
  return functions;
}

}  // namespace

void mark_as_main(Fibril& fibril, std::uint32_t cell) {
  put_global(fibril, main_symbol(), types::basic(types::TypeKind::int_), cell);
}

std::uint32_t cell_of_main(Fibril& fibril) {
  const Global* const mark = find_global(fibril, main_symbol());
  return mark ? static_cast<std::uint32_t>(mark->value) : 0;
}

void supply_held_functions(Fibril& fibril, const std::function<void(std::string_view, HeldAs)>& supply) {
  for (bool has_more = true; std::exchange(has_more, false);)
    for (const auto& [function, held_as] : held_functions(fibril))
      for (const std::string_view name : function->globals) {
        if (global_type(fibril, name)) continue;
        supply(name, held_as);
        const types::Type* const supplied = global_type(fibril, name);
        has_more |= supplied && supplied->is_ref;
      }
}

void give_globals(Fibril& child, Fibril& parent, const core::FnInstance& function) {
  if (!parent.globals) return;
  const auto give = [&](std::string_view name, bool with_ends) {
    const Global* const global = find_global(parent, code::symbol_id(name));
    if (!global || (!with_ends && types::declares_handles(global->type))) return;
    const Slot copy = copy_to(child.heap, global->value, global->type->is_ref);
    if (global->type->is_ref) share(copy);
    put_global(child, global->symbol, global->type, copy);
  };
  for (const std::string_view name : function.globals) give(name, true);
  // The child may never call a closure, and must not keep a channel open for it.
  supply_held_functions(child, [&](std::string_view name, HeldAs held_as) { give(name, held_as == HeldAs::stream); });
}

std::vector<std::pair<std::string_view, const types::Type*>> global_types(const Fibril& fibril) {
  std::vector<std::pair<std::string_view, const types::Type*>> all;
  if (!fibril.globals) return all;
  for (const Global& global : fibril.globals->table)
    if (global.symbol) all.emplace_back(code::symbol_name(global.symbol), global.type);
  return all;
}

bool is_readable_as(const types::Type* actual, const types::Type* expected) {
  using enum types::TypeKind;
  if (!expected || actual == expected) return true;
  // A collection that was empty gets its element type from the cell that fills it.
  if (actual->kind == never) return true;
  if (actual->kind == union_ || actual->kind == none)
    return expected->kind == any || types::is_subset(actual, expected);
  if (actual->kind != expected->kind || actual->decl != expected->decl) return false;
  if (actual->kind == sandbox) return true;
  // Values also flow into a function or a channel, so their types have to be equal.
  const bool is_data = actual->kind == list || actual->kind == map || actual->kind == tuple || actual->kind == record ||
                       types::is_set(actual);
  return is_data && std::ranges::equal(actual->names, expected->names) &&
         std::ranges::equal(actual->args, expected->args, is_readable_as);
}

void raise_unreadable_global(Fibril& fibril, const code::FnCode& code, std::size_t index) {
  const std::string_view name = code::symbol_name(code.symbols[index]);
  const types::Type* const expected = code.symbol_types[index];
  if (const Global* const global = find_global(fibril, code.symbols[index])) {
    raise_error(fibril, ErrorKind::type_error,
                fmt::format("`{}` had the type {} when this function or stream was created, but here it has the type "
                            "{}; run the code that created it, or that spawned this fibril, again",
                            name, types::show(expected), types::show(global->type)));
  } else if (expected && types::declares_handles(expected) && cell_of_main(fibril) == 0) {
    raise_error(fibril, ErrorKind::value_error,
                fmt::format("`{}` has no value in this fibril, because a function value does not bring a top-level "
                            "variable of the type {}; pass it as an argument",
                            name, types::show(expected)));
  } else {
    raise_error(fibril, ErrorKind::value_error, fmt::format("{} is read before it has a value", name));
  }
}

}  // namespace m31::vm
