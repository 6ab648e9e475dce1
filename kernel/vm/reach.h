// Reach: the code that a suspended fibril can still run, and the handles that it holds, with their types. A state that
// comes back from an agent may only have what the state that left could reach (verify.h).
//
// It explores only as far as each question needs, because most answers lie close to the frames. The fibril must not
// run or be collected while this exists.
#pragma once

#include <array>
#include <functional>
#include <memory_resource>
#include <unordered_set>
#include <vector>

#include "kernel/code/call_site.h"
#include "kernel/vm/fibril.h"
#include "kernel/vm/typed_object.h"

namespace m31::vm {

class Reach {
 public:
  // The ends of PARENT are given separately, because a fibril gets them from the host whenever it asks.
  explicit Reach(Fibril& fibril, const HostObject* parent_sender = nullptr,
                 const HostObject* parent_receiver = nullptr);
  Reach(const Reach&) = delete;
  Reach& operator=(const Reach&) = delete;
  ~Reach() = default;

  Fibril& fibril() const { return fibril_; }
  // The functions that it only spawns do not count as its code.
  bool has_code(const code::FnCode* code);
  bool has_call_site(const std::function<bool(const code::FnCode::CallSite&)>& matches);
  bool has_handle(const HostObject* object, const types::Type* type);
  bool may_have_global(std::uint32_t symbol, const types::Type* type);

 private:
  using Pair = std::pair<const void*, const types::Type*>;
  struct HashOfPair {
    std::size_t operator()(const Pair& pair) const { return std::hash<const void*>()(pair.first); }
  };

  bool has_code_that(const std::function<bool(const code::FnCode&)>& matches);
  void add_code(const code::FnCode* code);
  void add_callees(const code::FnCode& code);
  void add_value(TypedObject value);
  void add_roots();
  // Each returns false if nothing is left to explore.
  bool explore_code();
  bool explore_value();

  Fibril& fibril_;
  const std::array<const HostObject*, 2> parent_ends_;
  // A small turn is verified without a call of malloc.
  std::array<std::byte, 3072> first_memory_;
  std::pmr::monotonic_buffer_resource memory_{first_memory_.data(), first_memory_.size()};
  std::pmr::vector<const code::FnCode*> codes_{&memory_};
  std::pmr::vector<TypedObject> values_{&memory_};
  std::pmr::unordered_set<Pair, HashOfPair> found_{&memory_};  // It has code, objects, and what handles refer to.
  std::size_t explored_codes_ = 0, explored_values_ = 0;
  bool has_roots_ = false;
};

}  // namespace m31::vm
