#include "kernel/vm/brought_variables.h"

#include <algorithm>

#include "kernel/code/symbols.h"
#include "kernel/vm/environment.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/native.h"
#include "kernel/vm/ops.h"

namespace m31::vm {

namespace {

using Brought = code::FnCode::Brought;

// No program can have this name.
std::uint32_t innermost_list_symbol() {
  static const std::uint32_t symbol = code::symbol_id("<brought>");
  return symbol;
}

void set_innermost_list(Fibril& fibril, Slot list) {
  put_global(fibril, innermost_list_symbol(), types::basic(types::TypeKind::any), list);
}

// Returns null if the closure reads no variables.
Slot* list_capture_of(Closure& closure) {
  const auto& code = *static_cast<const code::FnCode*>(closure.code);
  if (code.brought.empty()) return nullptr;
  return closure.captures + wide_words(code.capture_count) + code.instance->brought_capture;
}

std::uint32_t link_pointer_map(const Brought& variable) { return variable.type->is_ref ? 0b11 : 0b10; }

// Calls `visit` for the variables of the list that the running closure reads. An agent may have forged the list.
template <class Visit>
void for_each_brought(NativeCall& call, Slot list, Visit visit) {
  const std::vector<Brought>& read = call.fibril.code->brought;
  Root rest(call.heap, list);
  while (rest.get()) {
    const Box* const box = as<Box>(rest.get());
    const types::Type* const link = types::by_id(static_cast<std::uint32_t>(box->type_id));
    if (link->kind != types::TypeKind::record || link->args.size() != 2 || link->args[1]->kind != types::TypeKind::any)
      return;
    rest.set(field_slot(box->value, 1));
    if (const auto found = std::ranges::find(read, link, &Brought::link); found != read.end())
      visit(*found, field_slot(box->value, 0));
  }
}

Global* readable_global(Fibril& fibril, const Brought& variable) {
  Global* const global = find_global(fibril, variable.symbol);
  return global && is_readable_as(global->type, variable.type) ? global : nullptr;
}

// Installs the list, and returns a list of the values to restore. A variable that the fibril has only received this way
// keeps the new value, which may have another type if it comes from a later cell.
NativeStatus enter_brought(NativeCall& call) {
  Fibril& fibril = call.fibril;
  const bool is_nested = brought_variables(fibril) != 0;
  const auto is_replaced_for_good = [&](const Brought& variable) {
    return !find_global(fibril, variable.symbol) || (!is_nested && find_global(fibril, variable.foreign_mark));
  };
  // This allocates before anything changes, so that running out of memory leaves the variables as they were.
  Root replaced(call.heap, 0);
  for_each_brought(call, call.args[0], [&](const Brought& variable, Slot value) {
    const Global* const own = readable_global(fibril, variable);
    if (!own || own->value == value || is_replaced_for_good(variable)) return;
    const Slot link = make_fixed(call.heap, 2, link_pointer_map(variable));
    field_slot(link, 0) = own->value;
    field_slot(link, 1) = replaced.get();
    replaced.set(make_box(call.heap, variable.link->id, link, true));
  });
  for_each_brought(call, call.args[0], [&](const Brought& variable, Slot value) {
    if (variable.type->is_ref) share(value);
    if (is_replaced_for_good(variable)) {
      put_global(fibril, variable.foreign_mark, types::basic(types::TypeKind::none), 0);
      put_global(fibril, variable.symbol, variable.type, value);
    } else if (Global* const own = readable_global(fibril, variable)) {
      own->value = value;
    }
  });
  set_innermost_list(fibril, call.args[0]);
  return done(call, replaced.get());
}

// The arguments are the values to restore, and the list of the enclosing call.
NativeStatus leave_brought(NativeCall& call) {
  for_each_brought(call, call.args[0], [&](const Brought& variable, Slot value) {
    if (Global* const own = readable_global(call.fibril, variable)) own->value = value;
  });
  set_innermost_list(call.fibril, call.args[1]);
  return done(call, 0);
}

NativeStatus innermost_brought(NativeCall& call) { return done(call, brought_variables(call.fibril)); }

constexpr NativeEntry brought_entries[] = {
    {"brought.enter", enter_brought}, {"brought.innermost", innermost_brought}, {"brought.leave", leave_brought}};

}  // namespace

extern const NativeTable brought_natives;
const NativeTable brought_natives(brought_entries);

void VariableLender::lend_to(Closure& closure) {
  Slot* const capture = list_capture_of(closure);
  if (!capture || *capture) return;
  lent_to_.push_back(capture);
  *capture = list_for(*static_cast<const code::FnCode*>(closure.code));
}

Slot VariableLender::list_for(const code::FnCode& code) {
  for (const auto& [known, list] : lists_)
    if (known == &code) return list;
  Slot list = 0;
  for (const Brought& variable : code.brought) {
    const Global* const global = readable_global(sender_, variable);
    if (!global) continue;
    Link& link = links_.emplace_front();
    link.record = {header_of(ObjectKind::fixed, 0, 2, link_pointer_map(variable)), global->value, list};
    link.box = {header_of(ObjectKind::box, flag_ref_items), variable.link->id, reinterpret_cast<Slot>(&link.record)};
    list = reinterpret_cast<Slot>(&link.box);
  }
  return lists_.emplace_back(&code, list).second;
}

void receive_closure(Fibril& receiver, Closure& closure) {
  if (Slot* const capture = list_capture_of(closure); capture && cell_of_main(receiver) != 0) *capture = 0;
}

Slot brought_variables(Fibril& fibril) {
  const Global* const list = find_global(fibril, innermost_list_symbol());
  return list ? list->value : 0;
}

bool may_bring(const code::FnCode& code, std::uint32_t symbol, const types::Type* type) {
  return std::ranges::any_of(code.brought, [&](const Brought& variable) {
    return (symbol == variable.symbol && type == variable.type) ||
           (symbol == variable.foreign_mark && type->kind == types::TypeKind::none) ||
           (symbol == innermost_list_symbol() && type->kind == types::TypeKind::any);
  });
}

}  // namespace m31::vm
