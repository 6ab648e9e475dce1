#include "kernel/jit/emitter.h"

namespace m31::jit {

Assembly::Assembly(asmjit::Logger* logger) {
  if (holder_.init(asmjit::Environment::host()) != asmjit::kErrorOk) throw std::bad_alloc();
  holder_.setLogger(logger);
  holder_.setErrorHandler(this);
  if (holder_.attach(this) != asmjit::kErrorOk) throw std::bad_alloc();
  addEncodingOptions(asmjit::EncodingOptions::kOptimizedAlign | asmjit::EncodingOptions::kOptimizeForSize);
}

void Assembly::handleError(asmjit::Error error, const char*, asmjit::BaseEmitter*) {
  ENSURE(has_failed_ || error == asmjit::kErrorOutOfMemory, error);
  has_failed_ = true;
}

std::string_view Assembly::bytes() const {
  ENSURE(has_failed_ || !holder_.hasUnresolvedLinks());
  return {reinterpret_cast<const char*>(bufferData()), has_failed_ ? 0 : offset()};
}

void Assembly::call_native(const void* function) {
  mov(rdi, activation_reg);
  mov(M31_ACTIVATION(step_sp), rsp);
  and_(rsp, -16);
  mov_address(rax, function);
  call(rax);
  mov(rsp, M31_ACTIVATION(step_sp));
}

std::string_view Emitter::emit(MachineCode& to) {
  const std::vector<Node>& nodes = function_.nodes;
  labels_.resize(nodes.size());
  slow_labels_.resize(nodes.size());
  to.positions.resize(code_.instructions.size());
  find_set_types();
  to.set_types = set_types_;
  leave_ = cold([this] { a_.jmp(M31_ACTIVATION(leave)); });
  a_.bind(entry_ = a_.newLabel());
  load_homes(0);
  for (index_ = 0; index_ < nodes.size(); ++index_) {
    node_ = &nodes[index_];
    if (node_->is_loop_head) a_.align(asmjit::AlignMode::kCode, 32);
    if (node_->is_target || labels_[index_].isValid()) a_.bind(label_of(index_));
    if (function_.node_at[node_->pc] == index_)
      to.positions[node_->pc] = {node_->map, static_cast<std::uint32_t>(a_.offset()), !node_->needs_item,
                                 node_->is_among_steps};
    if (a_.logger()) a_.commentf("  ; %u %s", node_->pc, std::string(code::info(node_->op).name).c_str());
    emit_node();
  }
  a_.ud2();
  a_.comment("  ; rare cases");
  for (const auto& [label, emit] : cold_) {
    a_.bind(label);
    emit();
  }
  const Label slow_path = a_.newLabel();
  a_.bind(slow_path);
  a_.mov_address(rcx, &code_);
  a_.jmp(M31_ACTIVATION(slow_path));
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (!slow_labels_[i].isValid()) continue;
    a_.bind(slow_labels_[i]);
    a_.mov(eax, nodes[i].pc);
    a_.jmp(slow_path);
  }
  return a_.bytes();
}

void Emitter::emit_node() {
  if (node_->kind == Node::Kind::step) return step();
  if (node_->kind == Node::Kind::call) return call();
  const bool is_known = emit_value() || emit_integer() || emit_real() || emit_control();
  ENSURE(is_known, static_cast<std::uint64_t>(node_->op));
}

Label Emitter::label_of(std::uint32_t node) {
  return labels_[node].isValid() ? labels_[node] : labels_[node] = a_.newLabel();
}

Label Emitter::slow(std::uint32_t node) {
  return slow_labels_[node].isValid() ? slow_labels_[node] : slow_labels_[node] = a_.newLabel();
}

Label Emitter::cold(std::function<void()> emit) { return cold_.emplace_back(a_.newLabel(), std::move(emit)).first; }

Mem Emitter::memory(Reg reg) const {
  ENSURE(reg < function_.first_global(), reg);
  if (reg < function_.first_item()) return slot_at(frame_reg, reg);
  return M31_ACTIVATION(items).cloneAdjusted(std::int64_t{8} * (reg - function_.first_item()));
}

Gp Emitter::general(Reg reg, const Gp& scratch) {
  const Home at = home(reg);
  if (is_general(at)) return general_reg(at);
  is_real(at) ? a_.vmovq(scratch, real_reg(at)) : a_.mov(scratch, memory(reg));
  return scratch;
}

Xmm Emitter::real(Reg reg, const Xmm& scratch) {
  const Home at = home(reg);
  if (is_real(at)) return real_reg(at);
  is_general(at) ? a_.vmovq(scratch, general_reg(at)) : a_.vmovsd(scratch, memory(reg));
  return scratch;
}

asmjit::Operand Emitter::general_or_memory(Reg reg, const Gp& scratch) {
  if (home(reg) == in_memory) return memory(reg);
  return general(reg, scratch);
}

void Emitter::copy_to(const Gp& to, Reg reg) {
  if (const Gp from = general(reg, to); from != to) a_.mov(to, from);
}

void Emitter::store(const Mem& to, Reg reg, const Gp& scratch) {
  is_real(home(reg)) ? a_.vmovsd(to, real(reg, xmm0)) : a_.mov(to, general(reg, scratch));
}

void Emitter::put(Reg reg, Home home, const Gp& value) {
  if (home == in_memory)
    a_.mov(memory(reg), value);
  else if (is_real(home))
    a_.vmovq(real_reg(home), value);
  else if (general_reg(home) != value)
    a_.mov(general_reg(home), value);
}

Gp Emitter::result_general() const { return is_general(node_->result_home) ? general_reg(node_->result_home) : rax; }
Xmm Emitter::result_real() const { return is_real(node_->result_home) ? real_reg(node_->result_home) : xmm0; }

void Emitter::set_result(const Xmm& value) {
  if (node_->result_home == in_memory)
    a_.vmovsd(memory(node_->result), value);
  else if (is_general(node_->result_home))
    a_.vmovq(result_general(), value);
  else if (result_real() != value)
    a_.vmovapd(result_real(), value);
}

void Emitter::set_result(const Mem& value) {
  if (node_->result_home != in_memory) return a_.load(node_->result_home, value);
  a_.mov(rax, value);
  set_result(rax);
}

void Emitter::copy_result(Reg from) {
  if (home(from) == in_memory) return set_result(memory(from));
  is_real(home(from)) ? set_result(real(from, xmm0)) : set_result(general(from, rax));
}

void Emitter::save_homes() {
  for_each_bit(node_->map.dirty, [this](Home each) { a_.store(memory(node_->map.holds[each]), each); });
}

// Globals last: where one is absent, the slow path finds all else in its place.
void Emitter::load_homes(std::uint32_t node, Home except) {
  const RegisterMap& map = function_.nodes[node].map;
  for_each_bit(map.used, [&](Home each) {
    if (each != except && map.holds[each] < function_.first_global()) a_.load(each, memory(map.holds[each]));
  });
  for_each_bit(map.used, [&](Home each) {
    if (map.holds[each] < function_.first_global()) return;
    find_global(map.holds[each], slow(node));
    a_.load(each, word_at(rax, offsetof(vm::Global, value)));
  });
}

}  // namespace m31::jit
