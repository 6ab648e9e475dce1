// FlatSum: an exact sum of plain numbers in three words. Any other sum is a RunningSum.
#pragma once

#include <array>
#include <bit>
#include <cmath>
#include <cstring>

#include "kernel/dataflow/sums/running_sum.h"
#include "kernel/vm/key_rules.h"

namespace m31::dataflow {

// While a sum of Ints stays below this, the Floats of a FlatSum hold it exactly, so it needs no Int of its own.
inline constexpr double flat_ints_max = 0x1p52;

struct FlatSum {
  data::FloatPair pair;
  std::uint64_t count : 55;                                    // For a spilled sum, this is its index in their list.
  std::uint64_t places_code : data::DecimalPlaces::code_bits;  // It is 0 until there are Floats.
  std::uint64_t has_floats : 1, is_spilled : 1;
  std::uint64_t has_items : 1;  // Missing cells count here.
  std::uint64_t unused : 1;

  data::DecimalPlaces places() const {
    return has_floats ? data::DecimalPlaces(places_code) : data::DecimalPlaces::of_integers();
  }

  // Each returns false and changes nothing if the sum has to be spilled first.
  [[gnu::always_inline]] bool add(const FlatSum& more) {
    data::FloatPair sum = pair;
    const auto [high, low] = more.pair;
    if (is_spilled || more.is_spilled || !sum.try_add(high) || (low != 0 && !sum.try_add(low))) return false;
    if (!has_floats && !more.has_floats && std::max(std::abs(sum.high), std::abs(high)) >= flat_ints_max) return false;
    data::DecimalPlaces most = places();
    most.add(more.places());
    pair = sum;
    count += more.count;
    has_floats |= more.has_floats;
    places_code = has_floats ? most.code() : 0;
    return true;
  }
  // Changing one bit field after another would make each wait for the store before it.
  [[gnu::always_inline]] bool add_item(types::TypeKind kind, vm::Slot x) {
    constexpr auto bits_of = [](const FlatSum& sum) { return std::bit_cast<std::array<vm::Slot, 3>>(sum)[2]; };
    const bool is_float = kind == types::TypeKind::float_;
    const double number = is_float ? vm::float_of(x) : static_cast<double>(static_cast<std::int64_t>(x));
    if ((!is_float && kind != types::TypeKind::int_) || is_spilled) return false;
    if (!is_float && !has_floats) {
      if (std::abs(pair.high) + std::abs(number) >= flat_ints_max) return false;
      pair.high += number;  // Nothing is rounded.
    } else if (!pair.try_add(number)) {
      return false;
    }
    if (is_float) {
      data::DecimalPlaces most = places();
      most.add(number);
      if (most.code() != places_code) [[unlikely]]
        places_code = most.code();
    }
    const vm::Slot bits = (bits_of(*this) + bits_of({.count = 1})) | bits_of({.has_floats = is_float, .has_items = 1});
    std::memcpy(reinterpret_cast<char*>(this) + sizeof pair, &bits, sizeof bits);
    return true;
  }
  [[gnu::always_inline]] bool add_cell(vm::Slot x) {
    return vm::is_missing_number(x) || (!vm::loses_cents(x) && add_item(vm::held(x).type->kind, vm::held(x).value));
  }
  // REQUIRES: it is not spilled.
  RunningSum widened() const {
    if (count == 0) return {};
    return {{},
            has_floats ? RunningSum::Kind::floats : RunningSum::Kind::ints,
            static_cast<std::uint32_t>(places_code),
            static_cast<std::int64_t>(count),
            has_floats ? 0 : static_cast<std::int64_t>(pair.high),
            static_cast<std::uint64_t>(2 * flat_ints_max),
            pair,
            0,
            0};
  }
};

}  // namespace m31::dataflow
