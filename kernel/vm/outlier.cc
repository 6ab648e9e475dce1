#include "kernel/vm/outlier.h"

#include <charconv>
#include <cmath>
#include <string>

#include "kernel/data/moment.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/moment_ops.h"
#include "kernel/vm/spelt_number.h"
#include "kernel/vm/value_ops.h"

namespace m31::vm {
namespace {

constexpr __int128 day_ns = __int128{data::seconds_per_day} * 1'000'000'000, infinity_ns = day_ns << 40;

std::optional<__int128> read_wide_integer(std::string_view text) {
  const int sign = text.starts_with('-') ? -1 : 1;
  text.remove_prefix(sign < 0 ? 1 : 0);
  __int128 value = 0;
  for (const char c : text)
    if (c < '0' || c > '9' || __builtin_mul_overflow(value, 10, &value) ||
        __builtin_add_overflow(value, sign * (c - '0'), &value))
      return std::nullopt;
  return text.empty() ? std::nullopt : std::optional(value);
}

// The usual readers get the rest of the text after a leap year that they can hold.
std::optional<__int128> read_distant_moment(std::string_view text) {
  constexpr std::size_t day_bytes = 10;
  std::int32_t year = 0;
  const auto [rest, error] = std::from_chars(text.begin(), text.end(), year);
  std::string near = "2000" + std::string(rest, text.end());
  const auto day = data::read_iso_day(std::string_view(near).substr(0, day_bytes));
  if (error != std::errc() || !day) return std::nullopt;
  const __int128 midnight = data::CivilDay{year, day->month, day->day}.number() * day_ns;
  if (near.size() == day_bytes) return midnight;
  near[day_bytes] = 'T';
  // DuckDB leaves out the zone, or the minutes of its offset.
  for (const char* const ending : {"", "Z", ":00"})
    if (const auto time = data::read_iso_time(near + ending))
      return midnight + time->items[0].integer - day->number() * day_ns;
  return std::nullopt;
}

int order_of_wide(__int128 a, __int128 b) { return a < b ? -1 : a > b ? 1 : 0; }

std::optional<int> order_against(Outlier a, Unboxed b) {
  if (const auto other = Outlier::in(b.box))
    return a.is_moment == other->is_moment ? std::optional(order_of_wide(a.value, other->value)) : std::nullopt;
  if (a.is_moment)
    return data::is_moment(b.type) ? std::optional(order_of_wide(a.value, utc_nanoseconds(b))) : std::nullopt;
  if (b.type->kind == types::TypeKind::int_) return order_of_wide(a.value, static_cast<std::int64_t>(b.value));
  if (b.type->kind != types::TypeKind::float_) return std::nullopt;
  const double real = float_of(b.value);
  return std::fabs(real) < 0x1p127 ? order_of_wide(a.value, static_cast<__int128>(real)) : real < 0 ? 1 : -1;
}

std::optional<NumberKey> number_key_of(Unboxed x) {
  if (is_numeral(x.box)) return NumberKey::of_numeral(text_of(x.value));
  if (const auto whole = exact_whole(x.box)) return NumberKey::of_integer(*whole);
  if (const auto outlier = Outlier::in(x.box); outlier && !outlier->is_moment)
    return NumberKey::of_integer(outlier->value);
  if (x.type->kind == types::TypeKind::int_) return NumberKey::of_integer(static_cast<std::int64_t>(x.value));
  return x.type->kind == types::TypeKind::float_ ? std::optional(NumberKey{float_of(x.value)}) : std::nullopt;
}

}  // namespace

std::optional<Outlier> Outlier::read(std::string_view text) {
  if (text == "infinity" || text == "-infinity") return Outlier{true, text[0] == '-' ? -infinity_ns : infinity_ns};
  if (const auto integer = read_wide_integer(text)) return Outlier{false, *integer};
  const auto moment = read_distant_moment(text);
  return moment ? std::optional(Outlier{true, *moment}) : std::nullopt;
}

std::optional<Outlier> Outlier::in(Slot boxed) {
  if (!is_outlier(boxed) || held(boxed).type->kind != types::TypeKind::string) return std::nullopt;
  return read(text_of(held(boxed).value));
}

std::optional<int> compare_outlier_values(Unboxed a, Unboxed b) {
  if (is_numeral(a.box) && is_numeral(b.box)) return compare_numerals(text_of(a.value), text_of(b.value));
  if (is_numeral(a.box) || is_numeral(b.box)) {
    const auto x = number_key_of(a), y = number_key_of(b);
    return x && y ? std::optional(x->compare(*y)) : std::nullopt;
  }
  if (const auto first = Outlier::in(a.box)) return order_against(*first, b);
  const auto second = Outlier::in(b.box);
  const auto order = second ? order_against(*second, a) : std::nullopt;
  return order ? std::optional(-*order) : std::nullopt;
}

std::optional<int> compare_outliers(Unboxed a, Unboxed b) {
  if (const auto order = compare_outlier_values(a, b))
    return *order != 0 ? *order : int{is_numeral(a.box)} - int{is_numeral(b.box)};
  const auto kind_of = [](Unboxed x) {
    const auto outlier = is_numeral(x.box) ? Outlier() : Outlier::in(x.box);
    return outlier                                 ? std::string(outlier->order_text())
           : x.type->kind == types::TypeKind::none ? ""
                                                   : order_text(x.type);
  };
  const int order = kind_of(a).compare(kind_of(b));
  return order != 0 ? std::optional(order) : std::nullopt;
}

}  // namespace m31::vm
