// TableStream: the rows of csv and tsv, made one by one from the texts of a source. How the table stands in a text is
// found by a look at its beginning, as far as the program does not say it (table_form.h); how its rows are cut into
// cells says table_cells.h. Of several files each is looked at, and their columns are matched by name
// (table_columns.h).
//
// With a row type only its columns are read, and the rest is passed over; without one every cell is an Any.
//
// Code by theme: table_stream.cc rows, table_header.cc the names of columns, table_kinds.cc what they hold.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/base/utf8.h"
#include "kernel/vm/fibril.h"
#include "kernel/words/csv/row_places.h"
#include "kernel/words/csv/table_cells.h"
#include "kernel/words/csv/table_form.h"
#include "kernel/words/streams/each_text.h"
#include "kernel/words/streams/record_stream.h"
#include "kernel/words/streams/row_shape.h"

namespace m31::words {

class TableStream final : public RowStream {
 public:
  // `usual`: what separates the cells where there is a choice; tabs make it TSV. `row`: Any, or the record type of the
  // rows.
  TableStream(ChunkReader reader, char usual, const types::Type* row, FormSaid said, bool is_of_text)
      : texts_(new EachText(std::move(reader))),
        usual_(usual),
        said_(std::move(said)),
        row_(row),
        is_of_text_(is_of_text) {}

  NativeStatus next(NativeCall& call) override;
  NativeStatus next_row(NativeCall& call, std::span<const std::string> wanted, Row& row) override;
  std::span<const Cell> cells() const override { return given_; }
  NativeStatus read_type(NativeCall& call, const types::Type*& row, bool& may_grow) override;
  // The cells of the next row; not found: there is none, or the type of the rows was wanted.
  NativeStatus read_next(NativeCall& call, bool& found);
  const types::Type* row_type() const { return shape_ ? shape_->type() : nullptr; }
  std::span<const Cell> all_cells() const { return cells_; }
  std::string_view file_name() const override { return texts_->name(); }
  // Remembers the place of the row that was read last, as the row with this number.
  void note_place(std::uint64_t row) {
    if (number_ == 1) file_ = file_name();
    places_.add(row, file_, line_);
  }
  const RowPlaces& places() const { return places_; }

 private:
  // Its cells are known, as many as there are columns, and in UTF-8.
  bool is_usual_row(std::string_view record) const {
    if (!is_regular_ || !cells_of_->cuts() || cells_of_->cuts()->size() + 1 != place_.size() || record.empty())
      return false;
    if (record[0] == form_.separator || record[0] == ' ' || record == header_) return false;
    return cells_of_->is_ascii() || is_utf8(record);
  }
  static bool is_utf8(std::string_view record) {
    const std::size_t ascii = ascii_prefix(record);
    return ascii == record.size() || decode(record.data() + ascii, record.data() + record.size()).well_formed;
  }

  NativeStatus read_unusual(NativeCall& call, std::string_view record, bool& found);
  // Rows of empty cells, and the one that followed them.
  NativeStatus read_held(NativeCall& call, bool& found);
  void end_text(vm::Fibril& fibril);
  // Not found: it is no row.
  NativeStatus read_record(NativeCall& call, std::string_view record, bool& found);
  // A text begins, and how its table stands in it is found out.
  NativeStatus begin_text(NativeCall& call, bool& has_text);
  void find_spacing();
  // Do the columns of a later text have names of their own? Else it goes on with the rows of the one before.
  bool has_names(const TableForm& form);
  static bool read_names(TableCells& cells, std::string_view record, std::vector<std::string>& names,
                         std::string& fault);
  bool is_tsv(const TableForm& form) const { return usual_ == '\t' && form.separator == '\t'; }
  void take_form(vm::Fibril& fibril, const TableForm& form);
  // A quote is open where the text ends. Of CSV the row goes on in the next file; of TSV it was a letter, and rows may
  // follow. False: there is no row yet.
  bool close_row(std::string_view& record);
  // Tables of old programs are in Windows-1252, which begins no letter as UTF-8 does.
  std::string_view as_utf8(vm::Fibril& fibril, std::string_view record);
  // Of warnings.
  std::string name() const {
    return texts_->name().empty() ? usual_ == ',' ? "csv" : "tsv" : std::string(texts_->name());
  }
  std::string at_line() const { return name() + ", line " + std::to_string(line_) + ": "; }

  // "sales.csv, line 3: ". A text of the program has no lines that a person could count.
  std::string where() const;
  bool fail(std::string_view what);
  // Of each text: the names of its columns, or data that go on with the columns of the first.
  bool read_first_row(vm::Fibril& fibril, std::string_view record, bool& is_data);
  // Columns without a name at the end of the rows are none until a cell there holds something.
  bool name_spare(vm::Fibril& fibril);
  void list_wanted();
  // The columns stand in the order of the row type, or are numbered.
  bool read_nameless(vm::Fibril& fibril, std::size_t count, bool& is_data);
  static std::string list_of(std::span<const std::string> names);
  // Columns of the shape that the text does not have.
  void empty_others();
  bool read_header(vm::Fibril& fibril, std::vector<std::string> names);
  // Any rows have a column for each name so far.
  void set_shape(const std::vector<std::string>& names);
  // Decides how the cells of each column are read, by what has arrived of the text (column_survey.h).
  void find_kinds(vm::Fibril& fibril, std::string_view first_row);
  // A code or string that comes later changes that from its row on. Odd cells among numbers also get their origin.
  void note_odd_cells(vm::Fibril& fibril);
  void tell_code(vm::Fibril& fibril, std::size_t place);
  static std::string as_texts(const Column& column) {
    return ", csv({\"" + std::string(column.name) + "\": String}) reads all as texts";
  }

  // The columns of a later text are found by their names. Cells of those that it lacks are empty.
  bool read_later_header(vm::Fibril& fibril, std::vector<std::string> names);
  bool put(const Column& column, std::string_view text, Cell& cell) {
    return has_plain_cells() ? read_cell(column, text, cell) : put_unusual(column, text, cell);
  }
  bool put_unusual(const Column& column, std::string_view text, Cell& cell);

  bool has_plain_numbers() const { return form_.decimal == '.' && !form_.has_groups; }
  bool has_plain_cells() const { return has_plain_numbers() && !said_.is_formatted && said_.missing.empty(); }

  // A number with a decimal comma, which is read as if a point stood there, or with marks between thousands.
  bool put_figure(const Column& column, std::string_view text, Cell& cell);
  // A row whose cells are known: only those that are wanted are looked at. False: read_row reads it, and knows what is
  // wrong. REQUIRES: as many cells as the text has columns.
  template <class Read>
  [[gnu::always_inline]] bool read_cut_row(std::string_view record, Read read) {
    const std::vector<std::uint32_t>& cuts = *cells_of_->cuts();
    for (const Target& target : targets_) {
      std::size_t at = target.number == 0 ? 0 : cuts[target.number - 1] + 1;
      const std::size_t end = target.number == cuts.size() ? record.size() : cuts[target.number];
      std::string_view text(record.data() + at, end - at);
      if (!text.empty() && text[0] == '"' && !cells_of_->take_quoted(record, at, text)) return false;
      if (!read(*target.column, text, *target.cell)) return false;
    }
    return true;
  }

  void begin_row(std::string_view record) {
    cells_of_->begin_row();
    if (has_plain_numbers()) return;
    doubtful_ = {};
    numbers_.clear();
    numbers_.reserve(record.size());
  }

  // False: it is wrong, and fault_ says why. Not is_row: it is a line without cells, or a comment.
  bool read_row(vm::Fibril& fibril, std::string_view record, bool& is_row);
  bool refuse_count(std::string_view record, std::size_t count, bool& is_row);
  struct Drop {
    void operator()(EachText* texts) const { texts->drop(); }
  };
  std::unique_ptr<EachText, Drop> texts_;
  std::unique_ptr<RecordSource> source_;  // of the text at hand; none between two
  TableForm form_, first_form_;           // of the text at hand; of the first, for those that go on with it
  std::unique_ptr<TableCells> cells_of_;
  const char usual_;
  const FormSaid said_;
  const types::Type* row_;
  bool is_declared_ = true;  // row_ was not made of the fields that a word wants
  const bool is_of_text_;
  std::unique_ptr<RowShape> shape_;  // once the first text has begun
  std::vector<std::string> names_;   // of all columns so far
  std::vector<int> place_of_name_;   // of each of them the column of the shape, or -1
  std::vector<int> first_place_;     // place_ of the first text
  std::size_t spare_ = 0,
              first_spare_ = 0;  // the first column of the text that has no name, nor cells so far; 0: there is none
  std::vector<int> place_;       // of each column of the text: the column of the shape, or -1
  std::vector<std::size_t> wanted_;  // columns of the text that are columns of the shape
  struct Target {
    std::size_t number;  // of the column in the text
    const Column* column;
    Cell* cell;
  };
  std::vector<Target> targets_;      // the same, with what is read there
  std::vector<Cell> cells_, given_;  // of the shape's columns; of those that next_row was asked for
  std::vector<std::size_t> given_from_;
  std::string header_;  // the last one, as it stood
  std::string fault_;
  std::vector<std::string> origins_;  // of the cells of the last row
  RowPlaces places_;
  std::string_view file_;                     // of the last row in places_
  std::string open_row_, open_at_;            // that a text ends in, for the next one, and where it began
  std::string held_row_;                      // the same of TSV, without the rows that follow
  std::string decoded_;                       // the row at hand, from Windows-1252
  std::string_view doubtful_;                 // of them one that may be a number
  std::string numbers_, number_text_;         // cells with a decimal comma, written with a point
  bool wants_type_ = false;                   // and no row yet
  bool is_begun_ = false, is_whole_ = false;  // while a text is looked at
  bool is_regular_ = false;                   // rows may be read as is_usual_row says
  bool is_total_ = false;                     // the row that was read last
  std::size_t count_ = 0;                     // of cells in the first row of a later text
  bool is_first_row_ = false, begins_with_data_ = false, is_cut_ = false;
  bool was_looked_at_ = false;                                                  // a text, for codes
  bool has_odd_cell_ = false;                                                   // in the row that was read last
  bool is_rewritten_ = false, has_blank_runs_ = false, has_long_rows_ = false;  // the text at hand
  bool is_windows_1252_ = false, keeps_bytes_ = false, has_short_rows_ = false,
       has_doubtful_ = false;              // and was told so
  std::int64_t line_ = 0, next_line_ = 1;  // of the text at hand: where the row begins
  std::uint64_t number_ = 0;               // the row's
  std::uint64_t empty_rows_ = 0;           // that have come, and are given once one follows them
  std::string_view held_record_;           // that one
};

}  // namespace m31::words
