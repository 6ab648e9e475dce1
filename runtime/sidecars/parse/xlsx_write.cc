#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>
#include <xlsxwriter.h>
#include <zip.h>

#include <algorithm>
#include <cctype>
#include <cmath>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "kernel/base/utf8.h"
#include "kernel/data/markup.h"
#include "runtime/sidecars/parse/tables.h"

namespace m31::runtime {

namespace {

// libxlsxwriter writes numbers with 16 digits, and a Float may need 17. Such a number is written as a string that
// starts with this mark, which no escaped string does, and is turned into a number once the library has finished.
constexpr std::string_view exact_mark = "_xNUMB_";

std::string with_exact_numbers(std::string_view xml) {
  const std::string before = " t=\"inlineStr\"><is><t>" + std::string(exact_mark);
  constexpr std::string_view after = "</t></is>";
  std::string made;
  for (std::size_t at = 0; (at = xml.find(before)) != std::string_view::npos;) {
    const std::size_t digits = at + before.size(), end = xml.find(after, digits);
    made.append(xml.substr(0, at)).append("><v>").append(xml.substr(digits, end - digits)).append("</v>");
    xml.remove_prefix(end + after.size());
  }
  return made.append(xml);
}

// Adds the workbook `book` to `to`, with the marks in its sheets replaced.
ParseResult add_with_exact_numbers(const std::string& book, Payload& to) {
  const std::unique_ptr<zip_source_t, decltype(&zip_source_free)> source(
      zip_source_buffer_create(book.data(), book.size(), 0, nullptr), zip_source_free);
  zip_t* const zip = source ? zip_open_from_source(source.get(), 0, nullptr) : nullptr;
  if (!zip) throw std::bad_alloc();
  zip_source_keep(source.get());
  std::deque<std::string> sheets;
  bool is_done = true;
  for (zip_int64_t i = 0; is_done && i < zip_get_num_entries(zip, 0); ++i) {
    zip_stat_t entry;
    if (zip_stat_index(zip, i, 0, &entry) != 0 || !std::string_view(entry.name).starts_with("xl/worksheets/sheet"))
      continue;
    std::string xml(entry.size, '\0');
    const std::unique_ptr<zip_file_t, decltype(&zip_fclose)> file(zip_fopen_index(zip, i, 0), zip_fclose);
    is_done = file && zip_fread(file.get(), xml.data(), xml.size()) == static_cast<zip_int64_t>(xml.size());
    const std::string& exact = sheets.emplace_back(with_exact_numbers(xml));
    constexpr int quick_level = 3;
    is_done = is_done && zip_file_replace(zip, i, zip_source_buffer(zip, exact.data(), exact.size(), 0), 0) == 0 &&
              zip_set_file_compression(zip, i, ZIP_CM_DEFLATE, quick_level) == 0;
  }
  if (!is_done || zip_close(zip) != 0) return zip_discard(zip), refused("toXlsx: the workbook cannot be packed");
  if (zip_source_open(source.get()) != 0) return refused("toXlsx: the workbook cannot be packed");
  char block[1 << 16];
  for (zip_int64_t size = 0; (size = zip_source_read(source.get(), block, sizeof block)) > 0;)
    if (!to.add(std::string_view(block, size))) return std::unexpected(to.too_large());
  return {};
}

// Excel counts characters in UTF-16, and libxlsxwriter does not.
std::size_t utf16_size(std::string_view text) {
  std::size_t units = 0;
  for (const unsigned char byte : text) units += byte >= 0xf0 ? 2 : (byte & 0xc0) != 0x80 ? 1 : 0;
  return units;
}

class BookWriter {
 public:
  explicit BookWriter(lxw_workbook* book) : book_(book) { format_set_bold(bold_); }

  bool has_exact_numbers() const { return has_exact_numbers_; }

  ParseResult add_sheet(std::string_view given_name, std::string_view cells) {
    const std::string name = escaped(given_name, "\t\n\r");
    const std::string folded = words::lower(given_name);
    if (utf16_size(given_name) > LXW_SHEETNAME_MAX || folded == "history" || !sheet_names_.insert(folded).second)
      return refused("toXlsx: sheet `" + name +
                     "`: Excel needs a name of at most 31 characters that is not History, and that differs from the "
                     "others in more than its case");
    if (const lxw_error error = workbook_validate_sheet_name(book_, name.c_str()))
      return refused("toXlsx: sheet `" + name + "`: " + lxw_strerror(error));
    lxw_worksheet* const sheet = workbook_add_worksheet(book_, name.empty() ? nullptr : name.c_str());
    if (!sheet) return refused("toXlsx: no temporary file can be made");
    const std::vector<std::string> names = data::read_column_names(cells);
    std::vector<std::size_t> widths(names.size(), 10);
    data::PackedCell cell;
    for (std::size_t i = 0; i < names.size() || (!names.empty() && cell.read(cells)); ++i) {
      const std::size_t row = i / names.size(), column = i % names.size();
      if (row == 0) cell = {Kind::text, 0, names[i]};
      if (cell.kind >= Kind::text) widths[column] = std::max(widths[column], cell.text.size());
      if (const lxw_error error = write(sheet, row, column, cell))
        return refused("toXlsx: row " + std::to_string(row) + ", column `" + names[column] +
                       "`: " + lxw_strerror(error));
    }
    for (std::size_t i = 0; i < widths.size(); ++i)
      worksheet_set_column(sheet, i, i, std::min<double>(widths[i] + 2, 60), nullptr);
    worksheet_freeze_panes(sheet, 1, 0);
    return {};
  }

 private:
  using Kind = data::PackedCell::Kind;

  lxw_format* number_format(const char* code) {
    lxw_format* format = workbook_add_format(book_);
    format_set_num_format(format, code);
    return format;
  }

  // Excel has no zones. A cell has the local time, and its format shows the offset, where `xlsx` finds it again.
  lxw_format* format_of_time(std::string_view iso) {
    const std::size_t sign = iso.find_first_of("+-", iso.find('T'));
    const std::string offset = sign == std::string_view::npos ? "" : fmt::format(" \"{}\"", iso.substr(sign));
    lxw_format*& format = time_formats_[offset];
    if (!format) format = number_format(("yyyy-mm-dd hh:mm:ss" + offset).c_str());
    return format;
  }

  // What Excel's numbers and days cannot hold is written as text. A text is never a formula.
  lxw_error write(lxw_worksheet* sheet, lxw_row_t row, lxw_col_t column, const data::PackedCell& cell) {
    std::string text = cell.kind == Kind::bytes  ? data::base64(cell.text)
                       : cell.kind >= Kind::text ? data::well_formed(cell.text)
                                                 : "";
    switch (cell.kind) {
      case Kind::none:
        return LXW_NO_ERROR;
      case Kind::boolean:
        return worksheet_write_boolean(sheet, row, column, cell.bits != 0, nullptr);
      case Kind::duration:
        return worksheet_write_number(sheet, row, column, cell.integer() / 86400e9, duration_);
      case Kind::integer:
      case Kind::real: {
        const double number = cell.kind == Kind::real ? cell.real() : cell.integer();
        if (std::isfinite(number) && cell.kind == Kind::real &&
            std::strtod(fmt::format("{:.16G}", number).c_str(), nullptr) != number) {
          has_exact_numbers_ = true;
          return worksheet_write_string(sheet, row, column, fmt::format("{}{}", exact_mark, number).c_str(), nullptr);
        }
        if (cell.kind == Kind::real ? std::isfinite(number) : std::abs(number) < 1e15)
          return worksheet_write_number(sheet, row, column, number, nullptr);
        text = std::isnan(number)        ? "NaN"
               : cell.kind == Kind::real ? std::to_string(number)
                                         : std::to_string(cell.integer());
        break;
      }
      case Kind::day:
      case Kind::time:
        // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): the shell has printed these digits
        if (lxw_datetime at{}; std::sscanf(text.c_str(), "%d-%d-%dT%d:%d:%lf", &at.year, &at.month, &at.day, &at.hour,
                                           &at.min, &at.sec) >= 3 &&
                               at.year > 1900 && at.year <= 9999)
          return worksheet_write_datetime(sheet, row, column, &at,
                                          cell.kind == Kind::day ? day_ : format_of_time(text));
        break;
      default:
        break;
    }
    constexpr std::size_t cell_size_max = 32'767;
    if (text.size() > cell_size_max && utf16_size(text) > cell_size_max) return LXW_ERROR_MAX_STRING_LENGTH_EXCEEDED;
    return worksheet_write_string(sheet, row, column, escaped(text).c_str(), row == 0 ? bold_ : nullptr);
  }

  // XML 1.0 has no control characters, U+FFFE or U+FFFF. Readers take _x000D_ for a character, and the library writes a
  // string that starts with <r> as markup. `also` lists further characters to escape.
  static std::string escaped(std::string_view text, std::string_view also = "\r") {
    std::string made;
    for (std::size_t i = 0; i < text.size(); ++i) {
      const std::string_view rest = text.substr(i);
      const bool is_like_escape =
          rest.starts_with("_x") && rest.size() >= 6 &&
          std::ranges::all_of(rest.substr(2, 4), [](unsigned char c) { return std::isalnum(c); });
      const unsigned char c = rest[0];
      if (rest.starts_with("\ufffe") || rest.starts_with("\uffff")) {
        made += rest.starts_with("\ufffe") ? "_xFFFE_" : "_xFFFF_";
        i += 2;
      } else if ((c < ' ' && c != '\t' && c != '\n') || also.contains(rest[0]) || (i == 0 && rest.starts_with("<r>")) ||
                 (is_like_escape && rest.size() > 6 && !std::isalnum(static_cast<unsigned char>(rest[6])))) {
        made += fmt::format("_x{:04X}_", c);
      } else {
        made += rest[0];
      }
    }
    return made;
  }

  lxw_workbook* const book_;
  bool has_exact_numbers_ = false;
  std::set<std::string> sheet_names_;  // They are in lower case.
  std::map<std::string, lxw_format*> time_formats_;
  lxw_format *const bold_ = workbook_add_format(book_), *const day_ = number_format("yyyy-mm-dd"),
                    *const duration_ = number_format("[h]:mm:ss");
};

}  // namespace

ParseResult write_xlsx(std::string_view tables, Payload& bytes) {
  const int file = ::memfd_create("xlsx", MFD_CLOEXEC);  // the library writes to a path only
  lxw_workbook_options options{.constant_memory = LXW_TRUE};
  lxw_workbook* const book = workbook_new_opt(("/proc/self/fd/" + std::to_string(file)).c_str(), &options);
  if (!book) throw std::bad_alloc();
  BookWriter writer(book);
  ParseResult result;
  for (std::string_view name, cells; result && data::read_sized(tables, name) && data::read_sized(tables, cells);)
    result = writer.add_sheet(data::well_formed(name), cells);
  if (const lxw_error error = workbook_close(book); error && result)
    result = refused(std::string("toXlsx: ") + lxw_strerror(error));
  char block[1 << 16];
  for (ssize_t size = 0; result && (size = ::read(file, block, sizeof block)) > 0;)
    if (!bytes.add(std::string_view(block, size))) result = std::unexpected(bytes.too_large());
  ::close(file);
  if (!result || !writer.has_exact_numbers()) return result;
  return add_with_exact_numbers(std::exchange(bytes.bytes(), {}), bytes);
}

}  // namespace m31::runtime
