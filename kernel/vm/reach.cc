#include "kernel/vm/reach.h"

#include <algorithm>
#include <utility>

#include "kernel/base/cancel.h"
#include "kernel/code/flows/packed_forms.h"
#include "kernel/code/register_types.h"
#include "kernel/vm/brought_variables.h"
#include "kernel/vm/group_verifier.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/ops.h"

namespace m31::vm {
namespace {

using code::FnCode;
using types::Type;
using types::TypeKind;

// Returns true if values of the type hold no function and no handle. It gives up on large and on recursive types.
bool is_plain_data(const Type* type, int& steps_left) {
  if (!type->is_ref || type->kind == TypeKind::string || type->kind == TypeKind::bytes) return true;
  if (--steps_left < 0) return false;
  const auto is_plain = [&](const Type* part) { return is_plain_data(part, steps_left); };
  switch (type->kind) {
    case TypeKind::range:
    case TypeKind::tuple:
    case TypeKind::record:
    case TypeKind::list:
    case TypeKind::map:
    case TypeKind::union_:
      return std::ranges::all_of(type->args, is_plain);
    case TypeKind::named:
      return std::ranges::all_of(type->constructors, [&](const types::Constructor& constructor) {
        return std::ranges::all_of(constructor.types, is_plain);
      });
    default:
      return false;
  }
}

bool is_plain_data(const Type* type) {
  int steps_left = 64;
  return is_plain_data(type, steps_left);
}

bool sets_global(const FnCode& code, std::uint32_t symbol, const Type* type) {
  const auto number_in = [](code::Instruction word) { return word.b | std::size_t{word.c} << 16; };
  if (std::ranges::count(code.symbols, symbol) == 0) return false;
  for (std::size_t pc = 0; pc < code.instructions.size(); ++pc)
    if (static_cast<code::Op>(code.instructions[pc].op) == code::Op::set_global &&
        code.symbols[number_in(code.instructions[pc])] == symbol &&
        code.types[number_in(code.instructions[pc + 1])] == type)
      return true;
  return false;
}

}  // namespace

Reach::Reach(Fibril& fibril, const HostObject* parent_sender, const HostObject* parent_receiver)
    : parent_ends_{parent_sender, parent_receiver} {
  add_fibril(fibril);
}

void Reach::add_fibril(Fibril& fibril) {
  fibrils_.push_back(&fibril);
  for_each_frame(fibril, [this](Slot*, const FnCode* code, std::uint32_t, bool) { add_code(code); });
}

void Reach::add_code(const FnCode* code) {
  if (code && found_.emplace(code, nullptr).second) codes_.push_back(code);
}

void Reach::add_callees(const FnCode& code) {
  // An agent gets no packed lists, so it cannot be inside of the code for them.
  const auto add_callee = [this](const FnCode* callee) {
    if (callee->instance->name != code::packed_form_name) add_code(callee);
  };
  add_code(code.dynamic);
  for (const FnCode* way : code.ways) add_code(way);
  if (std::ranges::none_of(code.call_sites, &FnCode::CallSite::callee)) {
    for (const FnCode* callee : code.callees) add_callee(callee);
    return;
  }
  for (const FnCode::CallSite& site : code.call_sites)
    if (closed_sender_ && is_plain_spawn(site)) add_code(site.callee);
  for (const code::Instruction& instruction : code.instructions) {
    const auto op = static_cast<code::Op>(instruction.op);
    if (op == code::Op::call || op == code::Op::tail_call) add_callee(code.callees[instruction.b]);
    if (op == code::Op::make_closure) add_code(code.callees[instruction.c]);
  }
}

void Reach::add_value(TypedObject value) {
  if (!value.type->is_ref || !value.slot) return;
  const Object* const found = object(value.slot);
  if (found->kind() == ObjectKind::box && !(found->header & flag_ref_items)) return;
  // An interrupted native function keeps its first argument in a record of its own.
  if (!value.misfit().empty() && found->kind() == ObjectKind::fixed && (found->high() & 1))
    return add_value({value.type, as<Fixed>(value.slot)->slots[0]});
  if (!value.misfit().empty() || is_plain_data(value.type)) return;
  if (found->kind() == ObjectKind::handle)
    add_handle(as<Handle>(value.slot)->object, value.type);
  else if (found_.emplace(found, value.type).second)
    values_.push_back(value);
}

void Reach::add_handle(const HostObject* object, const Type* type) {
  if (found_.emplace(object, type).second) handles_.emplace_back(object, type);
}

void Reach::add_roots(Fibril& fibril) {
  for_each_frame(fibril, [this](Slot* base, const FnCode* code, std::uint32_t pc, bool under_way) {
    for_each_live_reference(*code, pc, under_way, [&](std::uint32_t reg) {
      if (const code::RegisterType* entry = code::register_type_at(*code, pc, reg)) add_value({entry->type, base[reg]});
    });
  });
  if (fibril.state == State::blocked && fibril.completion_is_ref) {
    const FnCode::CallSite& site = fibril.code->call_sites[fibril.pc->b];
    const bool is_message = fibril.completed == Completion::select;
    add_value({is_message ? site.types[3 * std::size_t{fibril.select_arm} + 2] : site.result, fibril.completion});
  }
  add_value({types::basic(TypeKind::any), fibril.error});
  if (!fibril.globals) return;
  for (const Global& global : fibril.globals->table)
    if (global.symbol) add_value({global.type, global.value});
}

bool Reach::explore_code() {
  if (explored_codes_ == codes_.size()) return false;
  add_callees(*codes_[explored_codes_++]);
  return true;
}

bool Reach::explore_value() {
  if (explored_fibrils_ < fibrils_.size()) return add_roots(*fibrils_[explored_fibrils_++]), true;
  if (explored_values_ == values_.size()) return false;
  const TypedObject value = values_[explored_values_++];
  if (value.type->kind == TypeKind::fn) add_code(static_cast<const FnCode*>(as<Closure>(value.slot)->code));
  const std::size_t count = value.part_count();
  cancellable_work(sizeof(Object) * (count + 1));
  for (std::size_t i = 0; i < count; ++i) add_value(value.part(i));
  return true;
}

bool Reach::has_code_that(const std::function<bool(const FnCode&)>& matches) {
  std::size_t next = 0;
  do {
    for (; next < codes_.size(); ++next)
      if (matches(*codes_[next])) return true;
  } while (explore_code() || explore_value());
  return false;
}

bool Reach::has_code(const FnCode* code) {
  while (!found_.contains({code, nullptr}))
    if (!explore_code() && !explore_value()) return false;
  return true;
}

bool Reach::has_call_site(const std::function<bool(const FnCode::CallSite&)>& matches) {
  return has_code_that([&](const FnCode& code) { return std::ranges::any_of(code.call_sites, std::cref(matches)); });
}

std::optional<Reach::TypedHandle> Reach::handle(std::size_t index) {
  while (index >= handles_.size())
    if (!explore_value()) return std::nullopt;
  return handles_[index];
}

bool Reach::has_handle(const HostObject* object, const Type* type) {
  if (!object) return false;
  if (object == closed_sender_) return type->kind == TypeKind::sender;
  if (closed_sender_ && is_untyped_receiver(type))
    return object->role() == static_cast<std::uint8_t>(HandleRole::receiver);
  const auto asks_for_it = [this, object, type](const FnCode::CallSite& site) {
    return site.result == type && site.name == "parent" && parent_ends_.at(site.parent_receiver) == object;
  };
  if (std::ranges::count(parent_ends_, object) > 0 && has_call_site(std::cref(asks_for_it))) return true;
  while (!found_.contains({object, type}))
    if (!explore_value()) return false;
  return true;
}

bool Reach::may_have_global(std::uint32_t symbol, const Type* type) {
  const auto had_it = [symbol, type](Fibril* fibril) {
    const Global* const earlier = find_global(*fibril, symbol);
    return earlier && earlier->type == type;
  };
  if (had_it(fibrils_.front()) || globals_.contains({symbol, type})) return true;
  const bool may = std::ranges::any_of(fibrils_, had_it) || has_code_that([symbol, type](const FnCode& code) {
                     return sets_global(code, symbol, type) || may_bring(code, symbol, type);
                   });
  if (may) globals_.emplace(symbol, type);
  return may;
}

}  // namespace m31::vm
