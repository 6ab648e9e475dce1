#include <sys/mman.h>
#include <unistd.h>
#include <xlsxwriter.h>

#include <algorithm>
#include <cmath>

#include "kernel/data/markup.h"
#include "runtime/parse/tables.h"

namespace m31::runtime {

namespace {

class BookWriter {
 public:
  explicit BookWriter(lxw_workbook* book) : book_(book) { format_set_bold(bold_); }

  ParseResult add_sheet(const std::string& name, std::string_view cells) {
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
        if (cell.kind == Kind::real ? std::isfinite(number) : std::abs(number) < 1e15)
          return worksheet_write_number(sheet, row, column, number, nullptr);
        text = cell.kind == Kind::real ? std::to_string(number) : std::to_string(cell.integer());
        break;
      }
      case Kind::day:
      case Kind::time:
        if (lxw_datetime at{}; std::sscanf(text.c_str(), "%d-%d-%dT%d:%d:%lf", &at.year, &at.month, &at.day, &at.hour,
                                           &at.min, &at.sec) >= 3 &&
                               at.year > 1900 && at.year <= 9999)
          return worksheet_write_datetime(sheet, row, column, &at, cell.kind == Kind::day ? day_ : time_);
        break;
      default:
        break;
    }
    return worksheet_write_string(sheet, row, column, escaped(text).c_str(), row == 0 ? bold_ : nullptr);
  }

  // Readers take _x000D_ for that character, and <r>..</r> is written as markup.
  static std::string escaped(std::string_view text) {
    std::string made;
    for (std::size_t i = 0; i < text.size(); ++i) {
      if (text[i] == '\0')
        made += "_x0000_";
      else if (i == 0 && text.starts_with("<r>"))
        made += "_x003C_";
      else if (text.substr(i, 2) == "_x" && i + 6 < text.size() && text[i + 6] == '_')
        made += "_x005F_";
      else
        made += text[i];
    }
    return made;
  }

  lxw_workbook* const book_;
  lxw_format *const bold_ = workbook_add_format(book_), *const day_ = number_format("yyyy-mm-dd"),
                    *const time_ = number_format("yyyy-mm-dd hh:mm:ss"), *const duration_ = number_format("[h]:mm:ss");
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
  return result;
}

}  // namespace m31::runtime
