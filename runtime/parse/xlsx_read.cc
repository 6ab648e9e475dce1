// One sheet of an Office Open XML workbook (ECMA-376, part 1, section 18).
#include <expat.h>
#include <fmt/format.h>
#include <utf8proc.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cmath>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "kernel/base/utf8.h"
#include "runtime/parse/archive.h"
#include "runtime/parse/tables.h"

namespace m31::runtime {

namespace {

using data::PackedCell;
using Kind = PackedCell::Kind;

constexpr std::size_t sheet_rows_max = 1 << 20, sheet_cells_max = 32'000'000;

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

// Gathers in `text` what stands in <t> and <v>, but for phonetic guides.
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
          self.is_in_text = !self.is_in_guide && (element.name == "t" || element.name == "v");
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

// _x000D_ stands for that character.
std::string unescaped(std::string_view text) {
  std::string made;
  for (std::size_t i = 0; i < text.size(); ++i) {
    std::uint16_t code = 0;
    if (text[i] != '_' || i + 6 >= text.size() || text[i + 1] != 'x' || text[i + 6] != '_' ||
        std::from_chars(&text[i + 2], &text[i + 6], code, 16).ptr != &text[i + 6]) {
      made += text[i];
      continue;
    }
    utf8proc_uint8_t bytes[4];
    made.append(bytes, bytes + utf8proc_encode_char(code, bytes));
    i += 6;
  }
  return made;
}

// Only its format says that a number is a day.
Kind kind_of_format(std::string_view code) {
  std::string letters;
  for (std::size_t i = 0; i < code.size(); ++i) {
    if (code[i] == '[' && code.find_first_not_of("hHmMsS", i + 1) == code.find(']', i)) return Kind::duration;
    if (code[i] == '"' || code[i] == '[')
      i = std::min(code.find(code[i] == '"' ? '"' : ']', i + 1), code.size());
    else if (code[i] == '\\' || code[i] == '_' || code[i] == '*')
      ++i;
    else
      letters += static_cast<char>(code[i] | 0x20);
  }
  const bool has_day = letters.contains('y') || letters.contains('d') || letters.contains("mmm"),
             has_time = letters.contains('h') || letters.contains('s');
  return has_day ? (has_time ? Kind::time : Kind::day) : has_time ? Kind::duration : Kind::real;
}

Kind kind_of_builtin_format(unsigned id) {
  if ((id >= 18 && id <= 21) || id == 32 || id == 33 || (id >= 45 && id <= 47)) return Kind::duration;
  return id == 22                                                                     ? Kind::time
         : (id >= 14 && id <= 17) || (id >= 27 && id <= 36) || (id >= 50 && id <= 58) ? Kind::day
                                                                                      : Kind::real;
}

struct Position {
  std::size_t row = 0, column = 0;
};

Position position_of(std::string_view reference) {
  std::size_t column = 0, i = 0;
  for (; i < std::min<std::size_t>(reference.size(), 4) && reference[i] >= 'A'; ++i)
    column = column * 26 + (reference[i] & 31);
  return {number_in<std::size_t>(reference.substr(i)) - 1, column - 1};
}

class BookReader {
 public:
  BookReader(std::string_view book, std::uint64_t entries_max) : book_(book), entries_max_(entries_max) {}

  ParseResult read(std::string_view sheet, int skip, Payload& table) {
    if (book_.starts_with("\xd0\xcf\x11\xe0"))
      return refused("xlsx: this is an old .xls, or has a password: save it as a plain .xlsx");
    const std::string book = relations_of("")["officeDocument"];
    if (result_ && book.empty()) return refused("xlsx: this archive is no workbook");
    auto parts = relations_of(book);
    const std::string id = find_sheet(book, sheet);
    if (parts.contains("styles")) read_styles(parts["styles"]);
    if (parts.contains("sharedStrings")) read_texts(parts["sharedStrings"]);
    read_cells(parts[id]);
    return result_ ? write(skip, table) : result_;
  }

 private:
  struct Value {
    Kind kind = Kind::none;
    double number = 0;  // of a text: its place in texts_
  };

  void read_part(const std::string& path, XmlReader& reader) {
    constexpr std::uint64_t part_bytes_max = std::uint64_t{256} << 20;
    if (!result_) return;
    Payload xml(part_bytes_max);
    if (const auto read = unzip_file(book_, entries_max_, path, xml); !read)
      result_ = refused("xlsx: " + read.error().message);
    else if (!reader.read(xml.bytes()) && result_)
      result_ = refused("xlsx: " + path + " is damaged: " + XML_ErrorString(XML_GetErrorCode(reader.parser.get())));
  }

  // Paths, by their ids and by the last word of their types.
  std::map<std::string, std::string> relations_of(const std::string& part) {
    const std::string folder = part.substr(0, part.rfind('/') + 1);
    std::map<std::string, std::string> paths;
    XmlReader reader{[&](Element element) {
      const std::string target(element["Target"]), type(element["Type"]);
      paths[std::string(element["Id"])] = paths[type.substr(type.rfind('/') + 1)] =
          target.starts_with('/') ? target.substr(1) : folder + target;
    }};
    read_part(folder + "_rels/" + part.substr(folder.size()) + ".rels", reader);
    return paths;
  }

  std::string find_sheet(const std::string& book, std::string_view wanted) {
    std::string id, names;
    XmlReader reader{[&](Element element) {
      is_from_1904_ |= element["date1904"] == "1" || element["date1904"] == "true";
      if (element.name != "sheet") return;
      names.append(names.empty() ? "" : ", ") += element["name"];
      if (id.empty() && (wanted.empty() ? !element["state"].ends_with("idden") : element["name"] == wanted))
        id = element["id"];
    }};
    read_part(book, reader);
    if (result_ && id.empty())
      result_ = refused(fmt::format("xlsx: there is no sheet `{}`; there are {}", wanted, names));
    return id;
  }

  void read_styles(const std::string& path) {
    std::map<unsigned, Kind> own;
    bool is_of_cells = false;
    XmlReader reader{[&](Element element) {
      const auto id = number_in<unsigned>(element["numFmtId"]);
      if (element.name.ends_with("Xfs")) is_of_cells = element.name == "cellXfs";
      if (element.name == "numFmt") own[id] = kind_of_format(element["formatCode"].substr(0, 255));
      if (element.name == "xf" && is_of_cells)
        styles_.push_back(own.contains(id) ? own[id] : kind_of_builtin_format(id));
    }};
    read_part(path, reader);
  }

  void read_texts(const std::string& path) {
    XmlReader reader;
    reader.on_close = [&](std::string_view name) {
      if (name == "si") texts_.push_back(unescaped(std::exchange(reader.text, {})));
    };
    read_part(path, reader);
    shared_texts_ = texts_.size();
  }

  Value value_of(std::string_view type, std::size_t style, const std::string& text) {
    const double number = number_in<double>(text, NAN);
    if (type == "s" && !(number >= 0 && number < shared_texts_))
      result_ = refused("xlsx: a cell names a text that is not there");
    if (type == "s" || type == "b") return {type == "s" ? Kind::text : Kind::boolean, number};
    if ((type.empty() || type == "n") && std::isfinite(number))
      return {style < styles_.size() && std::abs(number) < 2958466 ? styles_[style] : Kind::real, number};
    texts_.push_back(unescaped(text));
    return {Kind::text, texts_.size() - 1.0};
  }

  bool put(Position at, Value value) {
    if (at.row >= sheet_rows_max || at.column >= data::table_columns_max)
      result_ = refused("xlsx: a cell lies outside of the sheet");
    if (!result_) return false;
    rows_.resize(std::max(rows_.size(), at.row + 1));
    std::vector<Value>& row = rows_[at.row];
    cells_ += std::max(at.column + 1, row.size() + 1) - row.size();
    if (cells_ > sheet_cells_max) result_ = too_many();
    row.resize(std::max(row.size(), at.column + 1));
    row[at.column] = value;
    width_ = std::max(width_, row.size());
    first_column_ = std::min(first_column_, at.column);
    return result_.has_value();
  }

  static ParseResult too_many() { return refused("xlsx: the sheet has more than 32 million cells"); }
  Value at(Position place) const {
    return place.row < rows_.size() && place.column < rows_[place.row].size() ? rows_[place.row][place.column]
                                                                              : Value();
  }

  void read_cells(const std::string& path) {
    Position here{SIZE_MAX};
    std::string type;
    std::size_t style = 0;
    XmlReader reader;
    reader.on_open = [&](Element element) {
      if (element.name == "c") {
        here = element["r"].empty() ? Position{here.row, here.column + 1} : position_of(element["r"]);
        type = element["t"];
        style = number_in<std::size_t>(element["s"]);
        reader.text.clear();
      } else if (element.name == "row") {
        here = {number_in(element["r"], here.row + 2) - 1, SIZE_MAX};
      } else if (element.name == "mergeCell") {
        merged_.emplace_back(position_of(element["ref"]), position_of(local_name(element["ref"])));
      }
    };
    reader.on_close = [&](std::string_view name) {
      if (name == "c" && !reader.text.empty() && !put(here, value_of(type, style, reader.text))) reader.stop();
    };
    read_part(path, reader);
  }

  // Titles and notes above the names fill one cell each.
  std::size_t row_of_names() const {
    const auto filled = [](const std::vector<Value>& row) {
      return row.size() - std::ranges::count(row, Kind::none, &Value::kind);
    };
    const std::size_t first = std::ranges::find_if(rows_, filled) - rows_.begin();
    for (std::size_t i = first; i < std::min(rows_.size(), first + 10); ++i)
      if (filled(rows_[i]) > 1)
        return filled(rows_[i]) > 2 || std::ranges::count(rows_[i], Kind::text, &Value::kind) == 2 ? i : first;
    return first;
  }

  PackedCell packed(Value value, std::string& room) const {
    constexpr std::int64_t day_ms = 86'400'000;
    const auto [kind, number] = value;
    if (kind == Kind::text) return {kind, 0, texts_[static_cast<std::size_t>(number)]};
    if (kind == Kind::none || kind == Kind::boolean) return {kind, number != 0};
    if (kind == Kind::real || (kind == Kind::duration ? std::abs(number) > 1e5 : number < 0))
      return number == std::trunc(number) && std::abs(number) < 1e15
                 ? PackedCell{Kind::integer, static_cast<std::uint64_t>(std::llround(number))}
                 : PackedCell::of(number);
    const std::int64_t ms = std::llround(number * day_ms), within = ms % day_ms;
    if (kind == Kind::duration) return {kind, static_cast<std::uint64_t>(ms * 1'000'000)};
    // Excel counts a 29 February 1900.
    const std::chrono::year_month_day day{
        std::chrono::sys_days(std::chrono::days(ms / day_ms - (is_from_1904_ ? 24107
                                                               : number < 61 ? 25568
                                                                             : 25569)))};
    room = fmt::format("{:04}-{:02}-{:02}", int(day.year()), unsigned(day.month()), unsigned(day.day()));
    if (kind == Kind::time)
      room += fmt::format("T{:02}:{:02}:{:02}.{:03}Z", within / 3'600'000, within / 60'000 % 60, within / 1000 % 60,
                          within % 1000);
    return {kind, 0, room};
  }

  ParseResult write(int skip, Payload& table) {
    const std::size_t head = skip < 0 ? row_of_names() : skip;
    for (const auto& [from, to] : merged_)
      for (std::size_t row = from.row;
           at(from).kind != Kind::none && from.column <= to.column && row <= to.row && row < rows_.size(); ++row)
        for (std::size_t column = from.column; column <= to.column && column < width_; ++column)
          if (!put({row, column}, at(from))) return result_;
    std::vector<std::string> names;
    std::string room;
    for (std::size_t column = first_column_; column < width_; ++column) {
      const PackedCell cell = packed(at({head, column}), room);
      names.push_back(cell.kind >= Kind::text || cell.kind == Kind::none
                          ? std::string(words::trim(cell.text))
                          : fmt::format("{}", at({head, column}).number));
    }
    data::write_column_names(names, table.bytes());
    if (rows_.size() * names.size() > sheet_cells_max) return too_many();
    for (std::size_t row = head + 1; row < rows_.size(); ++row)
      for (std::size_t column = first_column_; column < width_; ++column) {
        packed(at({row, column}), room).write(table.bytes());
        if (table.overfull()) return std::unexpected(table.too_large());
      }
    return {};
  }

  const std::string_view book_;
  const std::uint64_t entries_max_;
  ParseResult result_;  // the first failure; nothing is read after it
  bool is_from_1904_ = false;
  std::vector<Kind> styles_;
  std::vector<std::string> texts_;
  std::vector<std::vector<Value>> rows_;
  std::vector<std::pair<Position, Position>> merged_;
  std::size_t shared_texts_ = 0, cells_ = 0, width_ = 0, first_column_ = SIZE_MAX;
};

}  // namespace

ParseResult read_xlsx(std::string_view which, std::string_view book, std::uint64_t entries_max, Payload& table) {
  return BookReader(book, entries_max).read(which.substr(which.find(' ') + 1), number_in(which, -1), table);
}

}  // namespace m31::runtime
