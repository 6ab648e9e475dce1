// PackedUses: where a function may meet a packed list (kernel/vm/packed_list.h), and has to unpack it.
//
// Such a list may pass through variables, calls and results. Loops, `len`, indexing, slices and a few native functions
// accept it, and a change in place copies it anyway. Everything else only gets ordinary lists, so a part of another
// value is never packed.
#pragma once

#include <unordered_set>
#include <vector>

#include "kernel/types/core.h"

namespace m31::code {

class PackedUses {
 public:
  explicit PackedUses(const core::FnInstance& function);

  bool may_be_packed(const core::Expr& expr) const;
  bool may_hold_packed(std::uint32_t local) const { return local < locals_.size() && locals_[local]; }
  bool needs_unpacking(const core::Expr& expr) const { return !unpacked_.empty() && unpacked_.contains(&expr); }

 private:
  void collect(const core::Expr& expr);

  std::vector<bool> locals_;
  std::vector<const core::Expr*> assignments_;
  std::unordered_set<const core::Expr*> unpacked_;
};

}  // namespace m31::code
