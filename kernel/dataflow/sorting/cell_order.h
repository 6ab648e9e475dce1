// CellOrder: the order of one column of keys, in memory or on disk. It adds those rules to kernel/vm/key_rules.h that
// depend on the whole column. Strings only follow the other values, and NA among strings is only missing, if the column
// has quantities. Numerals count as quantities.
#pragma once

#include <span>

#include "kernel/vm/key_rules.h"

namespace m31::dataflow {

bool is_quantity(const types::Type* type);  // It is a number, a duration, a date or a time.

class CellOrder {
 public:
  // Missing keys are all equal, whereas missing items are ordered by their spellings.
  enum class Of : std::uint8_t { items, keys, plain_values };
  CellOrder() = default;
  CellOrder(const types::Type* type, Of what, bool is_mirrored, std::span<const vm::Slot> column = {});

  void note(vm::Slot cell);                // REQUIRES: the type is Any.
  unsigned seen() const { return seen_; }  // Mappers report this.
  void add_seen(unsigned seen) { seen_ |= seen; }

  const types::Type* type() const { return type_; }
  vm::KeyOrder key_order() const { return key_order_; }
  bool has_places() const { return key_order_ != vm::KeyOrder::plain && vm::is_boxed(type_); }
  // The place of a boxed value decides first. Values in the same place are equal, or have the order `within`.
  struct Place {
    int number;
    std::optional<vm::KeyOrder> within;
  };
  Place guess_place(vm::Slot cell) const;  // It does not depend on the other cells.

  // The rest requires that all cells have been noted.
  Place place(vm::Slot cell) const;
  bool was_guess_right() const;
  // Returns whether vm::compare_keys has the same order, at least if all cells that are not null have one type.
  bool follows_key_order() const;
  // A date equals its string, and 7 equals 7.0, but these lie apart among values of both kinds.
  bool keeps_equals_together() const;
  bool less(vm::Slot a, vm::Slot b) const;

 private:
  static constexpr unsigned numbers = 1 << 0, quantities = 1 << 1, strings = 1 << 2, non_strings = 1 << 3,
                            numerals = 1 << 4, null_cells = 1 << 5, missing_strings = 1 << 6,
                            unplaced_nulls = 1 << 7;  // They were read before any value of their column.
  bool has(unsigned kinds) const { return (seen_ & kinds) != 0; }
  Place place_by(vm::Slot cell, bool do_strings_follow, bool are_words_missing) const;

  const types::Type* type_ = nullptr;
  Of what_ = Of::plain_values;
  vm::KeyOrder key_order_ = vm::KeyOrder::plain;
  unsigned seen_ = 0;
};

}  // namespace m31::dataflow
