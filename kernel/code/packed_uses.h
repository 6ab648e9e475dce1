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

// A set of field names is a word of these bits. Names may share a bit, so it may have more than were put in.
constexpr std::uint64_t field_bit(std::string_view name) {
  constexpr std::uint64_t bit_count = 61, factor = 31;
  std::uint64_t hash = 0;
  for (const char letter : name) hash = hash * factor + static_cast<unsigned char>(letter);
  return std::uint64_t{1} << hash % bit_count;
}
inline constexpr std::uint64_t all_field_bits = UINT64_MAX;

class PackedUses {
 public:
  explicit PackedUses(const core::FnInstance& function);

  bool may_be_packed(const core::Expr& expr) const;
  bool may_hold_packed(std::uint32_t local) const { return local < locals_.size() && locals_[local]; }
  bool needs_unpacking(const core::Expr& expr) const { return !unpacked_.empty() && unpacked_.contains(&expr); }
  // A loop only makes the cells that are read from its variable.
  std::uint64_t fields_read_from(std::uint32_t local) const { return read_fields_[local]; }

 private:
  void collect(const core::Expr& expr);

  std::vector<bool> locals_;
  std::vector<std::uint64_t> read_fields_;
  std::vector<const core::Expr*> assignments_;
  std::unordered_set<const core::Expr*> unpacked_;
};

}  // namespace m31::code
