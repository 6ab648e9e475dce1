// KeyBatch: the keys of the rows of a block, which a typed loop looks up with one call
// (kernel/code/typed/batch_lookup.h).
//
// The arguments of that call are a list for the results (var), a table, the shape of the keys, the first row, the
// number of rows, and a list of words for each part of the key. It returns whether it has set the results.
#pragma once

#include <algorithm>
#include <array>
#include <ranges>
#include <span>
#include <utility>

#include "kernel/code/typed/cell_words.h"
#include "kernel/dataflow/keyed/word_lists.h"
#include "kernel/vm/native.h"

namespace m31::dataflow {

class KeyBatch {
 public:
  // Nothing may be allocated in the heap after this.
  explicit KeyBatch(vm::NativeCall& call)
      : shape(call.args[2]), first_(call.args[3]), end_(call.args[4]), part_count_(call.arg_count - first_column) {
    if (vm::list_count(call.args[0]) < end_) lengthen(call.heap, call.args[0], end_);
    results_ = vm::items_of(call.args[0]);
    for (std::size_t i = 0; i < part_count_; ++i) columns_[i] = vm::items_of(call.args[first_column + i]);
  }

  // Sets the result of each row to find(parts).
  [[gnu::always_inline]] void find_all(auto find) {
    for (std::size_t row = first_; row < end_; ++row) results_[row] = find(parts_of(row));
  }

  // This is for keys with strings that have few different values. Only the first row with each key is looked up.
  static constexpr std::size_t repeated_keys_max = 128;
  [[gnu::always_inline]] void find_repeated(auto find) {
    const std::span<const std::uint32_t> firsts = first_equal_rows();
    for (std::size_t row = first_; row < end_; ++row)
      results_[row] = firsts[row] == row ? find(parts_of(row)) : results_[firsts[row]];
  }

  // This is for a table that does not fit in a cache. A lookup reads a slot, and then what that refers to, so both are
  // loaded for a group of rows first. prepare(parts, hash) returns false if the result is `absent` without a lookup.
  [[gnu::always_inline]] void find_all_ahead(auto prepare, vm::Slot absent, auto load_entry, auto find) {
    constexpr std::size_t group_rows = 64;
    std::array<std::uint64_t, group_rows> hashes{};
    std::array<std::size_t, group_rows> rows{};
    for (std::size_t row = first_; row < end_;) {
      std::size_t count = 0;
      for (; row < end_ && count < group_rows; ++row) {
        rows[count] = row;
        results_[row] = absent;
        count += prepare(parts_of(row), hashes[count]) ? 1 : 0;
      }
      for (std::size_t i = 0; i < count; ++i) load_entry(hashes[i]);
      // Files are often sorted by a key.
      for (std::size_t i = 0; i < count; ++i)
        results_[rows[i]] = i > 0 && part_count_ == 1 && columns_[0][rows[i]] == columns_[0][rows[i - 1]]
                                ? results_[rows[i - 1]]
                                : find(parts_of(rows[i]));
    }
  }

  bool has_text() const {
    return std::ranges::any_of(std::views::iota(std::size_t{0}, part_count_),
                               [this](std::size_t part) { return is_text(part); });
  }
  bool has_one_int() const { return part_count_ == 1 && !is_text(0); }

  const vm::Slot shape;

 private:
  static constexpr std::size_t first_column = 5;

  bool is_text(std::size_t part) const {
    return (shape >> code::key_part_bits * part) % (1U << code::key_part_bits) ==
           std::to_underlying(code::KeyPart::text);
  }
  // Returns for each row an earlier one with exactly the same key, or else the row itself.
  std::span<const std::uint32_t> first_equal_rows() const;

  [[gnu::always_inline]] const vm::Slot* parts_of(std::size_t row) {
    if (part_count_ == 1) return columns_[0] + row;
    for (std::size_t i = 0; i < part_count_; ++i) parts_[i] = columns_[i][row];
    return parts_.data();
  }

  const std::size_t first_, end_, part_count_;
  vm::Slot* results_ = nullptr;
  std::array<const vm::Slot*, code::key_parts_max> columns_{};
  std::array<vm::Slot, code::key_parts_max> parts_{};
};

}  // namespace m31::dataflow
