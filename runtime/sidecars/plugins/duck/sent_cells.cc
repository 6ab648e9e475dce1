#include "runtime/sidecars/plugins/duck/sent_cells.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <ctime>

#include "kernel/data/varint.h"
#include "runtime/sidecars/plugins/duck/duck_library.h"

namespace m31::duck {
namespace {

using data::ColumnKind;

constexpr std::int64_t sent_ns_per_second = 1'000'000'000, sent_days_max = 3'000'000;
constexpr std::uint64_t sent_scale_max = 15;

std::string_view take_sent(std::string_view& bytes, std::size_t size) {
  if (size > bytes.size()) refuse_sent_rows();
  const std::string_view taken = bytes.substr(0, size);
  bytes.remove_prefix(size);
  return taken;
}

void append_quoted(std::string_view text, std::string& to) {
  to += '"';
  for (const char c : text) {
    if (static_cast<unsigned char>(c) < ' ')
      (to.append("\\u00") += "01"[c >> 4]) += "0123456789abcdef"[c & 15];
    else
      (to += c == '"' || c == '\\' ? "\\" : "") += c;
  }
  to += '"';
}

void append_escaped_bytes(std::string_view bytes, std::string& to) {
  to += '"';
  for (const unsigned char byte : bytes)
    (to.append("\\\\x") += "0123456789ABCDEF"[byte >> 4]) += "0123456789ABCDEF"[byte & 15];
  to += '"';
}

// With a point or an exponent, -0.0 keeps its sign.
void append_shortest(double value, bool needs_point, std::string& to) {
  char room[32];
  const std::string_view digits(room, std::to_chars(room, std::end(room), value).ptr);
  if (!std::isfinite(value)) return append_quoted(digits, to);
  to += digits;
  if (needs_point && digits.find_first_of(".e") == std::string_view::npos) to += ".0";
}

void append_moment(std::time_t seconds, std::int64_t ns, bool has_time, std::string& to) {
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  char room[96];
  const int size =
      std::snprintf(room, sizeof room, "%04d-%02d-%02dT%02d:%02d:%02d.%09d", parts.tm_year + 1900, parts.tm_mon + 1,
                    parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec, static_cast<int>(ns));
  const std::string_view text(room, size);
  const std::size_t end = !has_time ? text.find('T') : ns == 0 ? text.find('.') : text.find_last_not_of('0') + 1;
  (to += '"').append(text, 0, end) += has_time ? "Z\"" : "\"";
}

}  // namespace

void refuse_sent_rows() { throw Error("the rows cannot be decoded"); }

void SentCells::read_integers(std::string_view& bytes, std::size_t count) {
  const std::size_t width = static_cast<unsigned char>(take_sent(bytes, 1)[0]);
  if (!std::has_single_bit(width) || width > sizeof(std::int64_t)) refuse_sent_rows();
  const std::string_view numbers = take_sent(bytes, count * width);
  integers_.resize(count);
  const auto widen = [&]<class Narrow>(Narrow) {
    for (std::size_t i = 0; i < count; ++i) integers_[i] = std::int64_t{number_at<Narrow>(numbers, i)};
  };
  if (width <= 2) width == 1 ? widen(std::int8_t{}) : widen(std::int16_t{});
  if (width > 2) width == 4 ? widen(std::int32_t{}) : widen(std::int64_t{});
  const auto is_distant = [](std::int64_t day) { return day < -sent_days_max || day > sent_days_max; };
  if (kind_ == ColumnKind::date && std::ranges::any_of(integers_, is_distant)) refuse_sent_rows();
}

SentCells::SentCells(std::string_view& bytes, std::size_t rows) {
  const std::string_view head = take_sent(bytes, 2);
  kind_ = static_cast<ColumnKind>(head[0]);
  valid_ = take_sent(bytes, head[1] != 0 ? (rows + 7) / 8 : 0);
  earlier_values_.resize(has_nulls() ? rows + 1 : 0);
  for (std::size_t row = 0; has_nulls() && row < rows; ++row)
    earlier_values_[row + 1] = earlier_values_[row] + (has_value(row) ? 1 : 0);
  const std::size_t count = place_of(rows);
  switch (kind_) {
    case ColumnKind::boolean:
      numbers_ = take_sent(bytes, (count + 7) / 8);
      return;
    case ColumnKind::decimal:
      if (!data::read_varint(bytes, scale_) || scale_ > sent_scale_max) refuse_sent_rows();
      divisor_ = std::pow(10, scale_);
      read_integers(bytes, count);
      return;
    case ColumnKind::time:
      if (!data::read_varint(bytes, scale_) || scale_ != sent_ns_per_second) refuse_sent_rows();
      [[fallthrough]];
    case ColumnKind::integer:
    case ColumnKind::duration:
    case ColumnKind::date:
      read_integers(bytes, count);
      return;
    case ColumnKind::real:
    case ColumnKind::spelt_real:
      numbers_ = take_sent(bytes, count * sizeof(double));
      more_ = take_sent(bytes, kind_ == ColumnKind::spelt_real ? count * sizeof(data::CellFormat) : 0);
      return;
    case ColumnKind::text:
    case ColumnKind::bytes:
    case ColumnKind::missing_word:
    case ColumnKind::json:
      numbers_ = take_sent(bytes, (count + 1) * sizeof(std::uint32_t));
      for (std::size_t row = 0; row < rows; ++row)
        if (offset(row) > offset(row + 1)) refuse_sent_rows();
      more_ = take_sent(bytes, offset(rows));
      return;
    default:
      refuse_sent_rows();
  }
}

// A number whose spelling matters is written as a string, which DuckDB can still read as a number.
void SentCells::append_json(std::size_t row, std::string& to) const {
  char room[data::number_bytes_max];
  switch (kind_) {
    case ColumnKind::boolean:
      to += boolean(row) ? "true" : "false";
      return;
    case ColumnKind::integer:
      to += std::to_string(integer(row));
      return;
    case ColumnKind::real:
      return append_shortest(real(row), true, to);
    case ColumnKind::decimal:
    case ColumnKind::spelt_real:
      if (!std::isfinite(real(row)) || data::keeps_text(format(row))) return append_shortest(real(row), true, to);
      return append_quoted(data::write_number(real(row), format(row), room), to);
    case ColumnKind::duration:
      return append_shortest(static_cast<double>(integer(row)) / sent_ns_per_second, false, to);
    case ColumnKind::date:
      return append_moment(integer(row) * 86'400, 0, false, to);
    case ColumnKind::time: {
      const std::int64_t part = integer(row) % sent_ns_per_second, borrowed = part < 0 ? 1 : 0;
      return append_moment(integer(row) / sent_ns_per_second - borrowed, part + borrowed * sent_ns_per_second, true,
                           to);
    }
    case ColumnKind::bytes:
      return append_escaped_bytes(text(row), to);
    case ColumnKind::json:
      to += text(row);
      return;
    default:
      return append_quoted(text(row), to);
  }
}

}  // namespace m31::duck
