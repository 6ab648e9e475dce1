// Numbers as text of a certain form, and back.
#include <charconv>
#include <cmath>
#include <string>

#include "kernel/base/utf8.h"
#include "kernel/data/decimal.h"
#include "kernel/vm/fast_paths.h"
#include "kernel/vm/fibril.h"
#include "kernel/words/streams/native_state.h"

namespace m31::words {
namespace {

constexpr std::int64_t digits_max = 300;

NativeStatus text(NativeCall& call, std::string_view made) { return done(call, vm::make_string(call.heap, made)); }

// The sign of a NaN means nothing, and the same operation gives it one on x86-64 and none on arm64.
double printed_float(vm::Slot slot) { return std::isnan(vm::float_of(slot)) ? NAN : vm::float_of(slot); }

// args: number, digits after the point.
template <bool is_text>
NativeStatus to_places(NativeCall& call) {
  const auto digits = static_cast<std::int64_t>(call.args[1]);
  if (digits < 0 || digits > digits_max)
    return call.raise(ErrorKind::value_error, std::string(is_text ? "fixed" : "round") + " requires from 0 to " + std::to_string(digits_max) + " digits, not " + std::to_string(digits));
  const double x = printed_float(call.args[0]);
  return is_text ? text(call, data::with_places(x, digits)) : done(call, vm::slot_of_float(data::rounded_to_places(x, digits)));
}

std::int64_t fast_to_places(vm::Stepper&, Slot& result, Slot x, Slot digits, Slot) noexcept {
  if (digits > digits_max) return 0;
  result = vm::slot_of_float(data::rounded_to_places(printed_float(x), digits));
  return 1;
}

// args: number, significant digits after the first.
NativeStatus scientific(NativeCall& call) {
  const auto digits = static_cast<std::int64_t>(call.args[1]);
  if (digits < 0 || digits > digits_max)
    return call.raise(ErrorKind::value_error, "scientific requires from 0 to " + std::to_string(digits_max) + " digits, not " + std::to_string(digits));
  char out[1024];
  const auto end = std::to_chars(out, out + sizeof out, printed_float(call.args[0]), std::chars_format::scientific, static_cast<int>(digits)).ptr;
  return text(call, {out, static_cast<std::size_t>(end - out)});
}

bool is_base(std::int64_t base) { return base >= 2 && base <= 36; }
NativeStatus refuse_base(NativeCall& call, std::int64_t base) {
  return call.raise(ErrorKind::value_error, "the base must be from 2 to 36, not " + std::to_string(base));
}

NativeStatus in_base(NativeCall& call) {
  const auto base = static_cast<std::int64_t>(call.args[1]);
  if (!is_base(base)) return refuse_base(call, base);
  char out[80];
  const auto end = std::to_chars(out, out + sizeof out, static_cast<std::int64_t>(call.args[0]), static_cast<int>(base)).ptr;
  return text(call, {out, static_cast<std::size_t>(end - out)});
}

NativeStatus parse_base(NativeCall& call) {
  const auto base = static_cast<std::int64_t>(call.args[1]);
  if (!is_base(base)) return refuse_base(call, base);
  std::string_view given = trim(vm::text_of(call.args[0]));
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(given.data(), given.data() + given.size(), number, static_cast<int>(base));
  const std::string shown = "\"" + std::string(given.substr(0, 40)) + "\"";
  if (error == std::errc::result_out_of_range) return call.raise(ErrorKind::value_error, shown + " is too large for Int");
  if (error != std::errc() || end != given.data() + given.size())
    return call.raise(ErrorKind::value_error, shown + " is not a valid Int in base " + std::to_string(base));
  return done(call, static_cast<Slot>(number));
}

constexpr vm::NativeEntry format_entries[] = {
    {"fixed.float", to_places<true>},
    {.name = "round.places", .function = to_places<false>, .fast_path = vm::for_all_types<fast_to_places>},
    {"scientific.float", scientific},
    {"base.int", in_base},
    {"parse.base", parse_base},
};

}  // namespace
}  // namespace m31::words

namespace m31::vm {
extern const NativeTable format_natives;
const NativeTable format_natives = words::format_entries;
}  // namespace m31::vm
