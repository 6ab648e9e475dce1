#include "kernel/vm/moment_ops.h"

#include "kernel/calendar/zone.h"
#include "kernel/data/moment.h"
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

std::optional<std::int64_t> part_of_time(Held x, std::string_view name) {
  if (!data::is_time(x.type)) return std::nullopt;
  const auto divided_down = [](std::int64_t a, std::int64_t b) { return a / b - (a % b < 0 ? 1 : 0); };
  std::int64_t seconds = divided_down(moment_field(x, 0), ns_per_second);
  if (const auto zone = calendar::Zone::find(text_of(field_slot(x.value, 1)))) seconds += zone->at(seconds).offset_s;
  const std::int64_t days = divided_down(seconds, data::seconds_per_day), rest = seconds - days * data::seconds_per_day;
  const data::CivilDay date = data::CivilDay::of_number(days);
  const std::pair<std::string_view, std::int64_t> parts[] = {{"year", date.year},        {"month", date.month},
                                                             {"day", date.day},          {"hour", rest / 3600},
                                                             {"minute", rest / 60 % 60}, {"second", rest % 60}};
  for (const auto& [each, value] : parts)
    if (each == name) return value;
  return std::nullopt;
}

}  // namespace m31::vm
