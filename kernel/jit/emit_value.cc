// Moves, constants, globals, and the parts of values.
#include "kernel/jit/emitter.h"

namespace m31::jit {

namespace {
Mem field_at(const Gp& fixed, int index) { return slot_at(fixed, 1 + index); }
}  // namespace

// Only the driver enters a cell, so it can look up the globals of one beforehand.
void Emitter::find_set_types() {
  if (code_.instance->name != "<cell>") return;
  set_types_.resize(std::min(code_.symbols.size(), cell_globals_max));
  for (const Node& node : function_.nodes)
    if (node.op == Op::set_global && node.wide < std::ssize(set_types_))
      set_types_[node.wide] = code_.types[node.extra];
}

// As vm::readable_global, but a type that differs at all is left to the slow path.
void Emitter::find_global(Reg global, const Label& absent) {
  static_assert(sizeof(vm::Global) == 24 && offsetof(vm::Global, symbol) == 0);
  const std::uint32_t symbol = code_.symbols[global - function_.first_global()];
  const Label probe = a_.newLabel();
  a_.mov(ecx, symbol);
  a_.bind(probe);
  a_.and_(rcx, M31_ACTIVATION(globals_mask));
  a_.imul(rax, rcx, sizeof(vm::Global));
  a_.add(rax, M31_ACTIVATION(globals));
  a_.cmp(x86::dword_ptr(rax), symbol);
  a_.jne(cold([=, this] {
    a_.add(ecx, 1);
    a_.cmp(x86::dword_ptr(rax), 0);
    a_.jne(probe);
    a_.jmp(absent);
  }));
  if (const types::Type* type = code_.symbol_types[global - function_.first_global()]) {
    a_.mov_address(rcx, type);
    a_.cmp(rcx, word_at(rax, offsetof(vm::Global, type)));
    a_.jne(absent);
  }
}

// Written through, so an error or Ctrl-C in the middle of a loop finds the table right.
void Emitter::set_global() {
  const Node& node = *node_;
  const types::Type* type = code_.types[node.extra];
  if (node.wide < std::ssize(set_types_) && set_types_[node.wide] == type) {
    a_.mov(rax, M31_ACTIVATION(cell_globals).cloneAdjusted(std::int64_t{8} * node.wide));
    a_.test(rax, rax);
    a_.jz(slow());
  } else {
    find_global(node.b, slow());
    a_.mov_address(rcx, type);
    a_.cmp(rcx, word_at(rax, offsetof(vm::Global, type)));
    a_.jne(slow());
  }
  store(word_at(rax, offsetof(vm::Global, value)), node.a, rcx);
  if (node.result_home != in_memory) copy_result(node.a);
}

Gp Emitter::without_flag(const Gp& object, std::uint64_t flag) {
  a_.test(x86::byte_ptr(object, 1), flag >> 8);
  a_.jnz(slow());
  return object;
}

Mem Emitter::item(const Gp& list, Reg index) {
  const Gp at = general(index, rdx);
  const Mem count = word_at(list, offsetof(vm::List, count));
  const Label found = a_.newLabel();
  a_.mov(ecx, high_of(list));
  a_.cmp(at, count);
  a_.jae(cold([=, this, slow = slow()] {  // from the end, if adding the count carries
    a_.add(rcx, at);
    a_.add(rcx, count);
    a_.mov(rdx, at);
    a_.add(rdx, count);
    a_.jc(found);
    a_.jmp(slow);
  }));
  a_.add(rcx, at);
  a_.bind(found);
  a_.mov(rax, word_at(list, offsetof(vm::List, items)));
  return array_slot(rax, rcx);
}

void Emitter::append() {
  const Gp list = unshared(general(node_->a, rax));
  a_.mov(rdx, word_at(list, offsetof(vm::List, items)));
  a_.test(rdx, rdx);
  a_.jz(slow());
  a_.mov(ecx, high_of(list));
  a_.add(rcx, word_at(list, offsetof(vm::List, count)));
  a_.cmp(ecx, high_of(rdx));
  a_.jae(slow());
  a_.add(word_at(list, offsetof(vm::List, count)), 1);
  store(array_slot(rdx, rcx), node_->b, rax);
}

void Emitter::share(Reg reg) {
  const Label done = a_.newLabel();
  const Gp object = general(reg, rax);
  a_.test(object, object);
  a_.short_().jz(done);
  a_.test(x86::dword_ptr(object), vm::flag_static | vm::flag_shared);
  a_.short_().jnz(done);
  a_.or_(x86::qword_ptr(object), vm::flag_shared);
  a_.bind(done);
}

void Emitter::allocate(std::uint64_t header, int slots) {
  a_.mov(rdx, M31_ACTIVATION(stepper.fibril));
  a_.mov(rax, word_at(rdx, offsetof(vm::Fibril, heap.bump)));
  a_.lea(rcx, field_at(rax, slots));
  a_.cmp(rcx, word_at(rdx, offsetof(vm::Fibril, heap.limit)));
  a_.ja(slow());
  a_.mov(word_at(rdx, offsetof(vm::Fibril, heap.bump)), rcx);
  a_.mov(rcx, header);
  a_.mov(x86::qword_ptr(rax), rcx);
}

void Emitter::make_fixed() {
  const code::FnCode::Shape& shape = code_.shapes[node_->c];
  const int first = shape.tag >= 0;
  allocate(vm::header_of(vm::ObjectKind::fixed, 0, shape.field_count, shape.pointer_map[0]), shape.field_count);
  if (first) a_.mov(field_at(rax, 0), shape.tag);
  for (int i = first; i < shape.field_count; ++i) store(field_at(rax, i), node_->b + i - first, rcx);
  set_result(rax);
}

bool Emitter::emit_value() {
  const Node& node = *node_;
  switch (node.op) {
    case Op::move_share:
      share(node.b);
      [[fallthrough]];
    case Op::move:
      copy_result(node.b);
      break;
    case Op::share:
      share(node.a);
      break;
    case Op::own:
      unshared(general(node.a, rax));
      break;
    case Op::load_int:
    case Op::load_const:
      a_.mov(result_general(),
             node.op == Op::load_int ? node.wide : static_cast<std::int64_t>(code_.constants[node.wide]));
      set_result(result_general());
      break;
    case Op::load_string:
      a_.mov_address(result_general(), code_.string_objects[node.wide]);
      set_result(result_general());
      break;
    case Op::get_global:
      if (home(node.b) == in_memory) find_global(node.b, slow());
      home(node.b) == in_memory ? set_result(word_at(rax, offsetof(vm::Global, value))) : copy_result(node.b);
      break;
    case Op::set_global:
      set_global();
      break;
    case Op::make_fixed:
      make_fixed();
      break;
    case Op::box:
      allocate(vm::header_of(vm::ObjectKind::box, code_.types[node.c]->is_ref ? vm::flag_ref_items : 0), 2);
      a_.mov(word_at(rax, offsetof(vm::Box, type_id)), code_.types[node.c]->id);
      store(word_at(rax, offsetof(vm::Box, value)), node.b, rcx);
      set_result(rax);
      break;
    case Op::unbox:
      set_result(word_at(general(node.b, rax), offsetof(vm::Box, value)));
      break;
    case Op::guard_type:
      a_.j(x86::negateCond(test_type(node.a, code_.types[node.b])), slow());
      break;
    case Op::guard_tag:
      a_.cmp(field_at(without_flag(general(node.a, rax), vm::flag_wide), 0), node.b);
      a_.jne(slow());
      break;
    case Op::guard_set:
      a_.cmp(general(node.a, rax), 0);
      a_.je(slow());
      break;
    case Op::field:
      set_result(field_at(general(node.b, rax), node.c));
      break;
    case Op::variant_tag:
    case Op::variant_field:
      set_result(field_at(without_flag(general(node.b, rax), vm::flag_wide), node.op == Op::variant_tag ? 0 : node.c));
      break;
    case Op::set_field:
      store(field_at(unshared(general(node.a, rax)), node.b), node.c, rcx);
      break;
    case Op::own_field:
    case Op::own_item: {
      const Gp whole = unshared(general(node.b, rax));
      a_.mov(rax, node.op == Op::own_item ? item(whole, node.c) : field_at(whole, node.c));
      set_result(unshared(rax));
      break;
    }
    case Op::list_len:
      set_result(word_at(general(node.b, rax), offsetof(vm::List, count)));
      break;
    case Op::list_get:
      set_result(item(general(node.b, rax), node.c));
      break;
    case Op::list_set:
      store(item(unshared(general(node.a, rax)), node.b), node.c, rdx);
      break;
    case Op::list_append:
      append();
      break;
    default:
      return false;
  }
  return true;
}

}  // namespace m31::jit
