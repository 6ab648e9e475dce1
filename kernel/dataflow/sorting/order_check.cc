#include "kernel/dataflow/sorting/order_check.h"

#include <fmt/format.h>

#include "kernel/base/cancel.h"
#include "kernel/base/strings.h"
#include "kernel/data/moment_spelling.h"
#include "kernel/vm/held_errors.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/raise.h"

namespace m31::words {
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

}  // namespace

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
  if (!x.type->is_ref || vm::is_missing_cell(cell) || vm::is_ordered_by_value(cell)) return true;
  if (vm::is_doubtful(cell)) return vm::raise_error(fibril, ErrorKind::type_error, vm::why_in_doubt(cell));
  if (place >= parts_.size()) parts_.resize(place + 1);
  Part& part = parts_[place];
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
  return std::ranges::all_of(parts_, [&](const Part& part) { return part.check(fibril); });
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

}  // namespace m31::words
