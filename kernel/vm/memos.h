// Memos: the results that a fibril remembers, so that it does not compute them again for each row
// (kernel/code/invariants.h and list_index.h). A memo may be dropped at any time, and is not part of a saved state.
//
// Inputs are compared by their addresses. They are marked as shared, so a change makes a copy with another address. If
// that happens, the memo waits longer before it marks an input again. A memo does not keep its inputs alive.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <span>
#include <vector>

#include "kernel/vm/layout.h"

namespace m31::vm {

struct MemoInput {
  const types::Type* type = nullptr;  // It is null for a variable without a value.
  Slot value = 0;
  bool is_reference() const { return type && type->is_ref && value; }
  bool operator==(const MemoInput&) const = default;
};

class Memo {
 public:
  bool is_for(std::span<const MemoInput> inputs) const { return std::ranges::equal(inputs, inputs_); }
  void begin(std::span<const MemoInput> inputs);  // It has no result for them yet.
  Slot use_result();                              // Returns null if there is none.
  // Counts one more computation with these inputs, and returns whether there have been enough to keep the result.
  bool is_due(Fibril& fibril, std::uint64_t computations_min);
  std::uint64_t add_computations(std::uint64_t count) { return computations_ += count; }  // Returns the total.
  // REQUIRES: `result` is a reference. One that is not small is dropped once it is no longer used.
  void keep(Slot result, bool is_small);

  std::vector<std::uint32_t> symbols;  // These globals are among its inputs.

 private:
  friend class Memos;

  std::vector<MemoInput> inputs_;
  Slot result_ = 0;
  std::uint64_t computations_ = 0, patience_ = 1;
  std::uint32_t idle_collections_ = 0;
  bool is_small_ = false, has_marked_ = false;
};

class Memos {
 public:
  static Memos& of(Fibril& fibril);
  static Memos* if_any(const Fibril& fibril) { return fibril.rare ? fibril.rare->memos.get() : nullptr; }

  Memo& at(const code::FnCode* code, std::uint64_t number) { return memos_[{code, number}]; }
  // Returns the memo for these inputs, out of a few that belong to no place in the code.
  Memo& recent(std::span<const MemoInput> inputs);

  // ---- for the collector
  void visit_results(const std::function<void(Slot&)>& visit);
  void update_inputs(Slot (*survivor)(Slot));  // The function returns null for garbage.
  bool has_large_results() const;
  void drop_large_results();

  void note_copy(Slot container);

  std::vector<MemoInput> scratch;
  // So many rows of packed lists were made all at once, and for loops. `explain` reports them.
  std::uint64_t unpacked_rows = 0, looped_rows = 0;
  bool has_warned = false;  // A remembered result would not repeat its warning when the fibril is restarted.

 private:
  std::map<std::pair<const code::FnCode*, std::uint64_t>, Memo> memos_;
  std::uint64_t replaced_ = 0;
};

// Must be called when a container is copied because it is shared and is about to change.
inline void note_copy_before_change(Heap& heap, Slot container) {
  if (Memos* const memos = Memos::if_any(fibril_of(heap))) memos->note_copy(container);
}

// This is like `collect`, which also drops the large results.
void collect_keeping_memos(Heap& heap);

}  // namespace m31::vm
