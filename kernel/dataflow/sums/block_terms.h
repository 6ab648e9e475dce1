// BlockTerms: the numbers that the rows of a block add to a sum for each group. They are outputs of a VectorRun.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "kernel/dataflow/sums/flat_sum.h"
#include "kernel/vm/native.h"

namespace m31::dataflow {

// The sums on a grid are exact for so many terms.
inline constexpr std::size_t grid_terms_max = 2048;

// Returns two Floats that add up to exactly the sum of so many Floats, unless their magnitudes differ too much.
std::optional<data::FloatPair> sum_on_grid(std::span<const vm::Slot> terms);

class BlockTerms {
 public:
  // args: the sums, a run, the output with the groups unless there is only one, that with the numbers, and whether
  // those are Floats.
  explicit BlockTerms(const vm::NativeCall& call);

  std::size_t group_count() const { return group_count_; }

  // `Sums` has a sum for each group, and these methods:
  //   address_of(group)          for a prefetch
  //   add_item(group, kind, x)   may return false and change nothing
  //   add(group, FlatSum)        returns false if the order of the terms could matter
  //   places(group)              the decimal places of its terms so far
  template <class Sums>
  vm::NativeStatus add_to(Sums sums, vm::NativeCall& call) const {
    std::vector<FlatSum> totals = totals_by_group();
    if (!totals.empty() && are_floats_) add_places(totals, [&](std::size_t group) { return sums.places(group); });
    bool is_right = true;
    for (std::size_t group = 0; group < totals.size(); ++group)
      is_right &= totals[group].count == 0 || sums.add(group, totals[group]);
    if (totals.empty())
      is_right = are_floats_ ? add_each<types::TypeKind::float_>(sums) : add_each<types::TypeKind::int_>(sums);
    return finish(call, is_right);
  }

 private:
  std::size_t group_of(std::size_t term) const { return groups_.empty() ? 0 : groups_[term]; }
  // The result is empty if there are many groups, or if two Floats cannot hold each total.
  std::vector<FlatSum> totals_by_group() const;
  unsigned places_of_terms() const;
  FlatSum sum_of_one(vm::Slot x) const;
  vm::NativeStatus finish(vm::NativeCall& call, bool is_right) const;

  // Most groups soon have as many places as any term, and their terms need not be looked at.
  void add_places(std::span<FlatSum> totals, auto places_of) const {
    const unsigned of_block = places_of_terms();
    std::vector<char> is_behind(totals.size());
    for (std::size_t group = 0; group < totals.size(); ++group) {
      const unsigned own = totals[group].places_code = places_of(group).code();
      is_behind[group] = totals[group].count > 0 && own != 0 && (of_block == 0 || own < of_block);
    }
    if (!std::ranges::contains(is_behind, 1)) return;
    for (std::size_t i = 0; i < terms_.size(); ++i) {
      if (!is_behind[group_of(i)]) continue;
      data::DecimalPlaces most = totals[group_of(i)].places();
      most.add(vm::float_of(terms_[i]));
      totals[group_of(i)].places_code = most.code();
    }
  }

  template <types::TypeKind kind, class Sums>
  bool add_each(Sums& sums) const {
    constexpr std::size_t distance = 16;
    for (std::size_t i = 0; i < terms_.size(); ++i) {
      if (i + distance < groups_.size()) __builtin_prefetch(sums.address_of(groups_[i + distance]));
      if (!sums.add_item(group_of(i), kind, terms_[i]) && !sums.add(group_of(i), sum_of_one(terms_[i]))) return false;
    }
    return true;
  }

  std::span<const vm::Slot> groups_, terms_;
  bool are_floats_;
  std::size_t group_count_ = 1;
};

}  // namespace m31::dataflow
