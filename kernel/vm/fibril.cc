// Fibrils: made, completed, looked at. Running them is interpreter.cc's.
#include "kernel/vm/fibril.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <new>
#include <utility>

#include "kernel/base/memory.h"
#include "kernel/code/call_site.h"
#include "kernel/code/symbols.h"
#include "kernel/vm/block.h"
#include "kernel/vm/frames.h"
#include "kernel/vm/frozen.h"
#include "kernel/vm/memos.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/raise.h"
#include "kernel/vm/unwind.h"
#include "kernel/vm/warning_hold.h"
#include "kernel/vm/work.h"
#include "kernel/vm/packed_list.h"

namespace m31::vm {
namespace {

constexpr std::size_t header_bytes = (sizeof(Fibril) + 7) & ~std::size_t{7};
constexpr std::size_t heap_min_bytes = 64;
static_assert(header_bytes + heap_min_bytes < fibril_block_bytes);

const code::FnCode::CallSite& pending_site(const Fibril& fibril) {
  ENSURE(fibril.state == State::blocked, static_cast<std::uint64_t>(fibril.state));
  return fibril.code->call_sites[fibril.pc->b];
}

}  // namespace

Fibril* make_fibril(const code::FnCode* code, const Limits& limits) {
  void* block = take_fibril_block();
  auto* fibril = new (block) Fibril;
  char* bytes = static_cast<char*>(block);
  std::size_t slots = frame_header_slots + code->register_count;
  std::size_t room = fibril_block_bytes - header_bytes;
  if (slots * 8 + heap_min_bytes <= room) {
    fibril->stack = reinterpret_cast<Slot*>(bytes + header_bytes);
    // What is left is shared out: a few more slots for a first call, the rest for the heap.
    std::size_t spare = (room - slots * 8 - heap_min_bytes) / 2 / 8;
    fibril->stack_end = fibril->stack + slots + std::min<std::size_t>(spare, 12);
    fibril->heap.begin = reinterpret_cast<char*>(fibril->stack_end);
  } else {
    slots += 16;
    std::unique_ptr<void, void (*)(void*)> unless_made(block, give_fibril_block);
    fibril->stack = static_cast<Slot*>(take_memory(slots * 8));
    (void)unless_made.release();
    fibril->stack_end = fibril->stack + slots;
    fibril->stack_in_block = false;
    fibril->heap.begin = bytes + header_bytes;
  }
  fibril->heap.bump = fibril->heap.begin;
  fibril->heap.limit = bytes + fibril_block_bytes;
  fibril->heap.bytes_max = limits.heap_bytes_max;
  fibril->stack_bytes_max = limits.stack_bytes_max;
  fibril->code = code;
  fibril->pc = code->instructions.data();
  fibril->base = fibril->stack + frame_header_slots;
  fibril->base[-2] = fibril->base[-1] = 0;
  std::fill_n(fibril->base, code->parameter_count + code->capture_count, 0);
  fibril->result_type = code->instance ? code->instance->result : nullptr;
  return fibril;
}

void destroy(Fibril* fibril) {
  free_heap(fibril->heap);
  if (!fibril->stack_in_block) std::free(fibril->stack);
  fibril->~Fibril();
  give_fibril_block(fibril);
}

void restart(Fibril& fibril, const code::FnCode* code) {
  fibril.code = code;
  fibril.pc = code->instructions.data();
  fibril.base = fibril.stack + frame_header_slots;
  fibril.base[-2] = fibril.base[-1] = 0;
  std::fill_n(fibril.base, code->parameter_count + code->capture_count, 0);
  fibril.error = fibril.completion = 0;
  fibril.wanted = nullptr;
  if (const Memos* const memos = Memos::if_any(fibril); memos && memos->has_warned) fibril.rare->memos.reset();
  fibril.state = State::runnable;
}

void free_values(Fibril& fibril) {
  free_heap(fibril.heap);
  fibril.heap.in_block = true;                   // nothing is left to be freed
}

bool grow_stack(Fibril& fibril, Slot* from, std::uint32_t slots) {
  std::size_t used = static_cast<std::size_t>(from - fibril.stack);
  std::size_t old_size = static_cast<std::size_t>(fibril.stack_end - fibril.stack);
  std::size_t needed = used + slots;
  if (needed * 8 > fibril.stack_bytes_max) return false;
  std::size_t size = std::max(needed, std::min(old_size * 2, fibril.stack_bytes_max / 8));
  note_work(old_size * 8);
  auto* stack = static_cast<Slot*>(take_memory(size * 8));
  std::copy_n(fibril.stack, old_size, stack);
  fibril.base = stack + (fibril.base - fibril.stack);
  if (!fibril.stack_in_block) std::free(fibril.stack);
  fibril.stack = stack;
  fibril.stack_end = stack + size;
  fibril.stack_in_block = false;
  return true;
}

bool grow_for_frame(Fibril& f, const code::FnCode* callee, const code::Instruction* ip, Slot* window) {
  f.pc = ip;
  if (grow_stack(f, window, callee->register_count)) return true;
  if (f.rare && !f.rare->stack_message.empty()) {
    kill(f, ErrorKind::limit_exceeded, f.rare->stack_message);
    return false;
  }
  return raise_error(f, ErrorKind::stack_overflow, fmt::format("calls are nested too deeply in {}", callee->instance->name));
}

Heap& heap_of(Fibril& fibril) { return fibril.heap; }
Slot* argument_slots(Fibril& fibril) { return fibril.base; }

void set_global(Fibril& fibril, std::string_view symbol, const types::Type* type, Slot value) {
  put_global(fibril, code::symbol_id(symbol), type, value);
}

Slot get_global(Fibril& fibril, std::string_view symbol) {
  const Global* global = find_global(fibril, code::symbol_id(symbol));
  return global ? global->value : 0;
}

const types::Type* global_type(Fibril& fibril, std::string_view symbol) {
  const Global* global = find_global(fibril, code::symbol_id(symbol));
  return global ? global->type : nullptr;
}

void interrupt(Fibril& fibril) { fibril.interrupt.store(true, std::memory_order_relaxed); }
bool interrupted(const Fibril& fibril) { return fibril.interrupt.load(std::memory_order_relaxed); }

bool set_stack_max(Fibril& fibril, std::size_t bytes, std::string_view message) {
  fibril.stack_bytes_max = bytes;
  fibril.rare_parts().stack_message = message;
  return fibril.stack_in_block || 8 * static_cast<std::size_t>(fibril.stack_end - fibril.stack) <= bytes;
}

bool is_killed(const Fibril& fibril) { return fibril.killed; }
bool is_over_memory(const Fibril& fibril) { return fibril.over_memory; }

RunStatus status_of(const Fibril& fibril) {
  switch (fibril.state) {
    case State::runnable: break;
    case State::blocked: return RunStatus::blocked;
    case State::done: return RunStatus::done;
    case State::trapped: return RunStatus::trapped;
  }
  return RunStatus::yielded;
}

bool can_run(const Fibril& fibril) {
  return fibril.state == State::runnable || (fibril.state == State::blocked && fibril.completed != Completion::none);
}

bool calls_host_next(const Fibril& fibril) {
  return fibril.state == State::runnable && code::info(static_cast<code::Op>(fibril.pc->op)).calls_host;
}

bool is_inside_native(const Fibril& fibril) {
  return fibril.has_interrupted_native && fibril.state == State::runnable && static_cast<code::Op>(fibril.pc->op) == code::Op::native;
}

void replace(Fibril*& fibril, Fibril* restored) {
  restored->host_data = fibril->host_data;
  restored->result_type = fibril->result_type;
  destroy(std::exchange(fibril, restored));
}

void set_memory_max(Fibril& fibril, std::size_t bytes, std::string_view message) {
  fibril.heap.bytes_max = bytes;
  fibril.rare_parts().memory_message = message;
}

std::size_t used_bytes(const Fibril& fibril) { return own_bytes(fibril) + (fibril.rare ? fibril.rare->borrowed_bytes : 0); }

std::size_t own_bytes(const Fibril& fibril) {
  std::size_t bytes = static_cast<std::size_t>(fibril.heap.bump - fibril.heap.begin) + fibril.heap.outside_bytes;
  if (!fibril.stack_in_block) bytes += 8 * static_cast<std::size_t>(fibril.stack_end - fibril.stack);
  return bytes;
}

void collect_before_next_call(Fibril& fibril) { fibril.collects_first = true; }
bool is_collected(const Fibril& fibril) { return fibril.collected_bytes > 0 && used_bytes(fibril) == fibril.collected_bytes; }

void kill(Fibril& fibril, ErrorKind kind, std::string_view message) {
  fibril.killed = true;
  fibril.rare_parts().was_cancelled = false;
  fibril.rare_parts().kill_kind = kind;
  fibril.rare_parts().kill_message = message;
}

void complete(Fibril& fibril, Slot value) {
  fibril.completion_is_ref = pending_site(fibril).result->is_ref;
  fibril.completion = value;
  fibril.completed = Completion::value;
}

void complete(Fibril& fibril, const data::Datum& value) {
  complete(fibril, build(fibril.heap, pending_site(fibril).result, value));
}

void complete_select(Fibril& fibril, std::uint32_t arm, Slot message) {
  const auto& site = pending_site(fibril);
  ENSURE(3 * arm + 2 < site.types.size(), arm);
  fibril.completion_is_ref = site.types[3 * arm + 2]->is_ref && message != 0;
  fibril.completion = message;
  fibril.select_arm = arm;
  fibril.completed = Completion::select;
}

const types::Type* pending_type(const Fibril& fibril) { return pending_site(fibril).result; }
Slot* pending_args(Fibril& fibril) {
  pending_site(fibril);
  return fibril.base + fibril.pc->a;
}

void fail(Fibril& fibril, ErrorKind kind, std::string_view message, std::int64_t code) {
  fail(fibril, make_error(fibril.heap, kind, message, code));
}

void fail(Fibril& fibril, Slot boxed_error) {
  pending_site(fibril);
  fibril.error = boxed_error;
  fibril.completed = Completion::error;
}

void fail(Fibril& fibril, Slot boxed_error, std::vector<FrameInfo> raised_at) {
  fail(fibril, boxed_error);
  if (raised_at.empty() || !boxed_error) return;
  raised_at.back().is_outermost = true;
  set_trace_aside(fibril.rare_parts());
  fibril.rare->trace = std::move(raised_at);
  name_trace(fibril);
}

void retry(Fibril& fibril) {
  if (fibril.state == State::blocked) fibril.state = State::runnable;
}

Slot result(Fibril& fibril) { return fibril.completion; }
Slot unpacked_result(Fibril& fibril) {
  if (fibril.completion_is_ref && is_packed_list(fibril.completion)) fibril.completion = unpacked(fibril, fibril.completion);
  return fibril.completion;
}
data::Datum result_datum(Fibril& fibril) { return read(fibril.result_type, fibril.completion); }
Slot error(Fibril& fibril) { return fibril.error; }
void replace_error(Fibril& fibril, ErrorKind kind, std::string_view message) {
  fibril.error = make_error(fibril.heap, kind, message);
}
data::Datum error_datum(Fibril& fibril) { return read(types::basic(types::TypeKind::any), fibril.error); }

std::vector<FrameInfo> take_trace(Fibril& fibril) {
  return fibril.rare ? std::move(fibril.rare->trace) : std::vector<FrameInfo>();
}

std::vector<FrameInfo> told(const std::vector<FrameInfo>& taken) {
  std::vector<FrameInfo> told;
  for (const FrameInfo& frame : taken) {
    std::uint8_t level = 0;
    code::for_each_function_at(*frame.code, frame.pc, [&](const core::FnInstance& function, std::uint32_t offset) {
      if (!function.is_hidden) told.push_back({frame.code, frame.pc, &function, offset, code::line_of(function, offset), false, level, frame.variables});
      ++level;
    });
    if (frame.is_outermost && !told.empty()) told.back().is_outermost = true;
  }
  return told;
}

std::vector<FrameInfo> trace(const Fibril& fibril) {
  if (fibril.state == State::trapped) return fibril.rare ? told(fibril.rare->trace) : std::vector<FrameInfo>();
  std::vector<FrameInfo> frames;
  for_each_frame(fibril, [&](Slot*, const code::FnCode* code, std::uint32_t pc, bool) {
    if (frames.size() < trace_frames_max) frames.push_back({code, pc});
  });
  return told(frames);
}

std::size_t memory_bytes(const Fibril& fibril) {
  std::size_t bytes = fibril_block_bytes + fibril.heap.outside_bytes;
  if (!fibril.heap.in_block) bytes += static_cast<std::size_t>(fibril.heap.limit - fibril.heap.begin);
  if (!fibril.stack_in_block) bytes += 8 * static_cast<std::size_t>(fibril.stack_end - fibril.stack);
  if (fibril.globals) bytes += fibril.globals->table.capacity() * sizeof(Global);
  return bytes;
}

void* host_data(const Fibril& fibril) { return fibril.host_data; }
void set_host_data(Fibril& fibril, void* data) { fibril.host_data = data; }
void warn(Fibril& fibril, std::string_view message) {
  if (Memos* const memos = Memos::if_any(fibril)) memos->has_warned = true;
  const Slot handle = get_global(fibril, WarningHold::symbol);
  const bool is_handle = handle && global_type(fibril, WarningHold::symbol)->is_ref && object(handle)->kind() == ObjectKind::handle;
  if (auto* const hold = is_handle ? dynamic_cast<WarningHold*>(as<Handle>(handle)->object) : nullptr) return hold->hold(message);
  if (fibril.host) fibril.host->warn(fibril, message);
}

}  // namespace m31::vm
