// The constructor form: what a program would write to make the value.
#include <algorithm>
#include <charconv>
#include <cmath>

#include "kernel/base/cancel.h"
#include "kernel/base/ensure.h"
#include "kernel/base/utf8.h"
#include "kernel/data/cell_text.h"
#include "kernel/data/moment.h"
#include "kernel/data/rows.h"
#include "kernel/data/set.h"

namespace m31::data {
namespace {

using types::Type;
using types::TypeKind;


void write_escaped_byte(unsigned char byte, std::string& to) { fmt::format_to(std::back_inserter(to), "\\x{:02x}", byte); }

// The escapes that both kinds of literal share; false when `byte` stands for itself.
bool write_escape(unsigned char byte, std::string& to) {
  switch (byte) {
    case '"': to += "\\\""; return true;
    case '\\': to += "\\\\"; return true;
    case '\n': to += "\\n"; return true;
    case '\r': to += "\\r"; return true;
    case '\t': to += "\\t"; return true;
    default:
      if (byte >= 0x20 && byte != 0x7f) return false;
      write_escaped_byte(byte, to);
      return true;
  }
}

// `\xNN` is one byte: ill-formed ones survive being written and read.
void write_string(std::string_view text, std::string& to) {
  to += '"';
  const char* at = text.data();
  const char* end = at + text.size();
  while (at < end) {
    words::Decoded next = words::decode(at, end);
    if (next.size == 1 && next.well_formed) {
      if (!write_escape(static_cast<unsigned char>(*at), to)) to += *at;
    } else if (next.well_formed) {
      to.append(at, next.size);
    } else {
      for (int i = 0; i < next.size; ++i) write_escaped_byte(static_cast<unsigned char>(at[i]), to);
    }
    at += next.size;
  }
  to += '"';
}

void write_bytes(std::string_view bytes, std::string& to) {
  to += "b\"";
  for (unsigned char byte : bytes) {
    if (write_escape(byte, to)) continue;
    if (byte < 0x80)
      to += static_cast<char>(byte);
    else
      write_escaped_byte(byte, to);
  }
  to += '"';
}

void write_int(std::int64_t value, std::string& to) {
  char digits[24];
  to.append(digits, std::to_chars(digits, digits + sizeof digits, value).ptr);
}

// The shortest digits that read back as the same Float, and always a point or an exponent.
void write_float(double value, std::string& to) {
  if (std::isnan(value)) {
    to += "Float.nan";
    return;
  }
  if (std::signbit(value)) to += '-';
  if (std::isinf(value)) {
    to += "Float.inf";
    return;
  }
  char text[40];
  std::to_chars_result end = std::to_chars(text, text + sizeof text, std::fabs(value), std::chars_format::scientific);
  std::string_view form(text, static_cast<std::size_t>(end.ptr - text));
  std::size_t mark = form.find('e');
  std::string digits(form.substr(0, mark));
  if (digits.size() > 1) digits.erase(1, 1);
  int exponent = 0;
  const char* power = form.data() + mark + 1;
  if (*power == '+') ++power;
  std::from_chars(power, end.ptr, exponent);
  int count = static_cast<int>(digits.size());
  if (exponent < -4 || exponent >= 16) {
    to += digits[0];
    if (count > 1) to.append(".").append(digits, 1);
    to += 'e';
    write_int(exponent, to);
  } else if (exponent < 0) {
    to.append("0.").append(static_cast<std::size_t>(-exponent - 1), '0').append(digits);
  } else {
    if (count <= exponent) digits.append(static_cast<std::size_t>(exponent + 1 - count), '0');
    std::size_t whole = static_cast<std::size_t>(exponent) + 1;
    to.append(digits, 0, whole).append(".");
    to += digits.size() > whole ? digits.substr(whole) : "0";
  }
}

struct TimeUnit {
  std::int64_t nanoseconds;
  const char* name;
};
constexpr TimeUnit time_units[] = {{86'400'000'000'000, "d"}, {3'600'000'000'000, "h"}, {60'000'000'000, "min"},
                                   {1'000'000'000, "s"},      {1'000'000, "ms"},        {1'000, "us"},          {1, "ns"}};

// Below a minute, and of four digits at most: 1500ms.
bool is_short_literal(std::int64_t nanoseconds) {
  if (nanoseconds / 60'000'000'000 != 0) return false;
  while (nanoseconds != 0 && nanoseconds % 1000 == 0) nanoseconds /= 1000;
  return nanoseconds / 10'000 == 0;
}

// "2h 59min 58.5s", as Duration.parse reads it.
void write_duration_in_parts(std::int64_t nanoseconds, std::string& to) {
  if (nanoseconds < 0) to += '-';
  std::uint64_t left = nanoseconds < 0 ? -static_cast<std::uint64_t>(nanoseconds) : static_cast<std::uint64_t>(nanoseconds);
  for (const TimeUnit& unit : time_units) {
    const auto size = static_cast<std::uint64_t>(unit.nanoseconds);
    if (left < size) continue;
    to += std::to_string(left / size);
    left %= size;
    if (left && size <= 1'000'000'000) {
      const std::string digits = std::to_string(size + std::exchange(left, 0));      // a 1, then the fraction with its zeros
      to.append(".").append(digits, 1, digits.find_last_not_of('0'));
    }
    to.append(unit.name).append(left ? " " : "");
  }
}

// In the largest unit that leaves no fraction.
void write_duration(std::int64_t nanoseconds, std::string& to) {
  if (nanoseconds == 0) {
    to += "0s";
    return;
  }
  for (const TimeUnit& unit : time_units) {
    if (nanoseconds % unit.nanoseconds) continue;
    write_int(nanoseconds / unit.nanoseconds, to);
    to += unit.name;
    return;
  }
}

struct Shown : std::string {
  bool is_for_people = false;
};

void write(const Type* type, const Datum& value, Shown& to);

void write_fields(std::span<const std::string_view> names, std::span<const Type* const> types,
                  const std::vector<Datum>& values, Shown& to) {
  ENSURE(types.size() == values.size(), types.size(), values.size());
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (i) to += ", ";
    if (types::is_plain_key(names[i]))
      to += names[i];
    else
      write_string(names[i], to);
    to += ": ";
    write(types[i], values[i], to);
  }
}

void write_named(const Type* type, const Datum& value, Shown& to) {
  if (to.is_for_people && is_moment(type)) {
    to += keeps_text(format_of_cell(type, value)) ? without_controls(value.text.view()) : iso_of(type, value);
    return;
  }
  if (types::is_set(type)) {
    to += "Set(";
    write(types::list_of(type->args[0]), list_of_set(value), to);
    to += ')';
    return;
  }
  ENSURE(value.tag < type->constructors.size(), value.tag, type->constructors.size());
  const types::Constructor& constructor = type->constructors[value.tag];
  std::string_view shown = type->decl->name;
  if (std::size_t dot = shown.rfind('.'); dot != std::string_view::npos) to += shown.substr(0, dot + 1);
  to += constructor.name;
  to += '(';
  write_fields(constructor.fields, constructor.types, value.items, to);
  to += ')';
}

void write_tuple(const Type* type, const Datum& value, Shown& to) {
  ENSURE(type->args.size() == value.items.size(), type->args.size(), value.items.size());
  to += '(';
  for (std::size_t i = 0; i < value.items.size(); ++i) {
    if (i) to += ", ";
    write(type->args[i], value.items[i], to);
  }
  to += value.items.size() == 1 ? ",)" : ")";
}

void write_map(const Type* type, const Datum& value, Shown& to) {
  if (value.items.empty()) {
    to += "[:]";
    return;
  }
  to += '[';
  for (std::size_t i = 0; i + 1 < value.items.size(); i += 2) {
    if (i) to += ", ";
    write(type->args[0], value.items[i], to);
    to += ": ";
    write(type->args[1], value.items[i + 1], to);
  }
  to += ']';
}

void write(const Type* type, const Datum& value, Shown& to) {
  cancellable_work(sizeof(Datum), to.size());
  if (value.kind == DatumKind::boxed) {
    ENSURE(value.items.size() == 1, value.items.size());
    return write(value.type, value.items[0], to);
  }
  if (value.kind == DatumKind::handle) {
    const std::string_view text = value.text.view();
    const bool bare = !text.starts_with('<');
    to.append(bare ? "<" : "").append(text).append(bare ? ">" : "");
    return;
  }
  switch (type->kind) {
    case TypeKind::never:
    case TypeKind::none:
    case TypeKind::any:      // only None comes without a box
    case TypeKind::union_: to += "None"; return;
    case TypeKind::boolean: to += to.is_for_people && !value.text.view().empty() ? value.text.view() : value.integer ? "True" : "False"; return;
    case TypeKind::int_: write_int(value.integer, to); return;
    case TypeKind::float_:
      if (!write_cell_digits(value, to)) write_float(value.real, to);
      return;
    case TypeKind::duration: (to.is_for_people && !is_short_literal(value.integer) ? write_duration_in_parts : write_duration)(value.integer, to); return;
    case TypeKind::string: write_string(value.text.view(), to); return;
    case TypeKind::bytes: write_bytes(value.text.view(), to); return;
    case TypeKind::type_value: to += types::show(type->args[0]); return;
    case TypeKind::range:
      ENSURE(value.items.size() == 2, value.items.size());
      write_int(value.items[0].integer, to);
      to += "..";
      write_int(value.items[1].integer, to);
      return;
    case TypeKind::tuple: write_tuple(type, value, to); return;
    case TypeKind::list:
      to += '[';
      for (std::size_t i = 0; i < value.items.size(); ++i) {
        if (i) to += ", ";
        write(type->args[0], value.items[i], to);
      }
      to += ']';
      return;
    case TypeKind::map: write_map(type, value, to); return;
    case TypeKind::record:
      to += '{';
      write_fields(type->names, type->args, value.items, to);
      to += '}';
      return;
    case TypeKind::named: write_named(type, value, to); return;
    M31_CASES_OF_HANDLES: to.append("<").append(types::show(type)).append(">"); return;
  }
}

}  // namespace

std::string show(const types::Type* type, const Datum& value) {
  Shown text;
  write(type, value, text);
  return text;
}

std::string display(const types::Type* type, const Datum& value) {
  Shown text;
  text.is_for_people = true;
  write(type, value, text);
  return text;
}

}  // namespace m31::data
