// The cells of a table's text: where its rows end, and what stands in their cells.
//
//   - CSV is RFC 4180: quoted cells may hold separators, line ends and doubled quotes.
//   - In TSV a cell that quotes enclose is read as spreadsheets write it, with doubled quotes and line ends; any other
//     quote is text. A backslash is text too, unless the program says that \t \n \r and \\ are escapes.
//
// One is used for one text, by the processor on which its fibril runs.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "kernel/formats/csv/table_form.h"
#include "kernel/words/csv/csv_marks.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::formats {

class TableCells final : public words::RecordEnds {
 public:
  TableCells(const TableForm& form, bool has_enclosing_quotes)
      : form_(form), encloses_(has_enclosing_quotes), marks_(form.separator) {}
  const TableForm& form() const { return form_; }

  // ---- rows
  void begin() override { at_ = At::begin; }
  std::size_t find(std::string_view text, std::size_t from) override;
  // The separators between the cells of the row that was found last; null: they are not known.
  const words::CsvMarks* marks() const { return cut_ ? &marks_ : nullptr; }
  std::size_t inner_line_ends(std::string_view row) const {
    return cut_ ? marks_.inner_line_ends() : static_cast<std::size_t>(std::ranges::count(row, '\n'));
  }
  bool is_open() const { return !cut_ && at_ == At::quoted; }  // a quote was not closed in what `find` saw last
  std::size_t first_row(std::string_view text);                // of what is left at the end of a text: its bytes
  bool is_ascii() const { return cut_ && !marks_.has_high_bytes(); }

  // ---- cells of a row, one after the other
  void begin_row() { scratch_.clear(); }
  // The cell at `at`, which advances behind its separator, past the end after the last. False: it is no cell, and
  // fault() says why. An escape is read only in one that is wanted.
  bool take(std::string_view row, std::size_t& at, bool wanted, std::string_view& cell);
  // Inside of the quotes at `at`, which advances behind what closes them.
  bool take_quoted(std::string_view row, std::size_t& at, std::string_view& cell);
  std::string_view fault() const { return fault_; }

  // ---- TSV
  void set_dialect(const FormSaid::Rows& said);
  // Returns whether this row has the first backslash outside of quotes, and the program has not said what that means.
  bool has_first_backslash(std::string_view row) const {
    return encloses_ && backslash_ == Backslash::unknown && row.contains('\\') && next_backslash(row, 0) != row.npos;
  }
  // Looks at the text from that row on. Returns false if all of its backslashes could be escapes.
  bool take_backslashes_as_text(std::string_view text);

  // This is what it has learnt from the rows so far.
  enum class Backslash : std::uint8_t { unknown, text, escape, last = escape };
  using Memory = std::pair<Backslash, bool>;  // The flag is not used, but checkpoints have it.
  Memory memory() const { return {backslash_, false}; }
  void remember(Memory memory) { backslash_ = memory.first; }

 private:
  enum class At : std::uint8_t { begin, plain, quoted, quote } at_ = At::begin;  // of a cell

  std::size_t find_enclosed(std::string_view text, std::size_t from);
  std::size_t end_of_row(std::string_view text, bool ends, bool& open);
  std::size_t closing_quote(std::string_view text, std::size_t at, bool ends, bool& open) const;
  std::size_t next_backslash(std::string_view text, std::size_t at) const;  // It skips quoted cells.
  void unescape(std::string_view row, std::string_view& cell);
  // Where a cell of the row that stands otherwise in the text is put together, twice at most. It is never longer than
  // there, so the first makes room for all.
  std::size_t begin_scratch(std::string_view row) {
    if (scratch_.empty()) scratch_.reserve(2 * row.size());
    return scratch_.size();
  }

  TableForm form_;
  bool encloses_;
  words::CsvMarks marks_;
  bool cut_ = false, ignores_quotes_ = false;
  Backslash backslash_ = Backslash::unknown;
  std::string scratch_;  // cells that stand otherwise in the text
  std::string_view fault_;
};

}  // namespace m31::formats
