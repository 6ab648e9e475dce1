// Arithmetic and order of dates and times that an Any holds. Where their types are known, share/m31/time.m31 does this.
#pragma once

#include <optional>
#include <string_view>

#include "kernel/data/moment.h"
#include "kernel/vm/held.h"

namespace m31::vm {

// Orders two dates or times, in any combination. A date is its midnight in the zone of the time it is compared with.
int compare_moments(Held a, Held b);
// The same with midnight in UTC, which is a total order.
int compare_moments_in_utc(Held a, Held b);
__int128 utc_nanoseconds(Held moment);  // They are counted from 1970.

// This is what a calendar and a clock show in the zone of a time. A date has no clock.
struct WallTime {
  data::CivilDay day;
  std::optional<std::int64_t> second_of_day;

  static std::optional<WallTime> of(Held x);
  // Returns a part such as `hour` or `weekday` as an Any, or nothing if there is no such part.
  std::optional<Slot> part(Heap& heap, std::string_view name) const;
};

// Computes `a + b` or `a - b` as the result of the call. Returns nothing if there is no such operation.
std::optional<NativeStatus> moment_binary(NativeCall& call, std::string_view op, Held a, Held b);

}  // namespace m31::vm
