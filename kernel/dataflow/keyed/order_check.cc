#include "kernel/dataflow/keyed/order_check.h"

#include <fmt/format.h>

#include "kernel/base/cancel.h"
#include "kernel/base/strings.h"
#include "kernel/data/codec.h"
#include "kernel/data/column_kind.h"
#include "kernel/data/rows.h"
#include "kernel/vm/held_errors.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/raise.h"

namespace m31::dataflow {
namespace {

std::optional<data::SpeltMoment> date_spelt_by(std::string_view text) {
  constexpr std::size_t bytes_min = 6, bytes_max = 40;
  if (text.size() < bytes_min || text.size() > bytes_max) return std::nullopt;
  if (!is_ascii_digit(text[0]) && !text.contains(' ')) return std::nullopt;
  const auto spelt = data::SpeltMoment::of(text);
  const bool is_date = spelt && !spelt->needs_request() &&
                       (spelt->civil_day(data::DayOrder::day_first) || spelt->civil_day(data::DayOrder::month_first));
  return is_date ? spelt : std::nullopt;
}

bool begins_with_padded_year_and_month(std::string_view text) {
  constexpr std::size_t iso_bytes = 10;
  return text.size() >= iso_bytes && !is_ascii_digit(text[4]) && text[4] == text[7] && is_ascii_digit(text[3]) &&
         is_ascii_digit(text[9]);
}

std::size_t leading_digits(std::string_view text) {
  return std::ranges::find_if_not(text, is_ascii_digit) - text.begin();
}

// An amount is plain if others with as many leading digits have the order of their spellings.
enum class Spelling : std::uint8_t { text, gap, plain_amount, other_amount, padded_clock, other_clock };

Spelling spelling_of_clock(std::string_view text, std::size_t hour_digits) {
  std::string_view rest = text.substr(hour_digits);
  while (rest.starts_with(':') && leading_digits(rest.substr(1)) == 2) rest.remove_prefix(3);
  const std::string half = words::lower(without_blanks(rest));
  if (rest.size() + hour_digits == text.size() || (!half.empty() && half != "am" && half != "pm"))
    return Spelling::text;
  return hour_digits == 2 && half.empty() ? Spelling::padded_clock : Spelling::other_clock;
}

// The reader of a cell has already looked for amounts in its column.
Spelling spelling_of(vm::Slot string) {
  constexpr std::size_t bytes_max = 32;
  const std::string_view text = vm::text_of(vm::held(string).value);
  if (data::is_gap(text)) return Spelling::gap;
  if (text.size() > bytes_max) return Spelling::text;
  const std::size_t digits = leading_digits(text);
  if ((digits == 1 || digits == 2) && text.substr(digits).starts_with(':')) return spelling_of_clock(text, digits);
  // Telephone numbers begin with a plus or a zero, or have blanks.
  if (vm::cell_format(string) != 0 || text[0] == '+' || data::is_code(text)) return Spelling::text;
  if (digits == text.size()) return Spelling::plain_amount;
  if ((digits > 0 && text[digits] == '-') || std::ranges::none_of(text, is_ascii_digit)) return Spelling::text;
  data::CellNumber number;
  if (data::read_number(text, number)) {
    if (text.find_first_of("eE") != std::string_view::npos) return Spelling::text;  // It may be part of a hash.
    return digits > 0 ? Spelling::plain_amount : Spelling::other_amount;
  }
  data::FigureSign sign = data::no_sign;
  const bool is_amount =
      data::read_formatted(text, '.', number, &sign) || data::read_formatted(text, ',', number, &sign);
  const bool is_address = sign == data::no_sign && std::ranges::count(text, '.') == 3 && !text.contains(',');
  return is_amount && !is_address && (sign != data::no_sign || !text.contains(' ')) ? Spelling::other_amount
                                                                                    : Spelling::text;
}

bool is_string(vm::Slot boxed) { return vm::held(boxed).type->kind == types::TypeKind::string; }

}  // namespace

bool spells_quantity(vm::Slot boxed) { return is_string(boxed) && spelling_of(boxed) > Spelling::gap; }

std::string why_misordered(vm::Slot a, vm::Slot b) {
  OrderCheck::Quantities pair;
  pair.add(a);
  pair.add(b);
  return pair.fault();
}

void OrderCheck::Quantities::add(vm::Slot cell) {
  if (has_text) return;
  if (!is_string(cell) || vm::is_ordered_by_value(cell)) {
    has_numbers = has_numbers || vm::is_numeral(cell) || data::is_number(vm::held(cell).type);
    return;
  }
  const Spelling spelling = spelling_of(cell);
  has_text = spelling == Spelling::text;
  if (spelling <= Spelling::gap || spelling == Spelling::padded_clock) return;
  const std::string_view text = vm::text_of(vm::held(cell).value);
  if (example.empty()) {
    example = text;
    width = leading_digits(text);
    has_amounts = spelling != Spelling::other_clock;
  }
  is_misordered |= spelling != Spelling::plain_amount || leading_digits(text) != width;
}

std::string OrderCheck::Quantities::fault() const {
  if (has_text || !(is_misordered || (has_amounts && has_numbers))) return {};
  const bool has_half = words::lower(example).ends_with('m');
  const std::string advice =
      has_amounts ? R"*(add `| typed` to read them as numbers, or order by "\(x)" if they are text)*"
                  : fmt::format(R"(order by `time.parseAs(x, "{}:%M{}{}")`)", has_half ? "%I" : "%H",
                                std::ranges::count(example, ':') > 1 ? ":%S" : "", has_half ? " %p" : "");
  return fmt::format("strings such as \"{}\" would be ordered {}; {}", example,
                     is_misordered ? "by their spelling" : "apart from the numbers among them", advice);
}

// After the sample, a time is only parsed if its offset is spelt differently. The reader of a cell has already looked
// at the spellings of its column.
void OrderCheck::Part::add_string(std::string_view text, bool is_cell) {
  const bool is_sampled = date_count < sampled_keys;
  if (has_other_strings || (!is_sampled && (is_cell || text.ends_with(zone)))) return;
  const auto spelt = date_spelt_by(text);
  if (!spelt) {
    has_other_strings = is_sampled;
    return;
  }
  if (date_count++ == 0) {
    example = text;
    offset_s = spelt->offset_s.value_or(0);
    if (spelt->offset_s || text.ends_with('Z'))
      zone = text.substr(text.size() - (text.ends_with('Z') ? 1 : sizeof "01:00"));
  }
  const bool has_other_offset = spelt->has_time && offset_s != spelt->offset_s.value_or(0);
  is_misordered |= !is_cell && (has_other_offset || !begins_with_padded_year_and_month(text));
}

bool OrderCheck::Part::check(vm::Fibril& fibril) const {
  if (date_count == 0 || has_other_strings || (!is_misordered && !has_moments)) return true;
  const char* const fault = has_moments ? "apart from the dates and times among them" : "by their spelling";
  return vm::raise_error(fibril, ErrorKind::type_error,
                         fmt::format("strings such as \"{}\" would be ordered {}; add `| typed` to read them as dates "
                                     "or times",
                                     example, fault));
}

bool OrderCheck::add_cell(vm::Fibril& fibril, vm::Slot cell, std::size_t place) {
  const vm::Held x = vm::held(cell);
  if (!cell || vm::is_missing_cell(cell)) return true;
  if (vm::is_doubtful(cell)) return vm::raise_error(fibril, ErrorKind::type_error, vm::why_in_doubt(cell));
  if (place >= parts_.size()) parts_.resize(place + 1);
  Part& part = parts_[place];
  part.quantities.add(cell);
  if (!x.type->is_ref || vm::is_ordered_by_value(cell)) return true;
  if (x.type->kind == types::TypeKind::string)
    part.add_string(vm::text_of(x.value), vm::cell_format(cell) != 0);
  else if (!part.has_moments)
    part.has_moments = data::is_moment(x.type);
  return part.date_count < sampled_keys || part.check(fibril);
}

bool OrderCheck::add_key(vm::Fibril& fibril, vm::Held key) {
  using types::TypeKind;
  const vm::Held x = vm::held(key.type, key.value);
  if (x.type->kind != TypeKind::tuple && x.type->kind != TypeKind::record)
    return key.type->kind != TypeKind::any || add_cell(fibril, key.value, 0);
  for (std::uint32_t i = 0; i < x.type->args.size(); ++i)
    if (x.type->args[i]->kind == TypeKind::any && !add_cell(fibril, vm::field_slot(x.value, i), i)) return false;
  return true;
}

bool OrderCheck::finish(vm::Fibril& fibril) const {
  return std::ranges::all_of(parts_, [&](const Part& part) {
    const std::string fault = part.quantities.fault();
    return fault.empty() ? part.check(fibril) : vm::raise_error(fibril, ErrorKind::type_error, fault);
  });
}

void OrderCheck::Quantities::merge(const Quantities& other) {
  has_text |= other.has_text;
  has_numbers |= other.has_numbers;
  if (other.example.empty()) return;
  if (example.empty()) std::tie(example, width, has_amounts) = std::tie(other.example, other.width, other.has_amounts);
  is_misordered |= other.is_misordered || width != other.width;
}

void OrderCheck::Part::merge(const Part& other) {
  quantities.merge(other.quantities);
  has_other_strings |= other.has_other_strings && date_count < sampled_keys;
  has_moments |= other.has_moments;
  if (other.date_count == 0) return;
  if (date_count == 0) std::tie(example, offset_s, zone) = std::tie(other.example, other.offset_s, other.zone);
  date_count += other.date_count;
  is_misordered |= other.is_misordered || offset_s != other.offset_s;
}

std::string OrderCheck::encoded() const { return codec::encode(parts_); }

bool OrderCheck::merge(std::string_view encoded) {
  const auto others = codec::decode<std::vector<Part>>(encoded);
  if (!others) return false;
  if (others->size() > parts_.size()) parts_.resize(others->size());
  for (std::size_t i = 0; i < others->size(); ++i) parts_[i].merge((*others)[i]);
  return true;
}

bool OrderCheck::accepts(vm::Fibril& fibril, const types::Type* type, std::span<const vm::Slot> keys) {
  if (vm::key_order_for(type, false, false) == vm::KeyOrder::plain) return true;
  OrderCheck check;
  for (const vm::Slot key : keys) {
    cancellable_work(sizeof(vm::Box));
    if (!check.add(fibril, {type, key})) return false;
  }
  return check.finish(fibril);
}

}  // namespace m31::dataflow
