#include "kernel/dataflow/sorting/key_bytes.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <ranges>

#include "kernel/base/cancel.h"
#include "kernel/data/moment.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/outlier.h"
#include "kernel/vm/spelt_number.h"
#include "kernel/vm/value_ops.h"

namespace m31::dataflow {
namespace {

using types::Type;
using types::TypeKind;

constexpr vm::Slot end_of_items = 0, one_more_item = 1;
constexpr double exact_integer_max = 0x1p53;

void append_big_endian(std::uint64_t number, std::size_t bytes, RecordBytes& to) {
  if (bytes > 0) to.add(std::byteswap(number << (64 - 8 * bytes)), bytes);
}

// The first byte says the sign and the length, so small numbers are short.
void append_key_int(std::int64_t number, RecordBytes& to) {
  const auto bits = static_cast<std::uint64_t>(number);
  const std::size_t bytes = (std::bit_width(number < 0 ? ~bits : bits) + 7) / 8;
  to.add_byte(number < 0 ? 0x7f - bytes : 0x80 + bytes);
  append_big_endian(bits, bytes, to);
}

// The two zeros are equal, and NaN comes last.
void append_key_float(double number, RecordBytes& to) {
  const std::uint64_t sign = std::uint64_t{1} << 63, bits = vm::slot_of_float(number == 0 ? 0.0 : number);
  append_big_endian(std::isnan(number) ? ~std::uint64_t{0} : (bits & sign) != 0 ? ~bits : bits | sign, sizeof bits, to);
}

// Integers and Floats are compared by their exact values. The last byte puts a numeral after the number that it spells.
void append_key_parts(const vm::NumberKey& number, RecordBytes& to, bool is_numeral = false) {
  append_key_float(number.below, to);
  if (std::fabs(number.below) >= 0x1p63) append_big_endian(static_cast<std::uint64_t>(number.rest >> 16), 8, to);
  if (std::fabs(number.below) >= exact_integer_max) append_big_endian(static_cast<std::uint16_t>(number.rest), 2, to);
  to.add_byte(is_numeral);
}

void append_key_number(vm::Held x, RecordBytes& to) {
  const auto whole = static_cast<std::int64_t>(x.value);
  const double real = x.type->kind == TypeKind::int_ ? static_cast<double>(whole) : vm::float_of(x.value);
  const bool is_rounded = x.type->kind == TypeKind::int_ && std::fabs(real) >= exact_integer_max;
  append_key_parts(is_rounded ? vm::NumberKey::of_integer(whole) : vm::NumberKey{real}, to);
}

// A date comes before the times of its day in UTC.
void append_key_day(const data::CivilDay& day, bool is_time, RecordBytes& to) {
  for (const std::int64_t part : {day.year, day.month, day.day}) append_key_int(part, to);
  to.add_byte(is_time);
}

template <class Nanoseconds>
void append_key_time(Nanoseconds at, RecordBytes& to) {
  constexpr std::int64_t ns_per_day = data::seconds_per_day * 1'000'000'000;
  const auto days = static_cast<std::int64_t>(at / ns_per_day), rest = static_cast<std::int64_t>(at % ns_per_day);
  append_key_day(data::CivilDay::of_number(rest < 0 ? days - 1 : days), true, to);
  append_key_int(rest < 0 ? rest + ns_per_day : rest, to);
}

void append_key_moment(vm::Held x, RecordBytes& to) {
  const auto field = [&](std::uint32_t i) { return static_cast<std::int64_t>(vm::field_slot(x.value, i)); };
  data::is_time(x.type) ? append_key_time(field(0), to) : append_key_day({field(0), field(1), field(2)}, false, to);
}

// The usual kinds take one byte. Any other one takes the byte between its neighbours, and its text.
RecordBytes kind_bytes_of(std::string_view text) {
  constexpr std::string_view usual[] = {"Bool", "Duration", "Int", "List", "Map", "String", "time.Date"};
  static_assert(std::ranges::is_sorted(usual));
  const auto* const found = std::ranges::lower_bound(usual, text);
  const bool is_usual = found != std::end(usual) && *found == text;
  RecordBytes bytes;
  bytes.add_byte(2 * (found - usual) + (is_usual ? 2 : 1));
  if (!is_usual) append_key_text(text, bytes);
  return bytes;
}
RecordBytes kind_bytes_of(const Type* type) {
  return kind_bytes_of(data::is_moment(type) ? "time.Date" : vm::order_text(type));
}

void append_key_outlier(const vm::Outlier& x, RecordBytes& to) {
  to.add_text(kind_bytes_of(x.order_text()).view());
  x.is_moment ? append_key_time(x.value, to) : append_key_parts(vm::NumberKey::of_integer(x.value), to);
}

}  // namespace

// It ends in two zeros, and a zero in the text is followed by 0xff.
void append_key_text(std::string_view text, RecordBytes& to) {
  for (std::size_t zero = 0; (zero = text.find('\0')) != std::string_view::npos; text.remove_prefix(zero + 1)) {
    to.add_text(text.substr(0, zero + 1));
    to.add_byte(0xff);
  }
  to.add_text(text);
  to.add(std::uint16_t{0});
}

void KeyBytes::append_kind(const Type* type, RecordBytes& to) {
  static const char of_numbers = kind_bytes_of(types::basic(TypeKind::int_)).view()[0],
                    of_strings = kind_bytes_of(types::basic(TypeKind::string)).view()[0];
  if (type->kind == TypeKind::none) {
    to.add_byte(0);
  } else if (type->kind == TypeKind::int_ || type->kind == TypeKind::float_ || type->kind == TypeKind::string) {
    to.add(type->kind == TypeKind::string ? of_strings : of_numbers);
  } else {
    if (std::exchange(last_type_, type) != type) last_kind_ = kind_bytes_of(type);
    to.add_text(last_kind_.view());
  }
}

void KeyBytes::push_parts(vm::Held x, bool is_in_any, RecordBytes& to) {
  const auto push = [&](const Type* type, vm::Slot value) { pending_.push_back({{type, value}, is_in_any}); };
  if (x.type->kind == TypeKind::list) {
    push(nullptr, end_of_items);
    for (std::size_t i = vm::list_count(x.value); i-- > 0; push(nullptr, one_more_item))
      push(x.type->args[0], vm::list_at(x.value, i));
  } else if (x.type->kind == TypeKind::map) {
    std::vector<vm::MapEntry> entries;
    std::ranges::copy_if(vm::entries_of(x.value), std::back_inserter(entries), &vm::MapEntry::hash);
    std::ranges::stable_sort(
        entries, [&](const auto& a, const auto& b) { return vm::compare(x.type->args[0], a.key, b.key) < 0; });
    push(nullptr, end_of_items);
    for (const vm::MapEntry& entry : std::views::reverse(entries)) {
      push(x.type->args[1], entry.value);
      push(x.type->args[0], entry.key);
      push(nullptr, one_more_item);
    }
  } else {
    const std::uint32_t first = vm::is_sum(x.type) ? 1 : 0, tag = first > 0 ? vm::field_slot(x.value, 0) : 0;
    if (first > 0) append_key_int(tag, to);
    const auto fields = vm::compared_fields(x.type, tag);
    for (std::uint32_t i = fields.size(); i-- > 0;) push(fields[i], vm::field_slot(x.value, first + i));
  }
}

// Returns false if the value has the same bytes as in the plain order. Those begin with a kind from 1 to 15.
bool KeyBytes::append_ranked(vm::Unboxed x, RecordBytes& to) const {
  const vm::KeyRank rank = vm::rank_of(x);
  if (rank == vm::KeyRank::value) {
    const auto whole = vm::exact_whole(x.box);
    if (whole) append_key_outlier({false, *whole}, to);
    return whole.has_value();
  }
  const bool is_string = rank == vm::KeyRank::string;
  if (order_ == vm::KeyOrder::nulls_last)
    to.add_byte(is_string ? 0xfe : 0xff);
  else
    append_big_endian(is_string ? 1 : 0, 2, to);
  if (is_string) append_key_text(vm::text_of(x.value), to);
  return true;
}

void KeyBytes::append_outermost(vm::Held declared, bool is_in_any, RecordBytes& to) {
  if (vm::is_boxed(declared.type) && vm::is_outlier(declared.value)) [[unlikely]]
    if (const auto outlier = vm::Outlier::in(declared.value)) return append_key_outlier(*outlier, to);
  is_in_any |= vm::is_boxed(declared.type);
  const vm::Unboxed x = vm::unboxed(declared.type, declared.value);
  if (vm::is_numeral(x.box)) {
    append_kind(types::basic(TypeKind::int_), to);
    append_key_parts(vm::NumberKey::of_numeral(vm::text_of(x.value)), to, true);
    return append_key_text(vm::text_of(x.value), to);
  }
  if (is_in_any && order_ != vm::KeyOrder::plain && append_ranked(x, to)) return;
  if (is_in_any) append_kind(x.type, to);
  switch (x.type->kind) {
    case TypeKind::int_:
      return is_in_any ? append_key_number(x, to) : append_key_int(static_cast<std::int64_t>(x.value), to);
    case TypeKind::float_:
      return is_in_any ? append_key_number(x, to) : append_key_float(vm::float_of(x.value), to);
    case TypeKind::boolean:
    case TypeKind::duration:
      return append_key_int(static_cast<std::int64_t>(x.value), to);
    case TypeKind::string:
    case TypeKind::bytes:
      return append_key_text(vm::text_of(x.value), to);
    case TypeKind::named:
      return is_in_any && data::is_moment(x.type) ? append_key_moment(x, to) : push_parts(x, is_in_any, to);
    case TypeKind::range:
    case TypeKind::tuple:
    case TypeKind::record:
    case TypeKind::list:
    case TypeKind::map:
      return push_parts(x, is_in_any, to);
    default:  // Functions have no order that would last, so they count as equal.
      if (x.type->is_ref && vm::object(x.value)->kind() == vm::ObjectKind::handle)
        append_big_endian(vm::as<vm::Handle>(x.value)->object->identity(), sizeof(std::uint64_t), to);
  }
}

void KeyBytes::append(vm::Held key, RecordBytes& to, vm::KeyOrder order) {
  order_ = order;
  pending_.clear();
  append_outermost(key, false, to);
  while (!pending_.empty()) {
    const Pending next = pending_.back();
    pending_.pop_back();
    cancellable_work(sizeof next, to.size());
    if (next.value.type)
      append_outermost(next.value, next.is_in_any, to);
    else
      to.add_byte(next.value.value);
  }
}

}  // namespace m31::dataflow
