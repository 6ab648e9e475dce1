#include "kernel/data/exchange.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include "kernel/base/cancel.h"
#include "kernel/base/strings.h"
#include "kernel/base/utf8.h"
#include "kernel/data/cell_format.h"
#include "kernel/data/cell_text.h"
#include "kernel/data/column_kind.h"
#include "kernel/data/markup.h"
#include "kernel/data/moment.h"
#include "kernel/data/secret_text.h"
#include "kernel/data/set.h"

namespace m31::data {
namespace {

using types::Type;
using types::TypeKind;

constexpr unsigned written_levels_max = 5'000;

struct Part {                              // a value without its box
  const Type* type;
  const Datum* value;
};

Part part_of(const Type* type, const Datum& value) {
  if (value.kind == DatumKind::boxed) return part_of(value.type, value.items[0]);
  // A function without captures has the type `Type[None]` at run time, and is written like None.
  const bool function = type->kind == TypeKind::type_value && type->args[0]->kind == TypeKind::none;
  if (function || type->kind == TypeKind::any || type->kind == TypeKind::union_) return {types::basic(TypeKind::none), &value};
  return {type, &value};
}

void write_json_string(std::string_view text, std::string& to) {
  to += '"';
  const char* at = text.data();
  const char* end = at + text.size();
  while (at < end) {
    auto byte = static_cast<unsigned char>(*at);
    if (byte < 0x80) {
      ++at;
      switch (byte) {
        case '"': to += "\\\""; break;
        case '\\': to += "\\\\"; break;
        case '\n': to += "\\n"; break;
        case '\r': to += "\\r"; break;
        case '\t': to += "\\t"; break;
        default:
          if (byte >= 0x20) to += static_cast<char>(byte);
          else to.append("\\u00") += hexadecimal({&byte, 1});
      }
      continue;
    }
    words::Decoded next = words::decode(at, end);
    if (next.well_formed) to.append(at, static_cast<std::size_t>(next.size));
    else to += "\xef\xbf\xbd";
    at += next.size;
  }
  to += '"';
}

struct JsonWriter {
  std::string text;
  std::string fault;

  bool fail(std::string what) {
    if (fault.empty()) fault = std::move(what);
    return false;
  }

  bool write_list(const Type* type, const Datum& value, unsigned level) {
    text += '[';
    for (std::size_t i = 0; i < value.items.size(); ++i) {
      if (i) text += ',';
      if (!write(type->kind == TypeKind::tuple ? type->args[i] : type->args[0], value.items[i], level)) return false;
    }
    text += ']';
    return true;
  }

  bool write_key(Part key) {
    switch (key.type->kind) {
      case TypeKind::string: write_json_string(key.value->text.view(), text); return true;
      case TypeKind::int_:
      case TypeKind::boolean:
      case TypeKind::float_:
      case TypeKind::duration:
      case TypeKind::none: write_json_string(cell_text(key.type, *key.value), text); return true;
      case TypeKind::named:
        if (is_moment(key.type)) {
          write_json_string(cell_text(key.type, *key.value), text);
          return true;
        }
        [[fallthrough]];
      default: return fail("a " + types::show(key.type) + " cannot be the key of a JSON object");
    }
  }

  bool write_fields(std::span<const std::string_view> names, std::span<const Type* const> fields, const Datum& value, bool first, unsigned level) {
    for (std::size_t i = 0; i < value.items.size(); ++i) {
      if (!first) text += ',';
      first = false;
      write_json_string(names[i], text);
      text += ':';
      if (!write(fields[i], value.items[i], level)) return false;
    }
    text += '}';
    return true;
  }

  bool write(const Type* declared, const Datum& whole, unsigned level) {
    if (level > written_levels_max) return fail("a value is nested too deeply for JSON");
    cancellable_work(sizeof(Datum), text.size());
    ++level;
    const auto [type, held] = part_of(declared, whole);
    const Datum& value = *held;
    if (value.kind == DatumKind::handle)
      return fail(secret_in(value) ? refusal_of_secret(value, "written out") : "`" + show(type, value) + "` cannot be represented in JSON");
    switch (type->kind) {
      case TypeKind::none: text += "null"; return true;
      case TypeKind::boolean: text += value.integer ? "true" : "false"; return true;
      case TypeKind::int_: text += std::to_string(value.integer); return true;
      case TypeKind::float_: {
        if (!std::isfinite(value.real)) return fail("JSON cannot represent " + show(type, value));
        text += show(type, value);
        return true;
      }
      case TypeKind::duration: write_json_string(show(type, value), text); return true;
      case TypeKind::string: write_json_string(value.text.view(), text); return true;
      case TypeKind::bytes:
        text += '"';
        text += base64(value.text.view());
        text += '"';
        return true;
      case TypeKind::range:
        text += '[' + std::to_string(value.items[0].integer) + ',' + std::to_string(value.items[1].integer) + ']';
        return true;
      case TypeKind::tuple:
      case TypeKind::list: return write_list(type, value, level);
      case TypeKind::map:
        text += '{';
        for (std::size_t i = 0; i + 1 < value.items.size(); i += 2) {
          if (i) text += ',';
          if (!write_key(part_of(type->args[0], value.items[i]))) return false;
          text += ':';
          if (!write(type->args[1], value.items[i + 1], level)) return false;
        }
        text += '}';
        return true;
      case TypeKind::record:
        text += '{';
        return write_fields(type->names, type->args, value, true, level);
      case TypeKind::named: {
        if (types::is_set(type)) return write_list(types::list_of(type->args[0]), list_of_set(value), level);
        if (is_moment(type)) {
          write_json_string(cell_text(type, value), text);
          return true;
        }
        const types::Constructor& constructor = type->constructors[value.tag];
        text += '{';
        if (type->decl->is_sum) {
          text += "\"type\":";
          write_json_string(constructor.name, text);
        }
        return write_fields(constructor.fields, constructor.types, value, !type->decl->is_sum, level);
      }
      default: return fail("a " + types::show(type) + " cannot be represented in JSON");
    }
  }
};

struct TableWriter {
  Table form;
  TableHead& head;
  std::string text;
  std::string fault;
  std::vector<Typed> cells;                // of the row that is written

  CellWriter out() { return {form, head.guard, text}; }
  char separator() { return out().separator(); }

  bool write_cell(Part cell) {
    const auto written = out().write_cell(cell.type, *cell.value);
    if (!written) fault = written.error();
    return written.has_value();
  }

  void write_header() {
    if (head.columns.begins_with_names() && !std::exchange(head.is_written, true)) out().write_names(head.columns.names());
  }

  bool write_row(Part row) {
    const std::size_t begin = text.size();
    head.columns.cells_of({row.type, row.value}, cells);
    if (head.columns.begins_with_names() && cells.size() < head.columns.names().size()) cells.resize(head.columns.names().size());
    for (std::size_t i = 0; i < cells.size(); ++i) {
      if (i) text += separator();
      if (cells[i].value && !write_cell(part_of(cells[i].type, *cells[i].value))) return false;
    }
    out().end_row(begin);
    return true;
  }

  bool write(Part whole) {
    if (whole.value->kind == DatumKind::handle) {
      fault = secret_in(*whole.value) ? refusal_of_secret(*whole.value, "written out") : "`" + show(whole.type, *whole.value) + "` is not a table";
      return false;
    }
    if (whole.type->kind == TypeKind::none) return true;
    if (whole.type->kind == TypeKind::list) {
      write_header();
      for (const Datum& each : whole.value->items)
        if (!write_row(part_of(whole.type->args[0], each))) return false;
      return true;
    }
    if (whole.type->kind == TypeKind::map) {
      if (!std::exchange(head.is_written, true)) (text += "key") += separator() + std::string("value\n");
      for (std::size_t i = 0; i + 1 < whole.value->items.size(); i += 2) {
        if (!write_cell(part_of(whole.type->args[0], whole.value->items[i]))) return false;
        text += separator();
        if (!write_cell(part_of(whole.type->args[1], whole.value->items[i + 1]))) return false;
        text += '\n';
      }
      return true;
    }
    write_header();
    return write_row(whole);
  }
};

// Spreadsheets skip blanks before the sign that starts a formula.
bool may_be_formula(std::string_view cell) {
  if (cell.starts_with('\t') || cell.starts_with('\r') || cell.starts_with('\n')) return true;
  cell = words::trim_start(cell);
  CellNumber number;
  return !cell.empty() && std::string_view("=+-@").contains(cell[0]) && !read_number(cell, number);
}

// Returns false if the cell is written as it is in every form of table.
bool may_need_escapes(std::string_view cell) {
  constexpr std::uint64_t one = 1, special = one << '\t' | one << '\n' | one << '\r' | one << '"' | one << ',' | one << ';';
  return std::ranges::any_of(cell, [](unsigned char c) { return c < 64 ? (special >> c & 1) != 0 : c == '\\'; });
}

bool gets_apostrophe(std::string_view cell, FormulaGuard guard) {
  return guard != FormulaGuard::off && (needs_formula_guard(cell) || (guard == FormulaGuard::wide && may_be_formula(cell)));
}

// Where a semicolon or a tab is a separator, a spreadsheet would start a new cell after it.
bool needs_csv_quotes(std::string_view cell, FormulaGuard guard) {
  bool begins_cell = false;
  for (const char c : cell) {
    if (c == ',' || c == '"' || c == '\r' || c == '\n') return true;
    if (begins_cell && (c == '=' || c == '+' || c == '-' || c == '@')) return true;
    if (c != ' ') begins_cell = (c == ';' || c == '\t') && guard != FormulaGuard::off;
    if (begins_cell && guard == FormulaGuard::wide) return true;
  }
  return false;
}

// Readers take quotes that enclose a cell for none of it, and may take an unquoted backslash for an escape.
bool needs_tsv_quotes(std::string_view cell, FormulaGuard guard) {
  return cell.starts_with('"') || cell.find_first_of("\t\n\r\\") != std::string_view::npos ||
         (guard != FormulaGuard::off && cell.find_first_of(",;") != std::string_view::npos && is_formula_without_quotes(cell));
}

// This is apart from CellWriter::write_text, so that the usual cells do not pay for it.
[[gnu::noinline]] void write_unusual_cell(std::string_view cell, Table form, FormulaGuard guard, std::string& text) {
  std::string guarded;
  if (gets_apostrophe(cell, guard)) cell = guarded.append(1, '\'').append(cell);
  if (form == Table::csv ? !needs_csv_quotes(cell, guard) : !needs_tsv_quotes(cell, guard)) {
    text += cell;
    return;
  }
  text += '"';
  for (char c : cell) {
    if (c == '"') text += '"';
    text += c;
  }
  text += '"';
}

}  // namespace

void CellWriter::write_text(std::string_view cell) {
  // Most cells begin with a letter or a digit.
  const auto first = static_cast<unsigned char>(cell.empty() ? 'a' : cell[0]);
  const bool may_be_guarded = first < '0' || first == '=' || first == '@' || guard == FormulaGuard::wide;
  if ((may_be_guarded && gets_apostrophe(cell, guard)) || may_need_escapes(cell)) write_unusual_cell(cell, form, guard, text);
  else if (form == Table::csv && is_gap(cell)) ((text += '"') += cell) += '"';   // Without quotes it may be read as None.
  else text += cell;
}

std::expected<void, std::string> CellWriter::write_cell(const Type* declared, const Datum& whole) {
  const Part cell = part_of(declared, whole);
  switch (cell.type->kind) {
    case TypeKind::none: return {};        // an empty cell
    case TypeKind::bytes:
      if (!words::is_valid(cell.value->text.view()))
        return std::unexpected("Bytes that are not UTF-8 cannot be a cell of CSV or TSV; convert them with `base64`");
      [[fallthrough]];
    case TypeKind::string: write_text(cell.value->text.view()); return {};
    case TypeKind::int_:
      if (!keeps_text(static_cast<CellFormat>(cell.value->tag))) {
        char digits[24];
        text.append(digits, std::to_chars(digits, digits + sizeof digits, cell.value->integer).ptr);
        return {};
      }
      [[fallthrough]];
    case TypeKind::boolean:
    case TypeKind::duration: write_text(cell_text(cell.type, *cell.value)); return {};
    case TypeKind::float_:
      if (std::isfinite(cell.value->real)) write_text(cell_text(cell.type, *cell.value));
      else text += std::isnan(cell.value->real) ? "NaN" : cell.value->real > 0 ? "inf" : "-inf";       // as csv and others read it
      return {};
    default: {
      const auto written = is_moment(cell.type) ? cell_text(cell.type, *cell.value) : to_json(cell.type, *cell.value);
      if (!written) return std::unexpected(written.error());
      write_text(*written);
      return {};
    }
  }
}

void CellWriter::write_names(const std::vector<std::string>& names) {
  if (names.size() == 1 && names[0].empty() && form != Table::csv) text += "\"\"";         // an empty line is no row
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (i) text += separator();
    write_text(names[i]);
  }
  if (!names.empty()) text += '\n';
}

// A line without anything, or with separators alone, is taken for none of the table, and so is one of blanks.
void CellWriter::end_row(std::size_t begin) {
  // A row that is widened later cannot tell these quotes from an empty string that is its only value.
  if (const std::size_t at = text.find_first_not_of(separator(), begin);
      at != std::string::npos && text[at] == '"' && text.compare(at, 2, "\"\"") == 0 && text.find_first_not_of(separator(), at + 2) == std::string::npos)
    text.erase(at, 2);
  if (text.find_first_not_of(separator(), begin) == std::string::npos) text.insert(begin, "\"\"");
  else if (text[begin] == ' ' && text.find_first_not_of(' ', begin) == std::string::npos) text.insert(begin, 1, '"') += '"';
  text += '\n';
}

std::expected<std::string, std::string> to_json(const Type* type, const Datum& value) {
  JsonWriter writer;
  if (!writer.write(type, value, 0)) return std::unexpected(std::move(writer.fault));
  return std::move(writer.text);
}

std::expected<std::string, std::string> to_table(const Type* type, const Datum& value, Table form, FormulaGuard guard) {
  TableHead head{.guard = guard};
  head.columns.add_all({type, &value});
  return to_table(type, value, form, head);
}

std::expected<std::string, std::string> to_table(const Type* type, const Datum& value, Table form, TableHead& head) {
  TableWriter writer{form, head};
  if (!writer.write(part_of(type, value))) return std::unexpected(std::move(writer.fault));
  return std::move(writer.text);
}

}  // namespace m31::data
