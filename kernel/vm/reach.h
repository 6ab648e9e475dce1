// Reach: the code that a suspended fibril can still run, and the handles that it holds, with their types. A state that
// comes back from an agent may only have what the state that left could reach (verify.h).
//
// It explores only as far as each question needs, because most answers lie close to the frames. The fibril must not
// run or be collected while this exists.
#pragma once

#include <array>
#include <functional>
#include <memory_resource>
#include <optional>
#include <set>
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
  explicit Reach(const code::FnCode& code) { add_code(&code); }
  // This one is for a group (group_verifier.h), and begins empty. The functions that a turn may spawn count as its
  // code, and any sender may have been closed.
  explicit Reach(const HostObject& closed_sender) : closed_sender_(&closed_sender) {}
  Reach(const Reach&) = delete;
  Reach& operator=(const Reach&) = delete;
  ~Reach() = default;

  void add_fibril(Fibril& fibril);
  void add_value(TypedObject value);
  void add_handle(const HostObject* object, const types::Type* type);
  // Returns the handles one by one, in the order in which they are found, and then nothing.
  using TypedHandle = std::pair<const HostObject*, const types::Type*>;
  std::optional<TypedHandle> handle(std::size_t index);

  Fibril& fibril() const { return *fibrils_.front(); }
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
  void add_roots(Fibril& fibril);
  // Each returns false if nothing is left to explore.
  bool explore_code();
  bool explore_value();

  const std::array<const HostObject*, 2> parent_ends_{};
  const HostObject* const closed_sender_ = nullptr;
  // A small turn is verified without a call of malloc.
  std::array<std::byte, 3072> first_memory_;
  std::pmr::monotonic_buffer_resource memory_{first_memory_.data(), first_memory_.size()};
  std::pmr::vector<Fibril*> fibrils_{&memory_};
  std::pmr::vector<TypedHandle> handles_{&memory_};
  std::pmr::vector<const code::FnCode*> codes_{&memory_};
  std::pmr::vector<TypedObject> values_{&memory_};
  std::pmr::unordered_set<Pair, HashOfPair> found_{&memory_};  // It has code, objects, and what handles refer to.
  std::pmr::set<std::pair<std::uint32_t, const types::Type*>> globals_{&memory_};
  std::size_t explored_fibrils_ = 0, explored_codes_ = 0, explored_values_ = 0;
};

}  // namespace m31::vm
