// TableStream: the rows of csv and tsv, made one by one from the texts of a source. It finds how the table stands in
// each text (table_form.h) and cuts the text into records. A TableHeader reads the names of the columns, a RowScanner
// the cells, and a TableReport words the warnings and errors.
//
// Some decisions need the text that follows. For a file that is always the next 64 KiB, so that the result does not
// depend on where buffers end. For a pipe it is as much of that as arrives before a short silence.
//
// table_surveying.cc has the part that finds the kinds of the columns.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/formats/csv/header_survey.h"
#include "kernel/formats/csv/row_places.h"
#include "kernel/formats/csv/row_scanner.h"
#include "kernel/words/streams/each_text.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::formats {

class TableStream final : public words::RowStream {
 public:
  TableStream(words::ChunkReader reader, TableOptions options)
      : texts_(new words::EachText(std::move(reader))),
        origin_(words::retained(texts_->source())),
        options_(std::move(options)) {}

  NativeStatus next(NativeCall& call) override;
  NativeStatus read_type(NativeCall& call, const types::Type*& row, bool& may_grow) override;
  std::string_view file_name() const override { return texts_->name(); }
  std::int64_t line() const override { return report_.line(); }
  void expect_columns(std::vector<std::string> names);  // All rows get those of them that a later file has.
  void require_fields(std::vector<std::string> names) override { required_ = std::move(names); }
  void read_only(std::vector<std::string> names) override { options_.only = std::move(names); }
  void read_sparse(std::vector<std::string> names) override;
  const std::vector<std::string>* sparse_fields() const override {
    return options_.filled ? &*options_.filled : nullptr;
  }
  words::EachText& texts() override { return *texts_; }
  words::SharedState state() const override;
  words::ReadCounts counts() const override {
    words::ReadCounts counts = report_.counts();
    counts.kinds_have_changed = kinds_have_changed_;
    return counts;
  }
  void take_over(const words::ReaderState& state, const words::ReadCounts& counts) override;
  bool has_blocks() const override { return header_.is_dynamic() && scanner_.has_plain_cells(); }
  NativeStatus next_block(NativeCall& call, words::ColumnBlock*& block) override;
  void start_in(const words::ReaderState& state);  // It is new, and reads a split for another reader.

  // A flow without effects can start again if a row has contradicted the guess of the kinds.
  bool is_unread() const { return use.taken == 0 && report_.row() == 0; }
  bool can_reopen() const;
  bool can_read_again() const { return is_contradicted_ && !options_.surveys_all && can_reopen(); }
  TableStream* read_again();  // Returns a new reader that surveys everything first. REQUIRES: can_reopen.

  // Reads the cells of the next row. `found` stays false if there is none, or if read_type is asking.
  NativeStatus read_next(NativeCall& call, bool& found);
  const types::Type* row_type() const { return header_.shape().type(); }
  // Remembers the place of the row that was read last, as the row with this number.
  void note_place(std::uint64_t row) { places_.add(row, file_name(), report_.line()); }
  // This is the same for all rows of the part of a flow that is being merged.
  void note_mapped_places(std::uint64_t row) {
    mapped_places.for_each(counts().lines,
                           [&](std::string_view file, std::int64_t at) { places_.add(row++, file, at); });
  }
  data::Notation notation() const { return options_.said.notation(scanner_.form().separator); }
  const RowPlaces& places() const { return places_; }

 private:
  struct Surveying {
    explicit Surveying(const FormSaid& said) : survey(said) {}
    TableSurvey survey;
    words::Counted<TableStream> reader;
    bool is_of_all = false;                 // The reader has begun at the start of the input.
    std::uint64_t next_check = UINT64_MAX;  // After so many bytes, it stops unless a column is undecided.
  };

  void read_all() override;
  NativeStatus answer_to(NativeCall& call, vm::ChunkSource::State state, bool can_stop = false);
  bool holds_nothing_back() const;
  NativeStatus refuse_end(NativeCall& call);
  bool can_read_usual_rows() const;
  NativeStatus begin_text(NativeCall& call, bool& has_text);
  NativeStatus find_form(NativeCall& call);
  void find_spacing();
  bool take_form(vm::Fibril& fibril, const TableForm& found);  // Returns false if the report has a fault.
  void begin_records(bool is_at_start = true);
  bool end_text(vm::Fibril& fibril);  // Returns false if the report has a fault.
  bool is_filled(std::string_view record) const;
  void hold_for_footer(std::string_view record);
  bool release_from_footer(std::string_view& record);  // Returns false if all held rows may still be the footer.
  void begin_unusual(std::string_view record);
  // A quote is open where the text ends. In CSV the row goes on in the next file; in TSV the quote was a letter, and
  // rows may follow. Returns false if there is no row yet.
  bool close_row(std::string_view& record);
  NativeStatus read_unusual(NativeCall& call);
  NativeStatus look_ahead(NativeCall& call);
  bool has_named_columns();  // If not, the report has a fault.
  NativeStatus sort_record(NativeCall& call, std::string_view record);
  NativeStatus read_held(NativeCall& call, bool& found);
  NativeStatus read_record(NativeCall& call, std::string_view record, bool& found);
  void finish_row(std::string_view record);

  NativeStatus find_kinds(NativeCall& call);
  std::string sample() const;
  bool has_undecided_column() const;
  std::optional<std::uint64_t> bytes_to_survey() const;
  void begin_survey(words::ChunkReader input);
  NativeStatus run_survey(NativeCall& call);

  words::Counted<words::EachText> texts_;
  words::Counted<vm::ChunkSource> origin_;  // It is null if this reader has started in the middle of its input.
  TableOptions options_;
  std::optional<HeaderSurvey> header_survey_;
  std::unique_ptr<Surveying> surveying_;
  TableReport report_{*texts_, options_};
  TableHeader header_{options_.row};
  RowScanner scanner_{options_, header_, report_};
  std::unique_ptr<words::RecordSource> source_;  // It is null between two texts.

  // These are for the beginning of a text.
  bool is_begun_ = false, is_whole_ = false, is_rewritten_ = false, is_first_row_ = false;
  bool wants_type_ = false;      // read_type is asking, so no row is wanted yet.
  bool is_regular_ = false;      // Rows may be given to read_usual.
  bool is_total_ = false;        // The row that was read last looks like the sums of those above it.
  bool is_at_units_ = false;     // The next row is left out.
  bool lacks_line_end_ = false;  // It is about the last record that read_usual has not read.
  bool wants_kinds_ = false;     // The held record does not fit the kinds.
  bool is_surveyed_row_ = false, is_contradicted_ = false, kinds_have_changed_ = false;

  // These hold what has been taken from the text and is not read yet.
  std::string_view unusual_;        // This record may be waiting for the text ahead of it.
  std::uint64_t empty_rows_ = 0;    // They only count once another row follows them.
  std::string_view held_record_;    // This row comes after those, and perhaps after a survey.
  std::string open_row_;            // A CSV text ended inside this row, which goes on in the next.
  std::string closed_row_;          // This is such a row of TSV, without the rows that follow it.
  std::deque<std::string> footer_;  // These are the last rows so far, with their line ends.
  std::size_t filled_footer_rows_ = 0;
  std::string released_row_;
  std::string_view ahead_;
  std::string joined_ahead_;
  bool has_all_ahead_ = false;  // The text ends with it.

  std::vector<std::string> required_;
  words::CellBlock block_;
  RowPlaces places_;
};

}  // namespace m31::formats
