#include "kernel/dataflow/sorting/order_warnings.h"

#include "kernel/base/strings.h"
#include "kernel/data/moment_spelling.h"
#include "kernel/vm/key_rules.h"

namespace m31::words {
namespace {

bool is_date_in_wrong_order(std::string_view text) {
  constexpr std::size_t bytes_min = 6, bytes_max = 40, iso_bytes = 10;
  if (text.size() < bytes_min || text.size() > bytes_max) return false;
  if (!is_ascii_digit(text[0]) && !text.contains(' ')) return false;
  if (text.size() >= iso_bytes && !is_ascii_digit(text[4]) && text[4] == text[7] && is_ascii_digit(text[3]) &&
      is_ascii_digit(text[9]))
    return false;
  const auto spelt = data::SpeltMoment::of(text);
  return spelt && !spelt->needs_request() &&
         (spelt->civil_day(data::DayOrder::day_first) || spelt->civil_day(data::DayOrder::month_first));
}

}  // namespace

void OrderWarnings::check_cell(vm::Fibril& fibril, vm::Slot cell) {
  const vm::Held x = vm::held(cell);
  if (x.type->kind != types::TypeKind::string || !is_date_in_wrong_order(vm::text_of(x.value))) return;
  keys_left_ = 0;
  vm::warn(fibril,
           "dates that are not written as 2026-01-31 are ordered as strings here; add `| typed`, or specify the "
           "type of their column, as in `csv({day: time.Date, amount: Float})`");
}

void OrderWarnings::check_key(vm::Fibril& fibril, vm::Held key) {
  using types::TypeKind;
  if (key.type->kind == TypeKind::any && vm::is_missing_number(key.value)) return;
  --keys_left_;
  if (key.type->kind == TypeKind::any) return check_cell(fibril, key.value);
  for (std::uint32_t i = 0;
       (key.type->kind == TypeKind::tuple || key.type->kind == TypeKind::record) && i < key.type->args.size(); ++i)
    if (const vm::Slot part = vm::field_slot(key.value, i);
        key.type->args[i]->kind == TypeKind::any && !vm::counts_as_none(fibril, part))
      check_cell(fibril, part);
}

void OrderWarnings::check_all(vm::Fibril& fibril, const types::Type* type, std::span<const vm::Slot> keys) {
  for (std::size_t i = 0; type->is_ref && i < keys.size() && keys_left_ > 0; ++i) check_key(fibril, {type, keys[i]});
}

}  // namespace m31::words
