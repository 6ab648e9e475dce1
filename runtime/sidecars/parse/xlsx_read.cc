// The package and the XML of an Office Open XML workbook (ECMA-376, part 1, section 18), read into one Sheet.
#include <expat.h>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "kernel/base/strings.h"
#include "kernel/base/utf8.h"
#include "runtime/sidecars/parse/archive.h"
#include "runtime/sidecars/parse/xlsx_sheet.h"

namespace m31::runtime {

namespace {

using Kind = data::PackedCell::Kind;

std::string_view local_name(std::string_view name) { return name.substr(name.find(':') + 1); }

template <class Number>
Number number_in(std::string_view text, Number otherwise = 0) {
  std::from_chars(text.data(), text.data() + text.size(), otherwise);
  return otherwise;
}

struct Element {
  std::string_view name;
  const char** attributes;
  std::string_view operator[](std::string_view wanted) const {
    for (const char** each = attributes; *each; each += 2)
      if (local_name(*each) == wanted) return each[1];
    return {};
  }
};

// Gathers in `text` the contents of <t>, <v> and <f>, except for phonetic guides.
struct XmlReader {
  std::function<void(Element)> on_open = [](Element) {};
  std::function<void(std::string_view)> on_close = [](std::string_view) {};
  std::string text;
  bool is_in_text = false, is_in_guide = false;
  std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser{XML_ParserCreate(nullptr), XML_ParserFree};

  void stop() const { XML_StopParser(parser.get(), XML_FALSE); }

  bool read(std::string_view xml) {
    XML_SetUserData(parser.get(), this);
    XML_SetElementHandler(
        parser.get(),
        [](void* data, const char* name, const char** attributes) {
          auto& self = *static_cast<XmlReader*>(data);
          const Element element{local_name(name), attributes};
          self.is_in_guide |= element.name == "rPh";
          self.is_in_text = !self.is_in_guide && (element.name == "t" || element.name == "v" || element.name == "f");
          self.on_open(element);
        },
        [](void* data, const char* name) {
          auto& self = *static_cast<XmlReader*>(data);
          self.is_in_guide &= local_name(name) != "rPh";
          self.is_in_text = false;
          self.on_close(local_name(name));
        });
    XML_SetCharacterDataHandler(parser.get(), [](void* data, const char* bytes, int size) {
      if (auto& self = *static_cast<XmlReader*>(data); self.is_in_text) self.text.append(bytes, size);
    });
    // A workbook has no DTD, and so no entities that expand.
    XML_SetStartDoctypeDeclHandler(parser.get(), [](void* data, const char*, const char*, const char*, int) {
      static_cast<XmlReader*>(data)->stop();
    });
    constexpr std::size_t block = 1 << 20;
    for (; xml.size() > block; xml.remove_prefix(block))
      if (XML_Parse(parser.get(), &xml.front(), block, false) != XML_STATUS_OK) return false;
    return XML_Parse(parser.get(), xml.data(), xml.size(), true) == XML_STATUS_OK;
  }
};

// Returns the UTF-16 unit that an escape such as _x000D_ at the front stands for.
std::optional<char32_t> escaped_unit(std::string_view text) {
  std::uint16_t unit = 0;
  if (text.size() < 7 || !text.starts_with("_x") || text[6] != '_') return std::nullopt;
  return std::from_chars(&text[2], &text[6], unit, 16).ptr == &text[6] ? std::optional<char32_t>(unit) : std::nullopt;
}

std::string unescaped(std::string_view text) {
  std::string made;
  while (!text.empty()) {
    auto code = escaped_unit(text);
    if (!code) {
      made += text[0];
      text.remove_prefix(1);
      continue;
    }
    text.remove_prefix(7);
    if (const auto low = escaped_unit(text); *code >> 10 == 0x36 && low && *low >> 10 == 0x37) {
      code = 0x10000 + ((*code & 0x3ff) << 10 | (*low & 0x3ff));
      text.remove_prefix(7);
    }
    char bytes[4];
    made.append(bytes, words::encode(*code >> 11 == 0x1b ? U'\ufffd' : *code, bytes));
  }
  return made;
}

SheetPosition position_of(std::string_view reference) {
  std::size_t column = 0, i = reference.starts_with('$') ? 1 : 0;
  for (; i < std::min<std::size_t>(reference.size(), 4) && reference[i] >= 'A'; ++i)
    column = column * 26 + (reference[i] & 31);
  if (reference.substr(i).starts_with('$')) ++i;
  return {number_in<std::size_t>(reference.substr(i)) - 1, column - 1};
}

// The target of a relationship is a URI reference, which some programs write with backslashes.
std::string resolved_target(const std::string& folder, std::string_view target) {
  std::string path(target);
  std::ranges::replace(path, '\\', '/');
  return (std::filesystem::path("/" + folder) / percent_decoded(path)).lexically_normal().relative_path();
}

// The format decides the type of a number, but never hides a part of its value.
Kind kind_of_number(NumberStyle style, double days) {
  constexpr double last_day = 2958466, duration_days_max = 1e5, first_clock_day = 10'000, half_ms = 0.5 / 86'400'000;
  if (style == NumberStyle::number || std::abs(days) >= last_day) return Kind::real;
  if (style == NumberStyle::elapsed || (style == NumberStyle::clock && days < first_clock_day))
    return std::abs(days) <= duration_days_max ? Kind::duration : Kind::real;
  if (days < 0) return Kind::real;
  return style == NumberStyle::day && std::abs(days - std::round(days)) < half_ms ? Kind::day : Kind::time;
}

struct CellStyle {
  NumberStyle of_numbers = NumberStyle::number;
  std::size_t code_digits = 0;
  std::int16_t offset_minutes = 0;
};

class BookReader {
 public:
  BookReader(std::string_view book, std::uint64_t entries_max) : book_(book), entries_max_(entries_max) {}

  ParseResult read(std::string_view wanted, SheetOptions options, Payload& table) {
    if (book_.starts_with("\xd0\xcf\x11\xe0"))
      return refused("xlsx: this is an old .xls, or has a password: save it as a plain .xlsx");
    if (book_.substr(0, 100).contains("vnd.oasis.opendocument"))
      return refused("xlsx: this is an OpenDocument file: save it as .xlsx");
    const std::string book = relations_of("")["officeDocument"].path;
    if (result_ && book.empty()) return refused("xlsx: this archive is not a workbook");
    if (book.ends_with(".bin")) return refused("xlsx: this is a binary .xlsb: save it as .xlsx");
    auto parts = relations_of(book);
    const std::string path = find_sheet(book, wanted, parts);
    if (parts.contains("styles")) read_styles(parts["styles"].path);
    if (parts.contains("sharedStrings")) read_texts(parts["sharedStrings"].path);
    read_cells(path);
    if (!result_) return result_;
    if (const bool is_narrow = sheet_.rows.empty() || sheet_.width - sheet_.first_column < 2;
        is_narrow && wanted.empty() && sheet_names_ != sheet_.name)
      return sheet_.refuse("it comes first, but may hold no table: pass the name of one of " +
                           sheet_names_.substr(0, 200));
    if (auto checked = check_formulas(); !checked) return checked;
    return write_sheet_table(sheet_, options, table);
  }

 private:
  struct Part {
    std::string path, type;
  };
  using Parts = std::map<std::string, Part>;
  // What the XML says about the cell that is being read.
  struct OpenCell {
    std::string type;
    std::size_t style = 0;
    std::string value, inline_text;
    bool has_formula = false, is_sum = false, has_inline_text = false;
  };

  // Some programs list styles or shared strings that they do not write.
  void read_part(const std::string& path, XmlReader& reader, bool is_optional = false) {
    constexpr std::uint64_t part_bytes_max = std::uint64_t{256} << 20;
    if (!result_) return;
    Payload xml(part_bytes_max);
    if (const auto read = unzip_file(book_, entries_max_, path, xml); !read) {
      if (!is_optional || read.error().verdict != ParseVerdict::missing_entry)
        result_ = refused("xlsx: " + read.error().message);
    } else if (!reader.read(xml.bytes()) && result_) {
      result_ = refused("xlsx: " + path + " is damaged: " + XML_ErrorString(XML_GetErrorCode(reader.parser.get())));
    }
  }

  // They are found by their ids, and by the last word of their types.
  Parts relations_of(const std::string& part) {
    const std::string folder = part.substr(0, part.rfind('/') + 1);
    Parts parts;
    XmlReader reader{[&](Element element) {
      const std::string_view type = element["Type"];
      const Part found{resolved_target(folder, element["Target"].substr(0, 1000)),
                       std::string(type.substr(type.rfind('/') + 1))};
      parts[std::string(element["Id"])] = parts[found.type] = found;
    }};
    read_part(folder + "_rels/" + part.substr(folder.size()) + ".rels", reader);
    return parts;
  }

  // Returns the path of its part.
  std::string find_sheet(const std::string& book, std::string_view wanted, Parts& parts) {
    std::optional<Part> found;
    const auto has_cells = [](const Part& part) { return part.type != "chartsheet" && part.type != "dialogsheet"; };
    XmlReader reader{[&](Element element) {
      const auto is_set = [&](std::string_view name) { return element[name] == "1" || element[name] == "true"; };
      sheet_.is_from_1904 |= is_set("date1904");
      wants_calculation_ |= is_set("fullCalcOnLoad");
      if (element.name != "sheet") return;
      const std::string name = unescaped(element["name"]);
      sheet_names_.append(sheet_names_.empty() ? "" : ", ") += name;
      const Part& part = parts[std::string(element["id"])];
      if (found || !(wanted.empty() ? has_cells(part) && !element["state"].ends_with("idden") : name == wanted)) return;
      found = part;
      sheet_.name = name;
    }};
    read_part(book, reader);
    if (result_ && !found)
      result_ = refused(fmt::format("xlsx: there is no sheet `{}`; there are {}", wanted, sheet_names_));
    if (result_ && found && !has_cells(*found))
      result_ = refused(fmt::format("xlsx: `{}` is a chart, which has no cells; there are {}", wanted, sheet_names_));
    return found ? found->path : "";
  }

  void read_styles(const std::string& path) {
    std::map<unsigned, std::string> own;
    bool is_of_cells = false;
    XmlReader reader{[&](Element element) {
      const auto id = number_in<unsigned>(element["numFmtId"]);
      if (element.name.ends_with("Xfs")) is_of_cells = element.name == "cellXfs";
      if (element.name == "numFmt") own[id] = element["formatCode"].substr(0, 255);
      if (element.name != "xf" || !is_of_cells) return;
      styles_.push_back(own.contains(id) ? CellStyle{style_of_format(own[id]), code_digits_of_format(own[id]),
                                                     offset_minutes_of_format(own[id])}
                                         : CellStyle{style_of_builtin_format(id)});
    }};
    read_part(path, reader, true);
  }

  void read_texts(const std::string& path) {
    XmlReader reader;
    reader.on_close = [&](std::string_view name) {
      if (name == "si") sheet_.texts.push_back(unescaped(std::exchange(reader.text, {})));
    };
    read_part(path, reader, true);
    shared_texts_ = sheet_.texts.size();
  }

  SheetCell with_text(Kind kind, std::string text) {
    sheet_.texts.push_back(std::move(text));
    return {.kind = kind, .has_text = true, .number = static_cast<double>(sheet_.texts.size() - 1)};
  }

  SheetCell value_of(const OpenCell& cell) {
    if (cell.has_inline_text && (cell.type == "inlineStr" || cell.value.empty()))
      return cell.inline_text.empty() ? SheetCell() : with_text(Kind::text, unescaped(cell.inline_text));
    if (cell.value.empty()) return {};
    const std::string_view text = words::trim(cell.value);
    const double number = number_in<double>(text, NAN);
    if (cell.type == "s") {
      if (!(number >= 0 && number < shared_texts_))
        result_ = refused("xlsx: a cell refers to a shared string that does not exist");
      return {.kind = Kind::text, .has_text = true, .number = number};
    }
    if (cell.type == "b") return {.kind = Kind::boolean, .number = text == "0" || text == "false" ? 0.0 : 1.0};
    if (cell.type == "d") return with_text(text.contains('T') ? Kind::time : Kind::day, std::string(text));
    if ((!cell.type.empty() && cell.type != "n") || !std::isfinite(number))
      return with_text(Kind::text, unescaped(cell.value));
    // Other programs write integers with more digits than a Float has.
    if (std::abs(number) >= 1e15 && std::abs(number) < 9e18 && text.find_first_of(".eE") == std::string_view::npos)
      return with_text(Kind::integer, std::string(text));
    const CellStyle style = cell.style < styles_.size() ? styles_[cell.style] : CellStyle();
    if (style.code_digits > 0 && number >= 0 && number < 1e15 && number == std::floor(number))
      return with_text(Kind::text, fmt::format("{:0{}}", static_cast<std::int64_t>(number), style.code_digits));
    return {.kind = kind_of_number(style.of_numbers, number), .offset_minutes = style.offset_minutes, .number = number};
  }

  void close_cell(const OpenCell& cell, SheetPosition here) {
    SheetCell value = value_of(cell);
    value.is_sum = cell.is_sum;
    if (cell.has_formula) {
      const bool is_missing = value.kind == Kind::none && cell.type != "str";
      if (formulas_++ == 0 || (is_missing && missing_formulas_ == 0)) odd_formula_ = here;
      missing_formulas_ += is_missing ? 1 : 0;
      zero_formulas_ += cell.value == "0" ? 1 : 0;
    }
    if (value.kind != Kind::none && result_) result_ = sheet_.put(here, value);
  }

  // Libraries write a formula without a value, or with a 0 and the request to calculate it.
  ParseResult check_formulas() const {
    const bool are_zeros = formulas_ > 0 && zero_formulas_ == formulas_ && wants_calculation_;
    if (missing_formulas_ == 0 && !are_zeros) return {};
    std::string column;
    for (std::size_t n = odd_formula_.column % data::table_columns_max + 1; n > 0; n = (n - 1) / 26)
      column.insert(0, 1, static_cast<char>('A' + (n - 1) % 26));
    return sheet_.refuse(fmt::format(
        "formulas such as the one in {}{} were never calculated: open the workbook in a spreadsheet and save it",
        column, odd_formula_.row + 1));
  }

  void read_cells(const std::string& path) {
    SheetPosition here{SIZE_MAX};
    OpenCell cell;
    XmlReader reader;
    reader.on_open = [&](Element element) {
      if (element.name == "c") {
        here = element["r"].empty() ? SheetPosition{here.row, here.column + 1} : position_of(element["r"]);
        cell = {std::string(element["t"]), number_in<std::size_t>(element["s"])};
        reader.text.clear();
      } else if (element.name == "row") {
        here = {number_in(element["r"], here.row + 2) - 1, SIZE_MAX};
      } else if (element.name == "mergeCell") {
        sheet_.merged.emplace_back(position_of(element["ref"]), position_of(local_name(element["ref"])));
      }
    };
    reader.on_close = [&](std::string_view name) {
      if (name == "v") {
        cell.value = std::exchange(reader.text, {});
      } else if (name == "t") {
        cell.inline_text += std::exchange(reader.text, {});
        cell.has_inline_text = true;
      } else if (name == "f") {
        const std::string formula = std::exchange(reader.text, {});
        cell.has_formula = true;
        cell.is_sum = formula.starts_with("SUM(") || formula.starts_with("SUBTOTAL(");
      } else if (name == "c") {
        close_cell(cell, here);
        if (!result_) reader.stop();
      }
    };
    read_part(path, reader);
  }

  const std::string_view book_;
  const std::uint64_t entries_max_;
  ParseResult result_;  // the first failure; nothing is read after it
  std::vector<CellStyle> styles_;
  std::string sheet_names_;
  Sheet sheet_;
  std::size_t shared_texts_ = 0, formulas_ = 0, missing_formulas_ = 0, zero_formulas_ = 0;
  SheetPosition odd_formula_;
  bool wants_calculation_ = false;
};

}  // namespace

ParseResult read_xlsx(std::string_view which, std::string_view book, std::uint64_t entries_max, Payload& table) {
  SheetOptions options;
  for (int* const option : {&options.skip, &options.header, &options.units, &options.footer}) {
    *option = number_in(which, -1);
    which.remove_prefix(which.find(' ') + 1);
  }
  return BookReader(book, entries_max).read(which, options, table);
}

}  // namespace m31::runtime
