#include "kernel/vm/held_errors.h"

#include <fmt/format.h>

#include <vector>

#include "kernel/base/utf8.h"
#include "kernel/data/figures.h"
#include "kernel/data/moment.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/spelt_number.h"
#include "kernel/vm/value_ops.h"

namespace m31::vm {

namespace {
constexpr std::size_t text_bytes_max = 40;       // of one in a message

std::string quoted(std::string_view text) {
  if (text.size() > text_bytes_max) return "..";
  return data::show(types::basic(types::TypeKind::string), data::Datum::of_text(text));   // a copy: a text may be a row's own
}
}

namespace {

std::string about_doubt(std::string_view text, data::CellFormat format) {
  constexpr const char* reasons[] = {
      "is in a column that fits two notations of numbers: add `decimal: \".\"` or `decimal: \",\"` to specify the decimal mark",
      "is in a column that may have the day or the month first: add `dayFirst: True` or `dayFirst: False`",
      "is in a column with different currencies or percent signs: add `formatted: True` to ignore them",
      "is in a column of dates in which some cells are not dates: list those in `missing: [..]`"};
  static_assert(std::size(reasons) == std::to_underlying(data::Doubt::last) + 1);
  return fmt::format("the cell {} {}", quoted(text), reasons[std::to_underlying(data::doubt_of(format))]);
}

// Why a text is no number, and how to have it as one. "" where it says none.
std::string why_no_number(std::string_view text, data::CellFormat format) {
  if (data::is_missing_format(format)) return "the cell " + quoted(text) + " marks a missing number: csv({<column name>: Float?}) reads it as None";
  if (data::is_doubtful(format)) return about_doubt(text, format);
  if (data::is_numeral(format) && !spelt_number(text, format))
    return "the cell " + quoted(text) + " has too many digits for an Int: Float.parse converts it to the nearest Float";
  if (data::is_numeral(format)) return "the cell " + quoted(text) + " is in a column of text";
  data::CellNumber number;
  if (!format && (data::read_formatted(text, '.', number) || data::read_formatted(text, ',', number)))
    return quoted(text) + " is a string: " +
           (data::read_number(text, number) ? "Float.parse converts it to a number, and `| typed` its column" : "`| typed` converts its column to numbers");
  if (!data::read_number(text, number)) {
    if (data::read_formatted(text, '.', number) || data::read_formatted(text, ',', number))
      return "the cell " + quoted(text) + " is in a column of text: pass `formatted: True`, and list the cells that are not numbers in `missing: [..]`";
    return format && data::may_mark_missing(text) ? "`missing: [" + quoted(text) + "]` makes csv and typed read it as a missing value" : "";
  }
  return "the cell " + quoted(text) + " is a string, because its column has codes like 01001: csv({<column name>: Int}) reads it as numbers";
}

}  // namespace

std::string about_origin(Slot boxed) {
  const std::string_view origin = origin_of_cell(boxed);
  return origin.empty() ? "" : fmt::format(" ({})", origin);
}

std::string about_number_text(Slot boxed) {
  const Held x = held(boxed);
  if (x.type->kind == types::TypeKind::list && is_boxed(x.type->args[0])) {
    for (std::size_t i = 0; i < list_count(x.value); ++i)
      if (std::string about = about_number_text(list_at(x.value, i)); !about.empty()) return about;
    return {};
  }
  if (x.type->kind != types::TypeKind::string) return {};
  const std::string why = why_no_number(text_of(x.value), cell_format(boxed));
  return about_origin(boxed) + (why.empty() ? why : "; " + why);
}

std::string about_text(Slot boxed) {
  const Held x = held(boxed);
  const std::string about = about_number_text(boxed);
  const bool names_it = x.type->kind != types::TypeKind::string || !why_no_number(text_of(x.value), cell_format(boxed)).empty();
  return names_it ? about : "; " + quoted(text_of(x.value)) + " is a string" + about;
}

std::string why_in_doubt(Slot boxed) {
  return is_doubtful(boxed) ? about_doubt(text_of(held(boxed).value), cell_format(boxed)) + about_origin(boxed) : "";
}

std::string why_not_comparable(Slot a, Slot b) {
  if (is_doubtful(a) || is_doubtful(b)) return why_in_doubt(is_doubtful(a) ? a : b);
  if (is_numeral(b)) std::swap(a, b);
  if (!is_numeral(a) || !is_non_numeric_text(b)) return {};
  return fmt::format(
      "the cells {} and {}{} have no order, because only the first is a number: write `missing: [{}]` if it marks a "
      "missing value, "
      "or `types: {{column: String}}` to order them as text",
      quoted(text_of(held(a).value)), quoted(text_of(held(b).value)), about_origin(b), quoted(text_of(held(b).value)));
}

std::string refused_in_sum(Slot boxed) {
  const std::string_view text = text_of(held(boxed).value);
  const std::string why = why_no_number(text, cell_format(boxed));
  return "only numbers can be summed" + (why.empty() ? ", but found the string " + quoted(text) + about_origin(boxed) + "; if it marks a missing value, list it in `missing:` of `csv` or `typed`" : about_origin(boxed) + "; " + why);
}

NativeStatus refuse_field(NativeCall& call, Slot boxed, std::string_view name) {
  const Held x = held(boxed);
  constexpr std::size_t keys_max = 8;
  std::vector<std::string> keys;
  if (x.type->kind == types::TypeKind::map && x.type->args[0]->kind == types::TypeKind::string)
    for (std::size_t i = 0; i < as<Map>(x.value)->used && keys.size() <= keys_max; ++i)
      if (const MapEntry& entry = entries_of(x.value)[i]; entry.hash)
        keys.push_back(keys.size() < keys_max ? quoted(text_of(entry.key)) : "..");
  if (!keys.empty() && x.type->args[1] == types::list_of(types::basic(types::TypeKind::any)))
    return call.raise(ErrorKind::type_error, fmt::format("the table has no field {}; its columns are {}", name, fmt::join(keys, ", ")));
  if (x.type->kind == types::TypeKind::list)
    return call.raise(ErrorKind::type_error, fmt::format("a list has no field {0}: use `map(.{0})` to get the field of each item; for a stream of lists, add `flatten` before it", name));
  for (const std::string_view field : types::field_names(x.type))
    if (words::lower(field) == words::lower(name))
      return call.raise(ErrorKind::type_error, fmt::format("a value of type {} has no field {}; it has {}, and letter case matters", types::show(x.type), name, field));
  constexpr std::string_view moment_parts[] = {"year", "quarter", "month", "monthName", "week", "day", "weekday", "weekdayName", "yearDay", "date", "hour", "minute"};
  if (x.type->kind == types::TypeKind::int_ && name == "days")
    return call.raise(ErrorKind::type_error, "a value of type Int has no field days; the difference of two dates already is a number of days");
  if (is_doubtful(boxed))
    return call.raise(ErrorKind::type_error,
                      fmt::format("a value of type String has no field {}; {}", name, why_in_doubt(boxed)));
  if (x.type->kind == types::TypeKind::string && std::ranges::contains(moment_parts, name))
    return call.raise(ErrorKind::type_error, fmt::format("a value of type String has no field {}; `typed` converts a column of dates or times", name));
  if (data::is_moment(x.type) && name == "strftime")
    return call.raise(ErrorKind::type_error, fmt::format("a value of type {} has no field strftime; write `.format(layout)`", types::show(x.type)));
  if (data::is_moment(x.type))
    return call.raise(ErrorKind::type_error, fmt::format("a value of type {} has no field {}; its parts are year, quarter, month, monthName, week, day, weekday, weekdayName, yearDay, date{}, and a function needs brackets, as in `.iso()`", types::show(x.type), name, data::is_time(x.type) ? ", hour, minute, second" : ""));
  const std::string known = keys.empty() ? "" : fmt::format("; its keys are {}; if the key may be missing, write `?.{}`, or give a default with `??`", fmt::join(keys, ", "), name);
  return call.raise(ErrorKind::type_error, fmt::format("a value of type {} has no field {}{}", types::show(x.type), name, known));
}

}  // namespace m31::vm
