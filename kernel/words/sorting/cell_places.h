// CellPlaces: the first byte of a key that is an Any or an optional value.
//
// Where missing cells, None and strings stand depends on all keys together (CellOrder in kernel/words/slot_order.h),
// and a sort on disk has written most of them before it has seen the last. So each key is placed by a guess, which is
// right for nearly every column. If the kinds of all keys prove it wrong, the items are sorted once more.
#pragma once

#include <cstdint>
#include <string>

#include "kernel/words/sorting/key_bytes.h"

namespace m31::words {

class CellPlaces {
 public:
  // With `missing_first` the order is mirrored, for a descending sort. `none_last` overrides the other rules.
  CellPlaces(bool missing_first, bool none_last) : missing_first_(missing_first), none_last_(none_last) {}

  void append_guess(vm::Slot key, KeyBytes& bytes, RecordBytes& to);  // `key` is an Any.
  void append_optional(vm::Held key, KeyBytes& bytes, RecordBytes& to) const;

  unsigned seen() const { return seen_; }  // Mappers report this.
  void add_seen(unsigned seen) { seen_ |= seen; }

  // These require that all keys have been seen.
  bool was_guess_right() const;
  // A date equals its string, and 7 equals 7.0, but these lie apart among values of both kinds.
  bool keeps_equals_together() const { return !has(non_strings) || (has(quantities) && !has(strings | codes)); }
  void append_final(vm::Slot key, KeyBytes& bytes, RecordBytes& to) const;

 private:
  enum Seen : std::uint8_t {
    numbers = 1 << 0,
    quantities = 1 << 1,  // These are numbers, durations, dates and times.
    strings = 1 << 2,
    non_strings = 1 << 3,  // None is neither.
    nones = 1 << 4,
    codes = 1 << 5,
    non_cells = 1 << 6,
  };
  static constexpr unsigned missing_among_strings = 1 << 7, missing_apart = 1 << 8;
  bool has(unsigned kinds) const { return (seen_ & kinds) != 0; }
  bool goes_by_texts() const { return has(numbers) && has(codes) && !has(non_cells); }
  bool goes_by_ranks() const { return has(quantities) && has(strings | nones); }
  char place_of(vm::Slot key, bool is_missing) const;

  const bool missing_first_, none_last_;
  unsigned seen_ = 0;
};

}  // namespace m31::words
