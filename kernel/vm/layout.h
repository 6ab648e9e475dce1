// Layout of a fibril: header, first stack and first heap in one block of fibril_block_bytes. For the VM's own files only;
// everyone else uses fibril.h and heap.h.
//
//   +---------------------- 512 bytes ----------------------+
//   | Fibril (Heap first) | stack: Slot... | heap space ... |
//   +--------------------------------------------------------+
//
// A frame is the registers of one call. Two slots lie before register 0: the caller's code (null: outermost) and its
// return address; how far below the caller's register 0 lies is said by the call instruction before that address.
// Windows overlap: a callee's parameters are the caller's temporaries.
//
// `pc` always stands at a safepoint when the fibril is not running: the instruction that will be executed (again).
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/ensure.h"
#include "kernel/code/code.h"
#include "kernel/code/opcodes.h"
#include "kernel/vm/fibril.h"
#include "kernel/vm/heap.h"
#include "kernel/vm/object_walk.h"

namespace m31::vm {

inline constexpr std::size_t fibril_block_bytes = 512;
inline constexpr std::size_t outside_min_bytes = 4096;   // shorter strings are copied into the heap
inline constexpr std::uint32_t frame_header_slots = 2;
inline constexpr std::size_t trace_frames_max = 100;

struct LargeObject {                 // the Object follows
  LargeObject* next;
  LargeObject* next_to_visit;        // by the collector
  std::size_t bytes;                 // of the object
  bool marked;
  Object* object() { return reinterpret_cast<Object*>(this + 1); }
  static LargeObject* of(Object* o) { return reinterpret_cast<LargeObject*>(o) - 1; }
};
static_assert(sizeof(LargeObject) % 8 == 0);

class LazyStream;
class Memos;
struct SavedParts;

enum class State : std::uint8_t { runnable, blocked, done, trapped };
enum class Completion : std::uint8_t { none, value, select, error };

struct Global {
  std::uint32_t symbol;
  const types::Type* type;
  Slot value;
};

struct Globals {                     // open addressing by symbol, power of two, at most 3/4 full
  std::vector<Global> table;         // symbol 0 = free
  std::size_t count = 0;
};

struct FreeSpace {
  void operator()(char* space) const { std::free(space); }
};
using Space = std::unique_ptr<char, FreeSpace>;

struct KeptTrace {
  std::uint32_t number = 0;
  std::vector<FrameInfo> frames;
};

// A fibril that is being stopped skips each `catch` around this place. Frames are counted in slots from the outermost.
struct StopPlace {
  std::size_t frame = 0;
  std::uint32_t pc = 0;
  std::size_t last_frame = 0;        // It has the outermost `finally`.
};

struct RareParts {                   // what most fibrils never have
  std::vector<FrameInfo> trace;
  std::uint32_t trace_number = 0;    // the error that it is of has the same in its box's header (unwind.h); 0: none
  std::uint32_t named_traces = 0;    // The next number follows this one.
  std::vector<KeptTrace> earlier_traces;   // A new one replaces the one with the oldest number.
  std::optional<StopPlace> stop;
  bool was_cancelled = false;        // It is only `killed` because a step was cancelled.
  std::vector<Space> full_spaces;    // of the heap, since its last collection; counted in outside_bytes
  std::size_t full_bytes = 0;
  std::size_t held_back_bytes = 0;   // of a large space, behind its limit: opened in parts, each faulted in ahead
  std::size_t borrowed_bytes = 0;    // This is an estimate of the frozen objects that it was lent (frozen.h).
  std::shared_ptr<SavedParts> saved_parts;
  std::shared_ptr<Memos> memos;
  ErrorKind kill_kind = ErrorKind::killed;
  std::string kill_message;
  std::string_view memory_message;   // why it ends when it needs too much; empty: its own limit
  std::string_view stack_message;    // likewise, of stack
};

class Fibril {
 public:
  Heap heap;                         // first: a Heap's fibril is found by its address
  const code::FnCode* code = nullptr;
  const code::Instruction* pc = nullptr;
  Slot* base = nullptr;
  Slot* stack = nullptr;
  Slot* stack_end = nullptr;
  Slot error = 0;                    // boxed; of a raise under way, or of trapped
  Slot completion = 0;               // of a host call; the result when done
  LazyStream* wanted = nullptr;      // what the native word at `pc` wants an item of before it is called again
  std::unique_ptr<Globals> globals;
  std::unique_ptr<RareParts> rare;
  const types::Type* result_type = nullptr;
  void* host_data = nullptr;
  Host* host = nullptr;              // while it runs
  std::size_t stack_bytes_max = 0;
  std::size_t collected_bytes = 0;   // what it used after a host call of this slice had its heap collected; 0: none did
  bool collects_first = false;       // before its next host call
  std::atomic<bool> interrupt{false};
  State state = State::runnable;
  Completion completed = Completion::none;
  bool completion_is_ref = false;
  bool killed = false;
  bool over_memory = false;
  bool stack_in_block = true;
  std::uint32_t select_arm = 0;
  bool is_foreign = false;           // Its state has come from an agent, so guards may fail (verify.h).
  bool has_interrupted_native = false;   // in its last slice

  std::uint32_t pc_index() const { return static_cast<std::uint32_t>(pc - code->instructions.data()); }
  RareParts& rare_parts() {
    if (!rare) rare = std::make_unique<RareParts>();
    return *rare;
  }
};

inline Fibril& fibril_of(Heap& heap) { return reinterpret_cast<Fibril&>(heap); }

// Torment collects such heaps at every allocation.
inline bool lives_little(const Heap& heap) {
  return static_cast<std::size_t>(heap.bump - heap.begin) + heap.outside_bytes < 16384;
}

// Allocation: bytes are a multiple of 8; header is the caller's to write before the next allocation. All of this throws std::bad_alloc when there is no
// more memory, and leaves the heap as it was.
Object* allocate_slow(Heap& heap, std::size_t bytes, bool zeroed = false);   // zeroed: REQUIRES bytes > large_bytes
inline Object* allocate(Heap& heap, std::size_t bytes) {
#ifndef M31_TORMENT
  char* at = heap.bump;
  if (bytes <= static_cast<std::size_t>(heap.limit - at)) [[likely]] {
    if (bytes <= large_bytes) {
      heap.bump = at + bytes;
      return reinterpret_cast<Object*>(at);
    }
  }
#endif
  return allocate_slow(heap, bytes);
}
Slot make_wide(Heap& heap, std::uint32_t field_count, const std::uint64_t* pointer_map);   // fields 0
Slot make_array(Heap& heap, bool ref_items, std::size_t capacity);                         // slots 0
Slot make_larger_array(Heap& heap, bool ref_items, std::size_t capacity);                  // than that: some times, or, where memory is short, a little
Slot make_raw(Heap& heap, std::size_t words);                                             // words undefined
Slot make_closure(Heap& heap, const code::FnCode* code, std::uint32_t capture_count, const std::uint64_t* pointer_map);
Slot make_closure(Heap& heap, const code::FnCode* code);                                  // captures 0
// Adopts a count of the buffer. new_bytes: of those in `view`, how many this heap does not count yet.
Slot make_outside_string(Heap& heap, data::Buffer* buffer, std::string_view view, std::uint64_t flags, std::size_t new_bytes);
void note_outside(Heap& heap, External* external, std::size_t bytes);  // links a new StrExt or Handle
void make_room(Heap& heap, std::size_t bytes);   // may collect; then `bytes` fit without a collection
// For a word that keeps all it allocates: `bytes` now, `kept_bytes` so far. Where that is much of a large heap, a collection would find little,
// and the heap gets one more space instead. Never collects, and may do nothing.
void make_room_to_keep(Heap& heap, std::size_t bytes, std::size_t kept_bytes = 0);
void free_heap(Heap& heap);

// Makes room for `slots` more slots from `base` on; false at stack_bytes_max. Moves the stack.
bool grow_stack(Fibril& fibril, Slot* from, std::uint32_t slots);

// How far below the frame that an instruction of `code` runs its own lies. A native word's registers are its own meanwhile, so what is
// run for it (lazy_stream.h) lies behind them all.
inline std::uint32_t distance_to_callee(const code::FnCode& code, const code::Instruction& call) {
  return static_cast<code::Op>(call.op) == code::Op::native ? code.register_count + frame_header_slots : call.a;
}

// Frames, innermost first: f(base, code, pc index, under_way): under_way for all but the innermost.
template <class F>
void for_each_frame(const Fibril& fibril, F&& f) {
  Slot* base = fibril.base;
  const code::FnCode* code = fibril.code;
  if (!code) return;
  std::uint32_t pc = fibril.pc_index();
  bool under_way = false;
  for (;;) {
    f(base, code, pc, under_way);
    const auto* caller = reinterpret_cast<const code::FnCode*>(base[-2]);
    if (!caller) return;
    const auto* call = reinterpret_cast<const code::Instruction*>(base[-1]) - 1;
    base -= distance_to_callee(*caller, *call);
    code = caller;
    pc = static_cast<std::uint32_t>(call - code->instructions.data());
    under_way = static_cast<code::Op>(call->op) != code::Op::native;
  }
}

// Bitmap of the references at a safepoint, or of the other live registers; null when there are none.
const std::uint64_t* live_bitmap(const code::FnCode& code, std::uint32_t pc, bool under_way, bool scalars = false);

// Calls f(number) for each register that holds a reference at a safepoint.
template <class F>
void for_each_live_reference(const code::FnCode& code, std::uint32_t pc, bool under_way, F&& f) {
  const std::uint64_t* bitmap = live_bitmap(code, pc, under_way);
  if (!bitmap) return;
  std::uint32_t words = (code.register_count + 63) / 64;
  for (std::uint32_t w = 0; w < words; ++w)
    for (std::uint64_t bits = bitmap[w]; bits; bits &= bits - 1) f(64 * w + static_cast<std::uint32_t>(__builtin_ctzll(bits)));
}

template <class F>
void for_each_frame_slot(const Fibril& fibril, F&& f) {
  for_each_frame(fibril, [&](Slot* base, const code::FnCode* code, std::uint32_t pc, bool under_way) {
    for_each_live_reference(*code, pc, under_way, [&](std::uint32_t reg) { f(base[reg]); });
  });
}

}  // namespace m31::vm
