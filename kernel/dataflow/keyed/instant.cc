#include "kernel/dataflow/keyed/instant.h"

#include <algorithm>
#include <cmath>

#include "kernel/data/moment_spelling.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/spelt_number.h"

namespace m31::dataflow {
namespace {

using types::TypeKind;

// A date such as 9999-12-31 is too far away for an Int of nanoseconds.
Instant instant_at(const data::CivilDay& day, std::int64_t second, std::int64_t nanosecond) {
  const __int128 ns = (__int128{day.number()} * data::seconds_per_day + second) * 1'000'000'000 + nanosecond;
  if (ns == static_cast<std::int64_t>(ns))
    return {InstantKind::moment, {types::basic(TypeKind::int_), static_cast<vm::Slot>(ns)}};
  return {InstantKind::moment, {types::basic(TypeKind::float_), vm::slot_of_float(static_cast<double>(ns))}};
}

Instant instant_of_text(vm::Slot boxed, std::string_view text) {
  if (vm::is_doubtful(boxed)) return {InstantKind::unfit};
  const auto spelt = data::SpeltMoment::of(text);
  if (!spelt || spelt->needs_request()) {
    const auto number = vm::spelt_number(boxed);
    return number ? Instant{InstantKind::number, *number} : Instant{InstantKind::unfit};
  }
  data::DayOrderVote vote;
  if (spelt->is_open()) vote.add(*spelt);
  const auto day = spelt->civil_day(vote.order());
  if (!day) return {InstantKind::unfit};
  return instant_at(*day, spelt->second_of_day - spelt->offset_s.value_or(0), spelt->nanosecond);
}

}  // namespace

Instant Instant::of(vm::Slot boxed) {
  if (vm::is_missing_number(boxed)) return {};
  const vm::Held x = vm::held(boxed);
  const types::Type* const integer = types::basic(TypeKind::int_);
  if (x.type->kind == TypeKind::float_ && std::isnan(vm::float_of(x.value))) return {};
  if (x.type->kind == TypeKind::int_ || x.type->kind == TypeKind::float_) return {InstantKind::number, x};
  if (x.type->kind == TypeKind::duration) return {InstantKind::duration, {integer, x.value}};
  if (x.type->kind == TypeKind::string) return instant_of_text(boxed, vm::text_of(x.value));
  if (!data::is_moment(x.type)) return {InstantKind::unfit};
  if (data::is_time(x.type)) return {InstantKind::moment, {integer, vm::field_slot(x.value, 0)}};
  const auto field = [&](std::uint32_t i) { return static_cast<std::int64_t>(vm::field_slot(x.value, i)); };
  return instant_at({field(0), field(1), field(2)}, 0, 0);
}

ExactNumber ExactNumber::of(vm::Held number) {
  if (number.type->kind != TypeKind::float_) return {static_cast<std::int64_t>(number.value), 0};
  const double real = vm::float_of(number.value);
  if (!(real >= -0x1p63 && real < 0x1p63)) return {real < 0 ? INT64_MIN : INT64_MAX, real};
  return {static_cast<std::int64_t>(real), real - std::trunc(real)};
}

}  // namespace m31::dataflow
