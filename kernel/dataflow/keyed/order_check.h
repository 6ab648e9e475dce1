// OrderCheck: looks at the keys of a sort for cells that have no order, or whose order is not the one that is meant.
// These are undecided cells, and dates, times of day and amounts that would be ordered by their spellings.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "kernel/vm/held.h"

namespace m31::dataflow {

// Returns whether it is a string whose order may be that of an amount or a time of day.
bool spells_quantity(vm::Slot boxed);
// Returns the error for two boxed values that would be ordered by such a spelling, or "".
std::string why_misordered(vm::Slot a, vm::Slot b);

class OrderCheck {
 public:
  // A column of strings counts as dates if so many of its first strings are dates.
  static constexpr std::size_t sampled_keys = 16;

  // These return false after raising a TypeError. They may collect then.
  [[nodiscard]] bool add(vm::Fibril& fibril, vm::Held key) { return !key.type->is_ref || add_key(fibril, key); }
  [[nodiscard]] bool finish(vm::Fibril& fibril) const;
  [[nodiscard]] static bool accepts(vm::Fibril& fibril, const types::Type* type, std::span<const vm::Slot> keys);

  // A mapper sends what it has seen along with its part, because the owner judges all keys together.
  std::string encoded() const;
  bool merge(std::string_view encoded);  // It returns false if that is malformed.

 private:
  friend std::string why_misordered(vm::Slot a, vm::Slot b);

  // The amounts or times of day among the strings of a Part. They do not count if it has other text.
  struct Quantities {
    std::size_t width = 0;  // This is the number of digits with which the first amount begins.
    bool has_text = false, has_numbers = false, has_amounts = false, is_misordered = false;
    std::string example;

    auto fields() { return std::tie(width, has_text, has_numbers, has_amounts, is_misordered, example); }
    void add(vm::Slot cell);
    void merge(const Quantities& other);
    std::string fault() const;
  };

  // A key, or one field of it.
  struct Part {
    std::size_t date_count = 0;
    bool has_other_strings = false, has_moments = false;
    std::optional<std::int64_t> offset_s;  // of the first time
    std::string zone;                      // how that time ends, if it has an offset
    std::string example;                   // the first date
    bool is_misordered = false;
    Quantities quantities;

    auto fields() {
      return std::tie(date_count, has_other_strings, has_moments, offset_s, zone, example, is_misordered, quantities);
    }
    void merge(const Part& other);
    void add_string(std::string_view text, bool is_cell);
    bool check(vm::Fibril& fibril) const;
  };

  bool add_key(vm::Fibril& fibril, vm::Held key);
  bool add_cell(vm::Fibril& fibril, vm::Slot cell, std::size_t place);

  std::vector<Part> parts_;
};

}  // namespace m31::dataflow
