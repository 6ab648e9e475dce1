#include "kernel/dataflow/keyed/join_keys.h"

#include <algorithm>
#include <bit>

#include "kernel/base/strings.h"
#include "kernel/data/moment_spelling.h"
#include "kernel/vm/held_errors.h"
#include "kernel/vm/moment_ops.h"
#include "kernel/vm/spelt_number.h"
#include "kernel/vm/value_ops.h"

namespace m31::dataflow {
namespace {

using types::TypeKind;
using vm::Slot;
using vm::Unboxed;

constexpr unsigned key_levels_max = 4;

// Walks over the parts of two keys side by side. A tuple or record is only taken apart if both have the same fields.
template <class Visit>
void visit_key_parts(Unboxed a, Unboxed b, Visit& visit, std::uint32_t& bit, unsigned levels_left) {
  const bool has_parts = a.type->kind == TypeKind::tuple || a.type->kind == TypeKind::record ||
                         (a.type->kind == TypeKind::named && !vm::is_sum(a.type) && !data::is_moment(a.type));
  const auto have_same_fields = [&] {
    return a.type->kind == b.type->kind && a.type->decl == b.type->decl && a.type->args.size() == b.type->args.size() &&
           std::ranges::equal(a.type->names, b.type->names);
  };
  if (!has_parts || levels_left == 0 || (a.type != b.type && !have_same_fields())) {
    visit(a, b, bit);
    bit = std::rotl(bit, 1);
    return;
  }
  const auto of_a = vm::field_types(a.type, 0), of_b = vm::field_types(b.type, 0);
  for (std::uint32_t i = 0; i < of_a.size(); ++i)
    visit_key_parts(vm::unboxed(of_a[i], vm::field_slot(a.value, i)), vm::unboxed(of_b[i], vm::field_slot(b.value, i)),
                    visit, bit, levels_left - 1);
}

template <class Visit>
void each_key_part(Slot a, Slot b, Visit visit) {
  std::uint32_t bit = 1;
  visit_key_parts({vm::held(a), a}, {vm::held(b), b}, visit, bit, key_levels_max);
}

// Returns the bits of the parts that pass the test.
template <class Test>
std::uint32_t key_parts_where(Slot key, Test test) {
  std::uint32_t found = 0;
  each_key_part(key, key, [&](Unboxed x, Unboxed, std::uint32_t bit) { found |= test(x) ? bit : 0; });
  return found;
}

bool is_string_part(Unboxed x) { return x.type->kind == TypeKind::string; }
bool is_number_part(Unboxed x) { return x.type->kind == TypeKind::int_ || x.type->kind == TypeKind::float_; }

bool is_gap_cell(Unboxed x) {
  return vm::is_empty_cell(x.box) || (vm::is_null(x) && vm::cell_format(x.box) != data::missing_cell);
}

// A list is one part, because the lists of two keys may differ in length. It is missing if any of its cells is.
bool is_gap_part(Unboxed x) {
  if (x.type->kind != TypeKind::list) return is_gap_cell(x);
  const types::Type* const type = x.type->args[0];
  bool has_gap = false;
  const auto visit = [&](Unboxed cell, Unboxed, std::uint32_t) { has_gap |= is_gap_cell(cell); };
  for (std::size_t i = 0; i < vm::list_count(x.value) && !has_gap; ++i) {
    const Unboxed element = vm::unboxed(type, vm::list_at(x.value, i));
    std::uint32_t bit = 1;
    visit_key_parts(element, element, visit, bit, key_levels_max);
  }
  return has_gap;
}

// Unlike a cell of a CSV file, such a string does not count as its number.
bool is_number_in_quotes(Unboxed x) {
  data::CellNumber number;
  return is_string_part(x) && !vm::cell_format(x.box) && data::may_be_number(vm::text_of(x.value)) &&
         data::read_number(vm::text_of(x.value), number);
}

std::optional<__int128> nanoseconds_spelt_by(std::string_view text, data::DayOrder order) {
  const auto spelt = data::SpeltMoment::of(text);
  if (!spelt) return std::nullopt;
  data::DayOrderVote vote;
  if (spelt->is_open()) vote.add(*spelt);
  const auto day = spelt->civil_day(vote.order() == data::DayOrder::unknown ? order : vote.order());
  if (!day) return std::nullopt;
  const std::int64_t second =
      day->number() * data::seconds_per_day + spelt->second_of_day - spelt->offset_s.value_or(0);
  return __int128{second} * 1'000'000'000 + spelt->nanosecond;
}

bool do_spell_same_value(std::string_view a, std::string_view b) {
  if (const auto truth = data::read_bool(a)) return truth == data::read_bool(b);
  const auto instant = nanoseconds_spelt_by(a, data::DayOrder::unknown);
  return instant && instant == nanoseconds_spelt_by(b, data::DayOrder::unknown);
}

// In a join, a string may equal a value that is not the same key in a group, as 007 equals 7.
bool does_string_match(Unboxed string, Unboxed other, bool is_parsed) {
  if (is_number_part(other)) return vm::is_numeral(string.box) && vm::equals_string(other, string, false);
  if (!is_parsed || !is_string_part(other)) return false;
  const std::string_view a = vm::text_of(string.value), b = vm::text_of(other.value);
  if (!vm::spelt_number(string.box) || !vm::spelt_number(other.box)) return do_spell_same_value(a, b);
  return vm::NumberKey::of_numeral(a).compare(vm::NumberKey::of_numeral(b)) == 0;
}

// A table that has only the versions 3.1 and 3.10 reads them as numbers, and one that also has 3.9.2 as text.
bool are_other_versions(Unboxed string, Unboxed number, bool is_spelt) {
  if (!vm::is_numeral(string.box) || !is_number_part(number) || !vm::cell_format(number.box)) return false;
  vm::CellText room;
  const std::string_view text = vm::text_of(string.value), spelling = vm::text_of_cell(number.box, room);
  return text != spelling &&
         (is_spelt ? text.contains('.') || spelling.contains('.') : text.contains('.') && spelling.contains('.'));
}

bool do_parts_match(Unboxed a, Unboxed b, bool is_spelt, bool is_parsed) {
  if (is_gap_part(a) || is_gap_part(b) || are_other_versions(a, b, is_spelt) || are_other_versions(b, a, is_spelt))
    return false;
  const auto boxed = [](Unboxed x) { return x.box ? vm::Held{types::basic(TypeKind::any), x.box} : vm::Held(x); };
  if (!vm::is_same_key(boxed(a).type, boxed(a).value, boxed(b).type, boxed(b).value))
    return is_string_part(a) ? does_string_match(a, b, is_parsed)
                             : is_string_part(b) && does_string_match(b, a, is_parsed);
  if (!is_spelt || !is_number_part(a) || !is_number_part(b) || !vm::cell_format(a.box) || !vm::cell_format(b.box))
    return true;
  vm::CellText of_a, of_b;
  return vm::text_of_cell(a.box, of_a) == vm::text_of_cell(b.box, of_b);
}

// A date counts as the number 20250930, which is one of its spellings. Its day and month may be swapped.
Slot without_day_order(Slot number) {
  const Slot month = number / 100 % 100, day = number % 100;
  return number >= 1000'00'00 && number < 3000'00'00 && day < month && month <= 12 ? number + 99 * (day - month)
                                                                                   : number;
}

Slot bits_of_instant(__int128 ns) {
  constexpr __int128 ns_per_day = __int128{data::seconds_per_day} * 1'000'000'000;
  const auto in_day = (ns % ns_per_day + ns_per_day) % ns_per_day;
  const data::CivilDay day = data::CivilDay::of_number(static_cast<std::int64_t>((ns - in_day) / ns_per_day));
  const Slot number = without_day_order(static_cast<Slot>(day.year) * 10'000 + day.month * 100 + day.day);
  return in_day == 0 ? number : number + vm::hash_scalar(static_cast<Slot>(in_day));
}

std::optional<Slot> bits_of_spelling(std::string_view text) {
  constexpr std::size_t date_bytes_min = 6, date_bytes_max = 64;
  if (const auto bits = vm::hashed_bits_of_text(text)) return without_day_order(*bits);
  if (const auto number = data::may_be_number(text) ? vm::spelt_number(text, data::numeral_cell) : std::nullopt)
    return without_day_order(vm::hashed_bits_of_scalar({*number, 0}));
  if (text.size() < date_bytes_min) return data::read_bool(text);
  const auto instant =
      text.size() <= date_bytes_max ? nanoseconds_spelt_by(text, data::DayOrder::day_first) : std::nullopt;
  return instant ? std::optional(bits_of_instant(*instant)) : std::nullopt;
}

std::uint64_t hash_of_key_part(Unboxed x) {
  if (is_number_part(x)) return vm::hash_scalar(without_day_order(vm::hashed_bits_of_scalar(x)));
  if (data::is_moment(x.type)) return vm::hash_scalar(bits_of_instant(vm::utc_nanoseconds(x)));
  const std::optional<Slot> bits = is_string_part(x) ? bits_of_spelling(vm::text_of(x.value)) : std::nullopt;
  return bits ? vm::hash_scalar(*bits) : vm::hash_value(x.type, x.value);
}

}  // namespace

std::uint32_t parts_with_labels(Slot key) {
  return key_parts_where(key, [](Unboxed x) {
    const bool may_be_version = vm::is_numeral(x.box) && vm::text_of(x.value).contains('.');
    return may_be_version || vm::cell_format(x.box) == data::label_cell || is_number_in_quotes(x);
  });
}

std::uint32_t parts_to_parse(Slot key, Slot other_key, bool has_match) {
  std::uint32_t found = 0;
  each_key_part(key, other_key, [&](Unboxed a, Unboxed b, std::uint32_t bit) {
    if (is_string_part(b)) std::swap(a, b);
    if (!is_string_part(a) || vm::is_missing_cell(a.box)) return;
    const bool is_text_cell = vm::is_numeral(a.box) || vm::cell_format(a.box) == data::plain_cell;
    if (is_number_part(b) ? is_text_cell : !has_match && vm::has_text_form(b.type)) found |= bit;
  });
  return found;
}

bool has_part_with_text_form(Slot key) {
  return key_parts_where(key, [](Unboxed x) { return vm::has_text_form(x.type); }) != 0;
}

bool is_gap_key(Slot key) {
  return key_parts_where(key, [](Unboxed x) { return is_gap_part(x); }) != 0;
}

bool do_keys_match(Slot a, Slot b, KeyKinds kinds) {
  bool is_match = true;
  each_key_part(a, b, [&](Unboxed x, Unboxed y, std::uint32_t bit) {
    is_match = is_match && do_parts_match(x, y, (kinds.spelt & bit) != 0, (kinds.parsed & bit) != 0);
  });
  return is_match;
}

bool are_comparable_keys(Slot a, Slot b) {
  bool are_comparable = true;
  each_key_part(a, b, [&](Unboxed x, Unboxed y, std::uint32_t) {
    if (x.type == y.type || (is_number_part(x) && is_number_part(y))) return;
    if (is_string_part(y)) std::swap(x, y);
    const std::string_view text = is_string_part(x) ? vm::text_of(x.value) : "";
    if (is_number_part(y) && vm::is_numeral(x.box)) return;
    are_comparable &= data::is_moment(y.type) ? nanoseconds_spelt_by(text, data::DayOrder::unknown).has_value()
                                              : y.type->kind == TypeKind::boolean && data::read_bool(text).has_value();
  });
  return are_comparable;
}

std::string about_near_miss(Slot a, Slot b) {
  std::string fault;
  each_key_part(a, b, [&](Unboxed x, Unboxed y, std::uint32_t) {
    if (is_string_part(y)) std::swap(x, y);
    if (!is_string_part(x) || hash_of_key_part(x) != hash_of_key_part(y) || do_parts_match(x, y, false, false)) return;
    const std::string text(vm::text_of(x.value));
    if (is_number_part(y) && is_number_in_quotes(x) && vm::hashed_bits_of_text(text) == vm::hashed_bits_of_scalar(y))
      fault = "the key \"" + text + "\" is a string in one table and a number in the other";
    if (data::is_moment(y.type) && !nanoseconds_spelt_by(text, data::DayOrder::unknown))
      fault = "the key \"" + text + "\" may have the day or the month first, so it matches no date";
  });
  return fault.empty() ? fault : fault + "; convert its column with `typed`";
}

std::string about_undecided_key(Slot a, Slot b) {
  std::string fault;
  each_key_part(a, b, [&](Unboxed x, Unboxed y, std::uint32_t) {
    if (is_string_part(y)) std::swap(x, y);
    if (vm::is_doubtful(x.box) && (is_number_part(y) || data::is_moment(y.type))) fault = vm::why_in_doubt(x.box);
  });
  return fault;
}

std::uint64_t hash_of_join_key(Slot key) {
  std::uint64_t hash = 0;
  each_key_part(key, key, [&](Unboxed x, Unboxed, std::uint32_t) {
    hash = (hash == 0 ? 0 : vm::hash_scalar(hash)) + hash_of_key_part(x);
  });
  return hash;
}

std::uint64_t types_of_join_key(Slot key) {
  std::uint64_t mixed = vm::held(key).type->id;
  each_key_part(key, key, [&](Unboxed x, Unboxed, std::uint32_t) { mixed = std::rotl(mixed, 13) + x.type->id; });
  return mixed;
}

}  // namespace m31::dataflow
