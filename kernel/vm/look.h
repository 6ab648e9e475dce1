// Looking at a fibril that does not run, without changing it: its frames with their variables, what it waits in, the handles that it
// holds. For inspection, traces and the search for fibrils that nobody can wake.
//
// On the processor that owns the fibril. Values are shown cut to a size, and what is left out is not read: looking at a
// list of a million costs as much as at one of ten.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/vm/fibril.h"

namespace m31::vm {

// As show gives it, up to about `bytes_max` bytes; `..` stands for what is left out.
std::string glimpse(const types::Type* type, Slot value, std::size_t bytes_max);

struct Variable {
  std::string_view name;
  const types::Type* type = nullptr;
  std::string value;                     // a glimpse
};

struct Frame {
  const core::FnInstance* function = nullptr;
  std::uint32_t line = 0;                // 0: it has no source
  std::vector<Variable> variables;       // that still matter there, in the order of their first mention
};

// Innermost first; at most `frames_max`. A function that was inlined has a frame without variables: they stand in its caller's.
std::vector<Frame> look_at_frames(const Fibril& fibril, std::size_t frames_max, std::size_t value_bytes_max);
// Of a blocked fibril, the name of its host call ("chan.recv", "http.req"); else empty.
std::string_view operation_of(const Fibril& fibril);
// Returns the name of the operation that a runnable fibril calls with its next instruction, if it does.
std::string_view next_operation_of(const Fibril& fibril);
// Calls `visit` with the code and the position of each frame, innermost first, until it returns true. It allocates nothing.
void find_frame(const Fibril& fibril, bool (*visit)(void* context, const code::FnCode& code, std::uint32_t pc), void* context);
// How far the innermost frame lies from the first: of two frames of a fibril, the one that was called by the other has more.
std::size_t stack_depth(const Fibril& fibril);
// Handles in its heap, of garbage also; each as often as there are handles.
// Gives each handle the object that `replace` returns for its own. If that is null, it stops and returns false.
bool replace_handles(Fibril& fibril, const std::function<HostObject*(HostObject&)>& replace);
void visit_handles(const Fibril& fibril, const std::function<void(HostObject*)>& visit);
void visit_handles(const Message& message, const std::function<void(HostObject*)>& visit);
bool holds_handles(const Fibril& fibril);
bool holds_stream(Fibril& fibril);   // It collects the garbage first.
struct NamedHandle {
  HostObject* object = nullptr;
  std::string name;                      // a variable, or a path that begins with one: `pool.jobs`, `senders[2]`
  bool is_exact = false;                 // If not, the handle is somewhere inside that value, such as in a closure.
};
// Returns the handles in its globals and in the live variables of the user's functions. Large values are searched only in part.
std::vector<NamedHandle> named_handles(const Fibril& fibril);
// Of a fibril that will not run again, kept for its globals: forgets its frames and its result, and every global that `keeps` does
// not want; then it collects, if that was anything and it holds handles.
void forget_all_but(Fibril& fibril, bool (*keeps)(void* context, std::string_view symbol), void* context);

}  // namespace m31::vm
