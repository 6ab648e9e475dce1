// RunningSum: the C++ view of a rows._Sum, which is a sum of Ints, Floats or Durations that is still being added to.
// Whether a sum of cells is an Int or a Float is only known at its end, so both are kept.
#pragma once

#include <cstdint>

#include "kernel/data/decimal.h"
#include "kernel/data/exact_sum.h"
#include "kernel/vm/held.h"

namespace m31::dataflow {

// Adds to the wide part of an exact sum, which is a List[Int]? in a heap, and returns it. May collect.
vm::Slot add_to_wide(vm::Heap& heap, vm::Slot wide, double x);
double rounded_sum(data::FloatPair pair, vm::Slot wide);

// The fields are those of the record in share/m31/rows.m31. A pointer to it is valid until the next allocation.
struct RunningSum : vm::Object {
  enum class Kind : std::uint32_t {
    nothing,
    ints,
    overflowed_ints,  // The sum is an error unless a Float follows.
    floats,
    durations,
    other,  // Its value is `other`, which only `+` can add to.
  };
  Kind kind;
  std::uint32_t places_code;  // It shares the field `kind`, and is 0 until there are Floats.
  std::int64_t count, whole;
  std::uint64_t reach;  // This is the largest magnitude that `whole` has had.
  data::FloatPair pair;
  vm::Slot wide, other;

  static vm::Slot make(vm::Heap& heap);

  enum class Added : std::uint8_t { yes, overflow, misfit };
  // After an overflow `whole` is as it was. REQUIRES: `sum` is not shared. May collect.
  static Added add(vm::Heap& heap, vm::Slot sum, vm::Held x);
  // Adds a number if that needs no memory and does not change the kind of the sum. Otherwise it changes nothing.
  [[gnu::always_inline]] bool add_in_place(types::TypeKind type, vm::Slot x) {
    const auto integer = static_cast<std::int64_t>(x);
    std::int64_t total = 0;
    if (type == types::TypeKind::float_ && kind == Kind::floats) {
      if (!pair.try_add(vm::float_of(x))) return false;
      add_places(vm::float_of(x));
    } else if (type == types::TypeKind::int_ && kind == Kind::ints) {
      if (__builtin_add_overflow(whole, integer, &total) || !pair.try_add(static_cast<double>(integer))) return false;
      add_whole(integer);
    } else {
      return false;
    }
    ++count;
    return true;
  }
  // Returns whether adding `part` at once has the same effect as adding its items one by one.
  bool can_merge(const RunningSum& part) const;
  // REQUIRES: can_merge, and `sum` is not shared. May collect.
  static void merge(vm::Heap& heap, vm::Slot sum, vm::Slot part);
  // This one is for a part without references. It returns false and changes nothing unless can_merge.
  static bool try_merge(vm::Heap& heap, vm::Slot sum, const RunningSum& part) {
    if (!vm::as<RunningSum>(sum)->can_merge(part)) return false;
    add_plain(heap, sum, part);
    return true;
  }

  // A sum of cells is a decimal if all of them are. Declared Floats keep their binary sum.
  // REQUIRES: it is of Ints, Floats or Durations, or of nothing, which counts as the Int 0.
  vm::Held value(bool is_of_cells) const;

  data::DecimalPlaces places() const {
    return kind == Kind::floats ? data::DecimalPlaces(places_code) : data::DecimalPlaces::of_integers();
  }

 private:
  [[gnu::always_inline]] void add_places(double x) {
    data::DecimalPlaces most = places();
    most.add(x);
    places_code = most.code();
  }
  static void add_plain(vm::Heap& heap, vm::Slot sum, const RunningSum& part);
  static void add_float(vm::Heap& heap, vm::Slot sum, double x);
  bool add_whole(std::int64_t x);
};

}  // namespace m31::dataflow
