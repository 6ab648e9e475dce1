// The conditions of a search, checked against a space: which records match, and in which ranges of keys and of the
// index those can be. A range may hold more than what matches, never less. Pure.
#pragma once

#include <compare>
#include <span>
#include <string>
#include <vector>

#include "store/records/catalogue.h"

namespace m31::store {

// Memcomparable values of one field.
struct FieldRange {
  std::size_t field = 0;               // 0 is the key
  std::string from, to;                // without `to`; empty: no bound
  const data::Datum* point = nullptr;  // its only value; then `from` is that, with its budget, and `to` empty
};

class Predicate {
 public:
  struct Term {
    std::size_t field = 0;
    const Condition* condition = nullptr;
  };

  // Keeps its memory. The space and the conditions must outlive its use.
  Result<void> assign(const KnownSpace& space, const std::vector<Condition>& conditions);

  // `fields`: of a record, in compact form.
  bool matches(std::span<const std::string_view> fields) const;
  const std::vector<Term>& terms() const { return terms_; }
  const FieldRange& keys() const { return keys_; }
  const std::vector<FieldRange>& index_ranges() const { return index_ranges_; }
  bool can_use_index() const { return !keys_.point && !index_ranges_.empty(); }

 private:
  void narrow(const Term& term);

  const KnownSpace* space_ = nullptr;
  std::vector<Term> terms_;
  FieldRange keys_;
  std::vector<FieldRange> index_ranges_;
};

bool satisfies(std::partial_ordering order, Comparison comparison);

}  // namespace m31::store
