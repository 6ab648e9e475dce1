// The native functions behind time.parse, time.parseAs and time.format (share/m31/time.m31).
#include <cstring>

#include "kernel/data/time_layout.h"
#include "kernel/vm/ops.h"
#include "kernel/words/streams/native_state.h"

namespace m31::words {
namespace {

constexpr std::size_t layout_bytes_max = std::size_t{1} << 20;

// Returns a time._Parts, whose first field says whether there are any.
NativeStatus done_with_parts(NativeCall& call, const std::optional<data::TimeParts>& found) {
  static const data::TimeParts none;
  const data::TimeParts& parts = found ? *found : none;
  // The name lies in an argument, which may move.
  const std::string name(parts.zone_name);
  const vm::Root zone(call.heap, vm::make_string(call.heap, parts.zone));
  const vm::Root zone_name(call.heap, name == parts.zone ? zone.get() : vm::make_string(call.heap, name));
  const Slot record = vm::make_record(call.heap, call.result_type, 0);
  vm::field_slot(record, 0) = found.has_value();
  vm::share(vm::field_slot(record, 1) = zone.get());
  vm::share(vm::field_slot(record, 2) = zone_name.get());
  std::memcpy(&vm::field_slot(record, 3), &parts.numbers, sizeof parts.numbers);
  return done(call, record);
}

// args: a text, whether it may have a time of day.
NativeStatus iso_parts(NativeCall& call) {
  return done_with_parts(call, data::read_iso_parts(vm::text_of(call.args[0]), call.args[1] != 0));
}

bool check_layout_size(NativeCall& call) {
  const std::size_t size = vm::text_of(call.args[1]).size();
  spent(call, size);
  return size <= layout_bytes_max || (call.raise(ErrorKind::limit_exceeded, "a layout may have at most 1 MiB"), false);
}

// args: a text, a layout.
NativeStatus layout_parts(NativeCall& call) {
  if (!check_layout_size(call)) return NativeStatus::raised;
  const auto parts = data::read_time_parts(vm::text_of(call.args[0]), vm::text_of(call.args[1]));
  return parts ? done_with_parts(call, *parts) : call.raise(ErrorKind::value_error, parts.error());
}

// args: a time.Date, a layout, the nanoseconds since its midnight, the offset in seconds, the zone's abbreviation.
NativeStatus format_wall_time(NativeCall& call) {
  constexpr std::int64_t ns_per_s = 1'000'000'000;
  if (!check_layout_size(call)) return NativeStatus::raised;
  const auto field = [&](std::uint32_t i) { return static_cast<std::int64_t>(vm::field_slot(call.args[0], i)); };
  const auto ns = static_cast<std::int64_t>(call.args[2]), offset_s = static_cast<std::int64_t>(call.args[3]);
  const auto text = data::format_time(
      {{field(0), field(1), field(2)}, ns / ns_per_s, ns % ns_per_s, offset_s, vm::text_of(call.args[4])},
      vm::text_of(call.args[1]));
  return text ? done(call, vm::make_string(call.heap, *text)) : call.raise(ErrorKind::value_error, text.error());
}

constexpr vm::NativeEntry time_entries[] = {
    {"time.isoParts", iso_parts}, {"time.parts", layout_parts}, {"time.format", format_wall_time}};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable time_natives;
const NativeTable time_natives = words::time_entries;
}  // namespace m31::vm
