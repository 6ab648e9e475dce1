#include "kernel/vm/moment_ops.h"

#include "kernel/calendar/zone.h"
#include "kernel/data/time_layout.h"
#include "kernel/types/date_type.h"
#include "kernel/vm/ops.h"

namespace m31::vm {

using types::TypeKind;

namespace {

using Nanoseconds = __int128;  // A date may lie outside the range of a time.
constexpr std::int64_t ns_per_second = 1'000'000'000, ns_per_day = data::seconds_per_day * ns_per_second;

std::int64_t moment_field(Held x, std::uint32_t i) { return static_cast<std::int64_t>(field_slot(x.value, i)); }

std::int64_t day_number(Held date) {
  return data::CivilDay{moment_field(date, 0), moment_field(date, 1), moment_field(date, 2)}.number();
}

// `beside` provides the zone for a date if it is a time.
Nanoseconds instant_of(Held x, Held beside) {
  if (data::is_time(x.type)) return moment_field(x, 0);
  std::int64_t seconds = day_number(x) * data::seconds_per_day;
  if (data::is_time(beside.type) && std::abs(seconds) < INT64_MAX / ns_per_second)
    if (const auto zone = calendar::Zone::find(text_of(field_slot(beside.value, 1))))
      seconds -= zone->offset_of_local(seconds);
  return Nanoseconds{seconds} * ns_per_second;
}

int sign_of(Nanoseconds difference) { return difference < 0 ? -1 : difference > 0 ? 1 : 0; }

NativeStatus out_of_range(NativeCall& call) {
  return call.raise(ErrorKind::overflow, "the result is outside the range of dates, times and durations");
}

NativeStatus boxed_number(NativeCall& call, TypeKind kind, Nanoseconds value) {
  if (value != static_cast<std::int64_t>(value)) return out_of_range(call);
  return done(call, make_box(call.heap, types::basic(kind)->id, static_cast<Slot>(value), false));
}

NativeStatus shifted_time(NativeCall& call, Held time, Nanoseconds by) {
  const Nanoseconds at = moment_field(time, 0) + by;
  if (at != static_cast<std::int64_t>(at)) return out_of_range(call);
  const Root zone(call.heap, field_slot(time.value, 1));
  share(zone.get());
  const Slot made = make_record(call.heap, time.type, 0);
  field_slot(made, 0) = static_cast<Slot>(at);
  field_slot(made, 1) = zone.get();
  return done(call, make_box(call.heap, time.type->id, made, true));
}

NativeStatus shifted_date(NativeCall& call, Held date, Nanoseconds days) {
  constexpr std::int64_t days_max = std::int64_t{366} * 1'000'000;
  const Nanoseconds number = day_number(date) + days;
  if (number > days_max || number < -days_max) return out_of_range(call);
  const Slot made = build(call.heap, date.type, data::CivilDay::of_number(static_cast<std::int64_t>(number)).datum());
  return done(call, make_box(call.heap, date.type->id, made, true));
}

}  // namespace

int compare_moments(Held a, Held b) { return sign_of(instant_of(a, b) - instant_of(b, a)); }
int compare_moments_in_utc(Held a, Held b) { return sign_of(instant_of(a, a) - instant_of(b, b)); }
__int128 utc_nanoseconds(Held moment) { return instant_of(moment, moment); }

std::optional<NativeStatus> moment_binary(NativeCall& call, std::string_view op, Held a, Held b) {
  if (op == "+" && !data::is_moment(a.type)) std::swap(a, b);
  if ((op != "+" && op != "-") || !data::is_moment(a.type)) return std::nullopt;
  const bool is_time = data::is_time(a.type);
  if (data::is_moment(b.type)) {
    if (op == "+") return std::nullopt;
    if (!is_time && a.type == b.type) return boxed_number(call, TypeKind::int_, day_number(a) - day_number(b));
    return boxed_number(call, TypeKind::duration, instant_of(a, b) - instant_of(b, a));
  }
  const Nanoseconds by = Nanoseconds{static_cast<std::int64_t>(b.value)} * (op == "+" ? 1 : -1);
  if (b.type->kind == TypeKind::int_ && !is_time) return shifted_date(call, a, by);
  if (b.type->kind != TypeKind::duration) return std::nullopt;
  if (is_time) return shifted_time(call, a, by);
  return by % ns_per_day == 0 ? std::optional(shifted_date(call, a, by / ns_per_day)) : std::nullopt;
}

std::optional<WallTime> WallTime::of(Held x) {
  if (!data::is_moment(x.type)) return std::nullopt;
  if (!data::is_time(x.type)) return WallTime{data::CivilDay::of_number(day_number(x)), std::nullopt};
  const auto divided_down = [](std::int64_t a, std::int64_t b) { return a / b - (a % b < 0 ? 1 : 0); };
  std::int64_t seconds = divided_down(moment_field(x, 0), ns_per_second);
  if (const auto zone = calendar::Zone::find(text_of(field_slot(x.value, 1)))) seconds += zone->at(seconds).offset_s;
  const std::int64_t days = divided_down(seconds, data::seconds_per_day);
  return WallTime{data::CivilDay::of_number(days), seconds - days * data::seconds_per_day};
}

std::optional<Slot> WallTime::part(Heap& heap, std::string_view name) const {
  const types::Type* const integer = types::basic(TypeKind::int_);
  const auto number = [&](std::int64_t value) { return make_box(heap, integer->id, static_cast<Slot>(value), false); };
  const auto boxed = [&](const types::Type* type, const data::Datum& value) {
    return make_box(heap, type->id, build(heap, type, value), true);
  };
  const auto text = [&](std::string_view value) {
    return boxed(types::basic(TypeKind::string), data::Datum::of_text(value));
  };
  const auto day_of_year = [](data::CivilDay of) { return of.number() - data::CivilDay{of.year, 1, 1}.number() + 1; };
  if (name == "year") return number(day.year);
  if (name == "month") return number(day.month);
  if (name == "day") return number(day.day);
  if (second_of_day && name == "hour") return number(*second_of_day / 3600);
  if (second_of_day && name == "minute") return number(*second_of_day / 60 % 60);
  if (second_of_day && name == "second") return number(*second_of_day % 60);
  if (name == "quarter") return number((day.month + 2) / 3);
  if (name == "weekday") return number(day.weekday());
  if (name == "yearDay") return number(day_of_year(day));
  if (name == "weekdayName") return text(data::english_weekdays[day.weekday() - 1]);
  if (name == "monthName") return text(data::english_months[day.month - 1]);
  if (name == "date" && types::date_type()) return boxed(types::date_type(), day.datum());
  if (name != "week") return std::nullopt;
  const data::CivilDay thursday = data::CivilDay::of_number(day.number() + 4 - day.weekday());
  return boxed(types::tuple_of(std::vector{integer, integer}),
               data::Datum::of_items(
                   {data::Datum::of_int(thursday.year), data::Datum::of_int((day_of_year(thursday) + 6) / 7)}));
}

}  // namespace m31::vm
