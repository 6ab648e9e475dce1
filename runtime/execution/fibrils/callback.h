// Callback: a function of its owner's that stands in a sandbox: in the place of an operation (`box.on("http.req", f)`), beside what
// happens there (`onSpawn`, `onError`, `onLimit`, `onImport`), or as a name of its environment (`sandbox({log: f})`).
//
// What runs in the sandbox calls it by message: each call is a fibril of its own in the owner's environment, with copies of the
// arguments; its result or error goes to the caller. So the owner's authority never enters the sandbox.
//
// Thread: any. The function, what it captures and the globals that it reads are kept in a fibril that never runs, copied from under
// a lock.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "kernel/vm/fibril.h"
#include "runtime/execution/fibrils/fibril_record.h"

namespace m31::runtime {

class Callback {
 public:
  // `closure`: a function value in the heap of `owner`, of the type `type`.
  Callback(FibrilRecord& owner, vm::Slot closure, const types::Type* type);
  // From a checkpoint. It adopts `kept`, and `code` is that of its function.
  Callback(vm::Fibril* kept, const code::FnCode* code, const types::Type* type, Sandbox* sandbox, const Cell* cell);
  ~Callback();
  Callback(const Callback&) = delete;

  const types::Type* type() const { return type_; }      // fn(A, ..) -> R
  Sandbox* sandbox() const { return sandbox_; }          // where it runs; null: the session itself
  const Cell* cell() const { return cell_; }
  const core::FnInstance* instance() const { return code_->instance; }
  // Whether it takes arguments of these types as they are.
  bool takes(std::span<const types::Type* const> arguments) const;
  // A fibril that has not begun; its first arguments, one for each parameter, are the caller's to set.
  vm::Fibril* make_call();
  vm::Fibril& kept() { return *kept_; }                  // Only a session with one processor may look at it.

 private:
  void charge();

  const types::Type* const type_;
  const code::FnCode* const code_;
  Sandbox* const sandbox_;
  const Cell* const cell_;
  std::int64_t kept_bytes_ = 0;                          // charged to sandbox_
  std::mutex mutex_;                                     // guards:
  vm::Fibril* const kept_;
};

// The functions in the environment of a sandbox and of those around it, with their types.
std::vector<std::pair<std::string, const types::Type*>> environment_functions(const Sandbox& innermost);

}  // namespace m31::runtime
