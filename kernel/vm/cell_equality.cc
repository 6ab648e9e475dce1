#include "kernel/vm/cell_equality.h"

#include <fmt/format.h>

#include "kernel/data/moment.h"
#include "kernel/data/moment_spelling.h"
#include "kernel/data/moment_types.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/held_errors.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/raise.h"
#include "kernel/vm/value_ops.h"

namespace m31::vm {

using types::Type;
using types::TypeKind;

namespace {

// A time.Date or time.Time outside any heap. It can be compared and hashed, neither of which reads a zone.
class MomentOnStack {
 public:
  explicit MomentOnStack(const data::Datum& moment) {
    for (std::size_t i = 0; i < moment.items.size(); ++i) words_[i + 1] = static_cast<Slot>(moment.items[i].integer);
  }
  Slot slot() const { return reinterpret_cast<Slot>(words_); }

 private:
  Slot words_[4] = {header_of(ObjectKind::fixed, 0, 3)};
};

OtherHashes hashes_of_spelt_values(std::string_view text) {
  if (const auto truth = data::read_bool(text)) return {hash_scalar(*truth)};
  const auto hash_as = [&](bool is_time, data::DayOrder order) {
    const Type* const type = data::moment_type(is_time);
    const auto moment = data::read_moment(type, text, order);
    return moment ? hash_value(type, MomentOnStack(*moment).slot()) : 0;
  };
  using enum data::DayOrder;
  return {hash_as(false, day_first), hash_as(false, month_first), hash_as(true, day_first), hash_as(true, month_first)};
}

std::string shown(Held x) {
  // A String is copied here, because it may lie on the stack of a reader and have no buffer to share.
  const bool is_string = x.type->kind == TypeKind::string;
  return data::show(x.type, is_string ? data::Datum::of_text(text_of(x.value).substr(0, 60)) : read(x.type, x.value));
}

// The message is the same for all cells of a column, so that it is reported once.
std::string why_never_equal(Unboxed cell, Unboxed other) {
  const TypeKind kind = other.type->kind;
  const bool is_number = kind == TypeKind::int_ || kind == TypeKind::float_;
  if (is_missing_cell(cell.box) || (kind == TypeKind::string && data::is_missing(text_of(other.value)))) return {};
  std::string pair =
      fmt::format("a cell of type {} never equals a value of type {}", types::show(cell.type), types::show(other.type));
  if (cell.type->kind == TypeKind::string) {
    const std::string_view text = text_of(cell.value);
    if (!has_text_form(other.type) || (kind == TypeKind::boolean ? data::read_bool(text).has_value()
                                                                 : data::read_moment(other.type, text).has_value()))
      return {};
    return pair + "; compare it with a string, or convert its column with `typed`";
  }
  if (!has_text_form(cell.type)) return has_text_form(other.type) ? pair : "";
  if (kind != TypeKind::string) {
    if (!is_number && !has_text_form(other.type)) return {};
    return pair;
  }
  const std::string_view text = text_of(other.value);
  const auto spelt = data::SpeltMoment::of(text);
  const bool may_match = cell.type->kind == TypeKind::boolean ? data::read_bool(text).has_value()
                                                              : spelt && (spelt->has_time == data::is_time(cell.type));
  if (may_match || cell_format(other.box)) return {};
  return fmt::format("a cell of type {} never equals the string {}", types::show(cell.type), shown(other));
}

// Returns "" unless comparing the two is an error.
std::string why_refused(Unboxed a, Unboxed b) {
  const auto is_number = [](Unboxed x) { return x.type->kind == TypeKind::int_ || x.type->kind == TypeKind::float_; };
  if (is_doubtful(a.box)) return is_number(b) || data::is_moment(b.type) ? why_in_doubt(a.box) : "";
  // This is an example of a row. For `==`, see _besideEmptyString in the library.
  if (a.type->kind == TypeKind::none && b.type->kind == TypeKind::string && !b.box && text_of(b.value).empty())
    return "an empty cell is None, which never equals \"\"; write None instead";
  if (!data::is_moment(a.type) || !(cell_format(a.box) || cell_format(b.box))) return {};
  if (is_number(b)) return fmt::format("a value of type {} never equals a number", types::show(a.type));
  if (data::is_time(a.type)) return {};
  const bool is_cell = b.type->kind == TypeKind::string && cell_format(b.box) == data::plain_cell;
  const auto spelt = is_cell && text_of(b.value).contains(':') ? data::SpeltMoment::of(text_of(b.value)) : std::nullopt;
  const bool is_time = data::is_time(b.type) || (spelt && spelt->has_time);
  return is_time ? "a time never equals a date; `t.date()` is the day of a time" : "";
}

void warn_if_never_equal(Fibril& fibril, Unboxed a, Unboxed b) {
  if (b.type->kind == TypeKind::none) std::swap(a, b);
  if (a.type->kind == TypeKind::none) {
    if (is_missing_cell(b.box) && cell_format(b.box) != data::missing_string_cell)
      warn(fibril, "a missing cell does not equal a value that is None; write `== None`, or add `| typed`");
    return;
  }
  const auto is_like_cell = [](Unboxed x, Unboxed other) {
    return cell_format(x.box) ||
           (x.box && data::is_moment(x.type) && other.type->kind == TypeKind::string && !cell_format(other.box));
  };
  if (!is_like_cell(a, b)) std::swap(a, b);
  if (!is_like_cell(a, b) || (!has_text_form(a.type) && !has_text_form(b.type))) return;
  if (const std::string why = why_never_equal(a, b); !why.empty()) warn(fibril, why);
}

}  // namespace

bool has_text_form(const Type* type) { return type->kind == TypeKind::boolean || data::is_moment(type); }

bool equals_text(Unboxed other, Unboxed text) {
  // A date from Parquet, or one that was computed from a cell, has no format.
  const bool has_cell = cell_format(other.box) || cell_format(text.box);
  if (is_doubtful(text.box) || (!data::is_moment(other.type) && !(has_cell && has_text_form(other.type)))) return false;
  const std::string_view spelling = text_of(text.value);
  const bool has_own_text = data::keeps_text(cell_format(other.box));
  CellText room;
  if (has_own_text && text_of_cell(other.box, room) == spelling) return true;
  if (other.type->kind == TypeKind::boolean) return data::read_bool(spelling) == (other.value != 0);
  const auto moment = data::read_moment(other.type, spelling);
  return moment && equal(other.type, other.value, MomentOnStack(*moment).slot());
}

MapEntry* find_in_other_form(Slot map, Slot boxed_key) {
  const bool has_text_forms = (object(map)->header & flag_text_form_keys) != 0;
  if (!has_text_forms && held(boxed_key).type->kind == TypeKind::string) return nullptr;
  for (const std::uint64_t hash : hashes_in_other_form(boxed_key))
    if (MapEntry* const found = hash ? map_find_hashed(map, types::basic(TypeKind::any), hash, boxed_key) : nullptr)
      return found;
  return nullptr;
}

OtherHashes hashes_in_other_form(Slot boxed_key) {
  const Held key = held(boxed_key);
  if (key.type->kind == TypeKind::string) return hashes_of_spelt_values(text_of(key.value));
  if (!has_text_form(key.type)) return {};
  CellText room;
  const std::uint64_t as_spelt = hash_text(text_of_cell(boxed_key, room));
  if (key.type->kind != TypeKind::boolean) return {as_spelt};
  return {as_spelt, hash_text(key.value ? "true" : "false"), hash_text(key.value ? "TRUE" : "FALSE")};
}

bool counts_as_none(Fibril& fibril, Slot boxed) {
  if (cell_format(boxed) == data::missing_cell)
    warn(fibril,
         "a missing cell is treated as None, but its column has had no values so far and may hold strings, among "
         "which it is not None; add `| typed`, or specify the type of the column, as in `csv({tip: Float?})`");
  return is_null(boxed);
}

bool check_unequal(Fibril& fibril, Unboxed a, Unboxed b) {
  if (a.type == b.type ||
      (!a.type->is_ref && !b.type->is_ref && a.type->kind != TypeKind::boolean && b.type->kind != TypeKind::boolean))
    return true;
  for (const auto& [one, other] : {std::pair(a, b), std::pair(b, a)})
    if (const std::string why = why_refused(one, other); !why.empty())
      return raise_error(fibril, ErrorKind::type_error, why);
  warn_if_never_equal(fibril, a, b);
  return true;
}

}  // namespace m31::vm
