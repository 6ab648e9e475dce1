#include "kernel/words/streams/cell_reading.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "kernel/base/strings.h"
#include "kernel/data/moment.h"
#include "kernel/data/moment_types.h"
#include "kernel/vm/outlier.h"

namespace m31::words {
namespace {

using data::KindOfColumn;

constexpr double tens[] = {1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15};

// The usual number, in line: up to 15 characters, no sign, no leading zero. It is what data::read_number would make of
// it.
inline bool read_short_number(std::string_view text, Cell& cell) {
  if (text.size() > 15 || (text[0] == '0' && text.size() > 1 && text[1] != '.')) return false;
  cell.format = data::plain_cell;
  std::int64_t digits = 0;
  std::size_t point = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (const auto digit = static_cast<unsigned char>(text[i] - '0'); digit <= 9)
      digits = 10 * digits + digit;
    else if (text[i] == '.' && point == 0 && i > 0 && i + 1 < text.size())
      point = i;
    else
      return false;
  }
  cell.integer = digits;
  cell.state = point ? Cell::State::real : Cell::State::integer;
  if (!point) return true;
  const std::size_t decimals = text.size() - point - 1;
  cell.real = static_cast<double>(digits) / tens[decimals];
  cell.format = data::with_decimals(decimals);
  return true;
}

bool parse_int(std::string_view text, std::int64_t& value) {
  text = without_blanks(text);
  if (text.size() > 1 && text[0] == '+' && text[1] != '-') text.remove_prefix(1);
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return !text.empty() && error == std::errc() && end == text.data() + text.size();
}

// Short decimals exactly, without the general algorithm: at most 15 digits and a power of ten up to 22.
bool parse_short_float(std::string_view text, double& value) {
  const bool negative = !text.empty() && text[0] == '-';
  std::uint64_t digits = 0;
  std::size_t count = 0, behind = 0;
  bool point = false;
  for (char c : text.substr(negative)) {
    if (c == '.' && !point) {
      point = true;
      continue;
    }
    const auto digit = static_cast<unsigned char>(c - '0');
    if (digit > 9) return false;
    digits = 10 * digits + digit;
    ++count;
    behind += point;
  }
  if (count == 0 || count > 15) return false;
  value = static_cast<double>(digits) / tens[behind];
  if (negative) value = -value;
  return true;
}

bool parse_float(std::string_view text, double& value) {
  if (parse_short_float(text, value)) return true;
  data::CellNumber number;
  if (data::may_be_number(text) && data::read_number(text, number)) {
    value = number.is_float ? number.real : static_cast<double>(number.integer);
    return true;
  }
  if (text.size() > 1 && text[0] == '+' && text[1] != '-') text.remove_prefix(1);
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return !text.empty() && error == std::errc() && end == text.data() + text.size();
}

bool set_number(Cell& cell, const data::CellNumber& number) {
  cell.format = number.format;
  cell.integer = number.integer;
  cell.real = number.real;
  cell.state = number.is_float ? Cell::State::real : Cell::State::integer;
  return true;
}

bool set_none(Cell& cell) {
  cell.state = Cell::State::none;
  return true;
}

// Reads a number with a sign, a decimal comma or marks between thousands.
bool read_figure_cell(const KindOfColumn& kind, std::string_view text, Cell& cell) {
  data::CellNumber number;
  data::FigureSign sign = data::no_sign;
  if (kind.decimal == 0 && text.find_first_of(".,") != std::string_view::npos) return false;
  if (!data::read_formatted(text, kind.decimal == ',' ? ',' : '.', number, &sign)) return false;
  const bool is_expected =
      kind.sign == data::any_sign || (sign == kind.sign && (kind.has_groups || kind.decimal == ','));
  return is_expected && set_number(cell, number);
}

bool read_number_cell(const KindOfColumn& kind, std::string_view text, Cell& cell) {
  const bool may_be_plain = kind.sign == data::no_sign || kind.sign == data::any_sign;
  if (may_be_plain && (kind.decimal == '.' || !text.contains('.'))) {
    if (read_short_number(text, cell)) return true;
    if (data::CellNumber number; data::read_number(text, number) || data::read_infinity(text, number))
      return set_number(cell, number);
  }
  return read_figure_cell(kind, text, cell);
}

bool read_moment_cell(const types::Type* type, data::DayOrder order, std::string_view text, Cell& cell) {
  const auto spelt = data::SpeltMoment::of(text);
  const auto day = spelt ? spelt->civil_day(order) : std::nullopt;
  if (!day || (spelt->has_time && !data::is_time(type))) return false;
  std::int64_t value = day->number();
  if (data::is_time(type)) {
    const std::int64_t second = value * data::seconds_per_day + spelt->second_of_day - spelt->offset_s.value_or(0);
    const __int128 nanosecond = __int128{second} * 1'000'000'000 + spelt->nanosecond;
    value = static_cast<std::int64_t>(nanosecond);
    if (value != nanosecond) return false;
  }
  cell.state = Cell::State::moment;
  cell.moment_type = type->id;
  cell.integer = value;
  cell.real = spelt->offset_s ? *spelt->offset_s : NAN;
  return true;
}

data::CellFormat format_in_text(const KindOfColumn& kind, std::string_view text) {
  if (!text.empty() && std::ranges::all_of(text, is_ascii_digit)) return data::numeral_cell;
  data::CellNumber number;
  if (!data::may_be_number(text) || (!data::read_number(text, number) && !data::is_code(text))) return data::plain_cell;
  const bool may_have_groups = kind.decimal != '.' && text.contains('.') && data::readings_of(text) == data::as_number;
  return may_have_groups ? data::in_doubt(data::Doubt::decimal) : data::numeral_cell;
}

bool read_text_cell(const KindOfColumn& kind, std::string_view text, bool is_quoted, Cell& cell) {
  cell.format = format_in_text(kind, text);
  if (is_quoted || !kind.is_quoted) return true;
  return kind.has_bare_gaps && data::is_gap(text) && set_none(cell);
}

bool read_any_cell(const Column& column, std::string_view text, bool is_quoted, Cell& cell) {
  using Of = KindOfColumn::Of;
  const KindOfColumn& kind = column.cells;
  if (text.empty() && !is_quoted) return set_none(cell);
  cell.format = data::plain_cell;
  if (kind.of == Of::text) return read_text_cell(kind, text, is_quoted, cell);
  if (kind.of == Of::unknown) return false;
  if (data::is_gap(text)) {
    if (kind.of != Of::empty) return set_none(cell);
    return is_quoted ? kind.has_quoted_gaps : kind.has_bare_gaps && set_none(cell);
  }
  switch (kind.of) {
    case Of::number:
      return read_number_cell(kind, text, cell);
    case Of::regular:
      return data::layout_of(text) == kind.layout;
    case Of::moment:
      cell.format = data::kept_text;
      if (read_moment_cell(column.type, kind.order, text, cell)) return true;
      cell.format = data::outlier_cell;  // 9999-12-31 23:59:59 is beyond time.Time.
      return data::layout_of(text.substr(0, 10)) != 0 && kind.has_time && vm::Outlier::read(text);
    case Of::boolean:
      cell = {.state = Cell::State::boolean, .format = data::kept_text, .text = text};
      cell.integer = data::read_bool(text).value_or(false) ? 1 : 0;
      return data::read_bool(text).has_value();
    case Of::doubtful:
      cell.format = data::in_doubt(kind.doubt);
      return kind.readings == 0 || (data::readings_of(text) & kind.readings) == kind.readings;
    default:
      return false;
  }
}

bool read_declared_number(const Column& column, std::string_view text, Cell& cell) {
  const bool is_integer = column.kind == Column::Kind::integer;
  if (is_integer ? parse_int(text, cell.integer)
                 : (column.cells.decimal == '.' || !text.contains('.')) && parse_float(text, cell.real)) {
    cell.state = is_integer ? Cell::State::integer : Cell::State::real;
    return true;
  }
  Cell figure = cell;
  if (!read_figure_cell(column.cells, text, figure) || !accept(column, figure)) return false;
  cell = figure;
  cell.format = 0;
  return true;
}

bool read_declared_moment(const Column& column, std::string_view text, Cell& cell) {
  if (column.order == data::DayOrder::unknown && data::layout_of(text) == 0) {
    data::DayOrderVote vote;
    if (const auto spelt = data::SpeltMoment::of(text)) vote.add(*spelt);
    column.order = vote.order();
  }
  cell.format = data::plain_cell;
  return read_moment_cell(column.type, column.order, text, cell);
}

}  // namespace

bool read_cell(const Column& column, std::string_view text, Cell& cell, bool is_quoted) {
  cell.text = text;
  cell.state = Cell::State::text;
  if (column.kind == Column::Kind::any) return read_any_cell(column, text, is_quoted, cell);
  cell.format = 0;
  if (column.optional && (text.empty() || (column.kind != Column::Kind::text && data::is_gap(text))))
    return set_none(cell);
  switch (column.kind) {
    case Column::Kind::text:
      if (column.cells.of == KindOfColumn::Of::text) cell.format = data::plain_cell;
      return true;
    case Column::Kind::moment:
      return read_declared_moment(column, text, cell);
    case Column::Kind::boolean:
      if (!data::read_bool(text)) return false;
      cell.integer = data::read_bool(text) == true ? 1 : 0;
      cell.state = Cell::State::boolean;
      return true;
    default:
      return read_declared_number(column, text, cell);
  }
}

std::string contradiction(const Column& column, std::string_view text) {
  using Of = KindOfColumn::Of;
  const auto quoted = [](std::string_view each) {
    return data::show(types::basic(types::TypeKind::string), data::Datum::of_text(each.substr(0, 60)));
  };
  const KindOfColumn& kind = column.cells;
  const data::Readings readings = data::readings_of(text);
  const bool has_moments = kind.of == Of::moment || (kind.of == Of::regular && !kind.has_bools()) ||
                           (kind.of == Of::doubtful && kind.doubt == data::Doubt::day_order);
  const bool has_numbers = kind.of == Of::number || (kind.of == Of::doubtful && !has_moments);
  std::string advice = fmt::format("`types: {{{}: String}}` to read them all as text", quoted(column.name));
  if (has_numbers && (readings & data::as_number) != 0)
    advice = text.find_first_not_of("0123456789.,+- ") == std::string_view::npos
                 ? R"(`decimal: "."` or `decimal: ","`, and `formatted: True`)"
                 : "`formatted: True`";
  else if (has_moments && (readings & data::as_moment) != 0)
    advice = kind.of == Of::doubtful ? "`dayFirst: True` or `dayFirst: False`"
                                     : fmt::format("`types: {{{}: time.Time}}`", quoted(column.name));
  else if ((has_numbers || has_moments) && !data::is_code(text))
    advice += fmt::format(", or `missing: [{}]`", quoted(text));
  const char* const above = kind.of == Of::doubtful  ? "undecided"
                            : has_numbers            ? "numbers"
                            : has_moments            ? "dates"
                            : kind.has_bools()       ? "Bools"
                            : kind.of == Of::unknown ? "another kind"
                                                     : "missing values";
  return fmt::format("column `{}`: {} does not fit the earlier cells, which were read as {}: pass {}", column.name,
                     quoted(text), above, advice);
}

Column column_of_kind(const KindOfColumn& kind) {
  return {.cells = kind, .type = kind.of == KindOfColumn::Of::moment ? data::moment_type(kind.has_time) : nullptr};
}

}  // namespace m31::words
