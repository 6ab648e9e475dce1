// TableForm: how a table stands in a text: what separates its cells, and where the row with the
// names of its columns is. Found by a look at the beginning of the text, as far as it is not said. Pure.
//
// People, devices and spreadsheets write them in many ways: with semicolons where a comma is the
// decimal mark, with a title, notes or comments above the names, with a line `sep=;` for Excel. A usual table is known
// by its first two lines.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/data/column_kind.h"

namespace m31::formats {

inline constexpr std::size_t form_bytes_max = std::size_t{64} << 10;  // of a text are looked at

// What a program says of the table, in place of what would be found.
struct FormSaid {
  std::optional<char> separator, decimal;
  std::optional<bool> has_names;
  std::optional<std::size_t> skipped_lines;
  bool has_blank_runs = false;  // Any number of blanks and tabs separates two cells.
  bool is_formatted = false;    // Numbers may have a currency sign, a percent sign or thousands separators.
  data::DayOrder order = data::DayOrder::unknown;
  std::vector<std::string> missing;  // These cells are None.

  // A separator of several bytes is replaced by `separator` before the text is read. TableState encodes it.
  std::string long_separator;

  // This says what irregular rows mean. TableState encodes it.
  struct Rows {
    bool is_ragged = false;                       // A short row only lacks its last cells.
    bool is_continued = false;                    // Later files have no header.
    std::optional<bool> has_units;                // The row below the header is left out.
    std::optional<std::size_t> footer;            // So many rows at the end of each file are left out.
    std::optional<bool> has_escapes, has_quotes;  // These are for TSV.
    auto fields() { return std::tie(is_ragged, is_continued, has_units, footer, has_escapes, has_quotes); }
    std::size_t footer_rows() const { return footer.value_or(0); }
  } rows;

  auto fields() {
    return std::tie(separator, decimal, has_names, skipped_lines, has_blank_runs, is_formatted, order, missing);
  }
  data::Notation notation(char in_text) const { return {in_text, decimal, order, is_formatted}; }
  bool is_missing(std::string_view cell) const { return std::ranges::find(missing, cell) != missing.end(); }
};

struct TableForm {
  char separator = ',';
  std::pair<char, bool> unused;  // Checkpoints have these.
  bool has_names = true;
  bool is_padded = false;                            // a blank stands behind each separator
  bool has_comments = false;                         // lines that begin with # and are no row
  bool is_fenced = false;                            // by ```, as it was copied from a README or a chat
  std::size_t skipped_lines = 0, skipped_bytes = 0;  // above the row with the names, or the first row
  std::string told;                                  // This is a notice, such as of lines that are left out.
  std::string doubt;                                 // This is an error: the first lines can be read in several ways.

  auto fields() {
    return std::tie(separator, unused.first, unused.second, has_names, is_padded, has_comments, is_fenced,
                    skipped_lines, skipped_bytes, told);
  }
  bool operator==(const TableForm&) const = default;
  // Returns the form of the rows alone, without what concerns the beginning of the text.
  TableForm without_preamble() const {
    TableForm form = *this;
    form.skipped_lines = form.skipped_bytes = 0;
    form.told.clear();
    form.doubt.clear();
    return form;
  }
};

// `usual`: the separator where there is a choice. `is_whole`: nothing follows `text`. Nothing: too little has come to
// tell.
std::optional<TableForm> form_of(std::string_view text, bool is_whole, char usual, const FormSaid& said);

// Returns whether the first row has only distinct words, as a header does.
bool could_be_header(std::string_view text, const TableForm& form);

// Is a line that has not as many cells as the table none of its rows?
bool is_remark(std::string_view line, const TableForm& form);

// Does a row begin with a word for the sum of those above it? People have one below their tables.
bool is_total(std::string_view row, const TableForm& form);
inline bool may_be_total(std::string_view row) {
  const char first = static_cast<char>(row[0] | 0x20);
  if (first != 't' && first != 's' && first != 'g') return first == '"';
  const char second = row.size() > 1 ? static_cast<char>(row[1] | 0x20) : ' ';
  return second == 'o' || second == 'u' || second == 'r' || second == 'e';
}

}  // namespace m31::formats
