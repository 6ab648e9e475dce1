#include "kernel/formats/csv/table_stream.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "kernel/formats/csv/escaped_quotes.h"
#include "kernel/formats/csv/table_spacing.h"
#include "kernel/formats/csv/table_state.h"
#include "kernel/words/streams/marked_source.h"

namespace m31::formats {
namespace {

constexpr std::string_view byte_order_mark = "\uFEFF";

}  // namespace

NativeStatus TableStream::next(NativeCall& call) {
  bool found = false;
  if (const NativeStatus status = read_next(call, found); status != NativeStatus::done) return status;
  call.args[1] = found;
  return done(call, found ? scanner_.make_row(call.heap) : 0);
}

void TableStream::expect_columns(std::vector<std::string> names) {
  if (!header_.is_known() && options_.said.has_names != false)
    header_survey_.emplace(texts_->source().inputs(), std::move(names));
}

void TableStream::read_sparse(std::vector<std::string> names) {
  expect_columns(names);
  options_.filled = std::move(names);
  if (header_.is_known()) scanner_.bind_columns();
}

void TableStream::read_all() {
  options_.only = options_.filled = std::nullopt;
  header_survey_.reset();
  if (header_.is_known()) scanner_.bind_columns();
}

NativeStatus TableStream::read_type(NativeCall& call, const types::Type*& row, bool& may_grow) {
  bool found = false;
  wants_type_ = true;
  const NativeStatus status = header_.is_known() ? NativeStatus::done : read_next(call, found);
  wants_type_ = false;
  row = row_type();
  may_grow = header_.first_spare() > 0 || !texts_->is_single();
  return status;
}

NativeStatus TableStream::read_next(NativeCall& call, bool& found) {
  if (has_rows_to_skip() && !wants_type_) [[unlikely]]
    if (const NativeStatus status = skip_rows(call); status != NativeStatus::done) return status;
  for (;;) {
    if (!unusual_.empty()) [[unlikely]] {
      const NativeStatus status = read_unusual(call);
      if (status != NativeStatus::done || (wants_type_ && header_.is_known())) return status;
    }
    if (!held_record_.empty()) [[unlikely]] {
      if (const NativeStatus status = read_held(call, found); status != NativeStatus::done || found) return status;
      continue;
    }
    if (std::string_view record; !footer_.empty() && release_from_footer(record)) [[unlikely]] {
      begin_unusual(record);
      continue;
    }
    if (!source_) [[unlikely]] {
      bool has_text = false;
      const NativeStatus status = begin_text(call, has_text);
      if (status != NativeStatus::done || !has_text) return status;
    }
    switch (source_->next(call.fibril, scanner_.cutter())) {
      case words::RecordSource::Step::some:
        break;
      case words::RecordSource::Step::wait:
        return NativeStatus::blocked;
      case words::RecordSource::Step::again: {
        const bool can_stop = source_->is_between_records() && !is_first_row_ && !is_rewritten_ && holds_nothing_back();
        return answer_to(call, vm::ChunkSource::State::again, can_stop);
      }
      case words::RecordSource::Step::failed:
        return call.raise(source_->failure());
      case words::RecordSource::Step::too_long:
        report_.point_at_next_line();
        report_.fail("the row is longer than 64 MiB: perhaps a quote is missing at the end of a cell");
        return call.raise(ErrorKind::limit_exceeded, report_.fault());
      case words::RecordSource::Step::end:
        if (!end_text(call.fibril)) return call.raise(ErrorKind::bad_data, report_.fault());
        if (call.fuel < 0) return NativeStatus::again;
        continue;
    }
    std::string_view record = source_->record();
    call.fuel -= static_cast<std::int64_t>(record.size() / 16 + 1);
    if (is_regular_ && scanner_.read_usual(record)) [[likely]] {
      report_.begin_record(scanner_.cutter().inner_line_ends(record));
      report_.count_row();
      finish_row(record);
      found = true;
      return NativeStatus::done;
    }
    if (scanner_.cutter().is_open() && !close_row(record)) continue;
    lacks_line_end_ = source_->lacks_line_end();
    if (record.empty() && header_.width() == 1 && header_.is_dynamic() && !is_first_row_ && footer_.empty()) {
      ++empty_rows_;
      is_regular_ = false;
    }
    if (options_.said.rows.footer_rows() > 0 && !is_first_row_)
      hold_for_footer(record);
    else
      begin_unusual(record);
  }
}

void TableStream::begin_unusual(std::string_view record) {
  report_.begin_record(scanner_.cutter().inner_line_ends(record));
  report_.forget_place();
  unusual_ = record;
}

bool TableStream::is_filled(std::string_view record) const {
  return std::ranges::any_of(record, [&](char c) { return c != scanner_.form().separator && c != ' ' && c != '\n'; });
}

void TableStream::hold_for_footer(std::string_view record) {
  footer_.push_back(std::string(record) + '\n');
  filled_footer_rows_ += is_filled(record) ? 1 : 0;
}

bool TableStream::release_from_footer(std::string_view& record) {
  if (filled_footer_rows_ <= options_.said.rows.footer_rows()) return false;
  released_row_ = std::move(footer_.front());
  footer_.pop_front();
  filled_footer_rows_ -= is_filled(released_row_) ? 1 : 0;
  // The cutter only knows the cells of the row that it has found last.
  scanner_.cutter().begin();
  scanner_.cutter().find(released_row_, 0);
  record = std::string_view(released_row_).substr(0, released_row_.size() - 1);
  return true;
}

inline void TableStream::finish_row(std::string_view record) {
  is_total_ = may_be_total(record) && header_.width() > 1 && is_total(record, scanner_.form());
  scanner_.finish_row();
}

// The first row may be of any kind. The others are the usual rows that follow it in the same chunk.
NativeStatus TableStream::next_block(NativeCall& call, words::ColumnBlock*& block) {
  bool found = false;
  if (const NativeStatus status = read_next(call, found); status != NativeStatus::done) return status;
  block = found ? &block_ : nullptr;
  if (!found) return NativeStatus::done;
  scanner_.begin_block(block_);
  scanner_.copy_cells_to(block_);
  block_.add_row(report_.line());
  if (!is_regular_ || !source_ || !held_record_.empty()) return NativeStatus::done;
  while (!block_.is_full() && source_->next_in_chunk(scanner_.cutter())) {
    const std::string_view record = source_->record();
    call.fuel -= static_cast<std::int64_t>(record.size() / 16 + 1);
    const bool is_in_block = scanner_.read_usual_to(record, block_);
    const bool is_usual = is_in_block || scanner_.read_usual(record);
    report_.begin_record(scanner_.cutter().inner_line_ends(record));
    if (!is_usual) {
      report_.forget_place();
      unusual_ = record;
      break;
    }
    report_.count_row();
    finish_row(record);
    if (!is_in_block) scanner_.copy_cells_to(block_);
    block_.add_row(report_.line());
  }
  return NativeStatus::done;
}

NativeStatus TableStream::read_unusual(NativeCall& call) {
  if (scanner_.looks_ahead(unusual_))
    if (const NativeStatus status = look_ahead(call); status != NativeStatus::done) return status;
  const std::string_view record = std::exchange(unusual_, {});
  if (!scanner_.check_encoding(record)) return call.raise(ErrorKind::bad_data, report_.fault());
  is_regular_ = false;
  return sort_record(call, record);
}

bool TableStream::can_read_usual_rows() const {
  return scanner_.has_plain_cells() && !scanner_.form().is_fenced && header_.first_spare() == 0 && empty_rows_ == 0 &&
         !report_.keeps_place() && !is_at_units_ && options_.said.rows.footer_rows() == 0;
}

bool TableStream::holds_nothing_back() const {
  return header_.is_known() && !wants_type_ && empty_rows_ == 0 && !is_total_ && !report_.keeps_place() &&
         !is_at_units_ && footer_.empty() && !scanner_.was_short_row();
}

// Returns `done` unless the input has ended inside a row, or without a column that the program uses.
NativeStatus TableStream::refuse_end(NativeCall& call) {
  if (!open_row_.empty()) {
    const bool has_backslash = std::exchange(open_row_, {}).contains("\\\"");
    report_.fail(has_backslash
                     ? "a quote is not closed: a backslash before a quote escapes it only if the first 64 KiB "
                       "of the file are malformed otherwise"
                     : "a quote is not closed");
    return call.raise(ErrorKind::bad_data, report_.fault());
  }
  const std::string missing = header_.missing_column();
  // Whole rows have no declared columns, so for them this is the error about a field that a record lacks.
  return missing.empty()
             ? NativeStatus::done
             : call.raise(header_.is_dynamic() && required_.empty() ? ErrorKind::type_error : ErrorKind::bad_data,
                          missing);
}

words::SharedState TableStream::state() const {
  auto state = std::make_shared<TableState>(options_, header_);
  state->scanner = scanner_.memory();
  state->reported = report_.reported();
  state->is_in_text = source_ != nullptr;
  return state;
}

void TableStream::take_over(const words::ReaderState& state, const words::ReadCounts& counts) {
  const auto& table = static_cast<const TableState&>(state);
  header_ = table.header;
  options_.kinds = table.options.kinds;
  scanner_.remember(table.scanner);
  report_.take_over(counts, table.reported);
  is_first_row_ = is_rewritten_ = is_regular_ = false;
  source_.reset();
  if (table.is_in_text) begin_records(false);
}

void TableStream::start_in(const words::ReaderState& state) {
  take_over(state, {});
  origin_.reset();
  report_.lose_count();
  texts_->stand_in(0, source_ != nullptr);
}

NativeStatus TableStream::look_ahead(NativeCall& call) {
  ahead_ = source_->behind().substr(0, form_bytes_max);
  has_all_ahead_ = false;
  if (ahead_.size() == form_bytes_max) return NativeStatus::done;
  const std::size_t lacking = form_bytes_max - ahead_.size();
  const NativeStatus status = answer_to(call, texts_->look_ahead(call.fibril, lacking));
  if (status != NativeStatus::done) return status;
  has_all_ahead_ = texts_->has_all_in_head() && texts_->head().size() <= lacking;
  // An item is a line without its end.
  const auto line_end = [&](std::string_view before) { return texts_->items() && !before.empty() ? "\n" : ""; };
  const std::string_view head = texts_->head().substr(0, lacking);
  joined_ahead_.assign(ahead_).append(line_end(ahead_)).append(head);
  ahead_ = joined_ahead_.append(head.size() < lacking ? line_end(head) : "");
  return NativeStatus::done;
}

bool TableStream::has_named_columns() {
  std::vector<std::string> names = required_;
  if (options_.types && texts_->is_single())
    names.insert(names.end(), options_.types->names.begin(), options_.types->names.end());
  return header_.has_columns(report_, names);
}

// The record may hold names, be left out, or be held for read_held.
NativeStatus TableStream::sort_record(NativeCall& call, std::string_view record) {
  if (std::exchange(is_first_row_, false)) {
    bool is_data = false;
    const bool is_first_text = !header_.is_known();
    if (is_first_text && !texts_->is_single())
      header_.expect_later_texts(
          options_.only.value_or(header_survey_ && required_.empty() ? header_survey_->found() : required_));
    const bool is_read = header_.read_first_row(call.fibril, report_, scanner_.cutter(), record, is_data) &&
                         (!is_first_text || has_named_columns());
    scanner_.bind_columns();
    if (!is_read) return call.raise(ErrorKind::bad_data, report_.fault());
    is_at_units_ = !is_data && options_.said.rows.has_units == true;
    if (!is_data) return NativeStatus::done;
  }
  if (std::exchange(is_at_units_, false)) return NativeStatus::done;
  // Rows of separators alone are data only where others follow: spreadsheets leave them below a table.
  if (header_.width() > 1 && record.find_first_not_of(scanner_.form().separator) == std::string_view::npos) {
    ++empty_rows_;
    return NativeStatus::done;
  }
  held_record_ = record;
  return NativeStatus::done;
}

NativeStatus TableStream::read_held(NativeCall& call, bool& found) {
  if (wants_kinds_) {
    if (const NativeStatus status = find_kinds(call); status != NativeStatus::done) return status;
    wants_kinds_ = false;
    is_surveyed_row_ = true;
  }
  scanner_.bind_keys(texts_->source());
  if (empty_rows_ == 0) {
    const NativeStatus status = read_record(call, std::exchange(held_record_, {}), found);
    is_regular_ = can_read_usual_rows();
    return status;
  }
  --empty_rows_;
  report_.count_row();
  found = true;
  return scanner_.read_empty_row() ? NativeStatus::done : call.raise(ErrorKind::bad_data, report_.fault());
}

NativeStatus TableStream::read_record(NativeCall& call, std::string_view record, bool& found) {
  // Files that were joined, and each rotation of a followed file, begin with the header again.
  if (header_.is_repeated_by(record) && header_.width() > 1) {
    is_at_units_ = options_.said.rows.has_units == true;
    found = false;
    return NativeStatus::done;
  }
  report_.count_row();
  if (header_.is_repeated_by(record) && !options_.said.has_names) {
    report_.fail("this may be a value or the header again: pass `header: True` to read it as a value");
    return call.raise(ErrorKind::bad_data, report_.fault());
  }
  const bool was_surveyed = std::exchange(is_surveyed_row_, false);
  if (!scanner_.read(call.fibril, record, ahead_, found)) {
    const words::Column* const misfit = scanner_.misfit_column();
    is_contradicted_ = misfit && misfit->kind == words::Column::Kind::any && was_surveyed;
    if (!misfit || was_surveyed) return call.raise(ErrorKind::bad_data, report_.fault());
    held_record_ = record;
    wants_kinds_ = true;
    found = false;
  }
  found ? finish_row(record) : report_.uncount_row();
  return NativeStatus::done;
}

bool TableStream::end_text(vm::Fibril& fibril) {
  if (const std::uint64_t count = std::exchange(empty_rows_, 0); count > 0 && header_.width() > 1)
    report_.warn_of_text(fibril, "below the table " +
                                     (count == 1 ? "is a row" : "are " + std::to_string(count) + " rows") +
                                     " of empty cells, which the reader skips");
  const bool has_totals = std::exchange(is_total_, false) && !options_.said.rows.footer;
  // The source of several files ends each with a line end.
  const bool lacks_line_end = std::exchange(lacks_line_end_, false) || !texts_->is_single();
  const bool is_cut_off = scanner_.was_short_row() && lacks_line_end && footer_.empty();
  source_.reset();
  scanner_.end_text();
  footer_.clear();
  filled_footer_rows_ = 0;
  is_at_units_ = false;
  if (has_totals)
    return report_.fail(
        "the last row seems to hold totals: pass `footer: 1` to leave it out, or `footer: 0` to read it as data");
  return !is_cut_off || report_.fail(
                            "the last row has too few cells, so the file may be cut off: pass `ragged: "
                            "True` if it is complete");
}

// Returns `done` if the source is ready or has ended, or if the stream ends at a cut.
NativeStatus TableStream::answer_to(NativeCall& call, vm::ChunkSource::State state, bool can_stop) {
  using State = vm::ChunkSource::State;
  if (state == State::failed) return call.raise(texts_->failure());
  if (state == State::again && !texts_->stops_at_cut(can_stop)) return NativeStatus::again;
  return state == State::wait ? NativeStatus::blocked : NativeStatus::done;
}

NativeStatus TableStream::begin_text(NativeCall& call, bool& has_text) {
  using State = vm::ChunkSource::State;
  if (const State state = header_survey_ ? header_survey_->run(call.fibril) : State::ready; state != State::ready)
    return state == State::wait ? NativeStatus::blocked : NativeStatus::again;
  if (!is_begun_) {
    const State state = texts_->begin(call.fibril);
    if (state == State::end) return refuse_end(call);
    if (state != State::ready) return answer_to(call, state, holds_nothing_back());
    if (texts_->head().starts_with(byte_order_mark)) texts_->skip(byte_order_mark.size());
    is_begun_ = true;
    is_rewritten_ = false;
    scanner_.expect_blank_runs(false);
  }
  if (open_row_.empty()) {
    if (const NativeStatus status = find_form(call); status != NativeStatus::done) return status;
  } else {
    // A row that a file ends in goes on in the next, and so do its columns.
    report_.continue_row(std::ranges::count(open_row_, '\n'));
    texts_->put_before(std::exchange(open_row_, {}));
  }
  is_begun_ = is_whole_ = is_regular_ = false;
  has_text = true;
  begin_records();
  return NativeStatus::done;
}

NativeStatus TableStream::find_form(NativeCall& call) {
  using State = vm::ChunkSource::State;
  for (;;) {
    if (const State state = texts_->look_ahead(call.fibril, form_bytes_max); state != State::ready)
      return answer_to(call, state);
    if (!is_rewritten_) {
      find_spacing();
      if (is_rewritten_) continue;
    }
    // An item is a line without its end.
    const std::string lines = texts_->items() ? std::string(texts_->head()) + '\n' : "";
    if (const std::optional<TableForm> found =
            form_of(lines.empty() ? texts_->head() : lines, is_whole_, options_.usual, options_.said)) {
      return take_form(call.fibril, *found) ? NativeStatus::done : call.raise(ErrorKind::bad_data, report_.fault());
    }
    const State state = texts_->more(call.fibril);
    is_whole_ = state == State::end;
    if (state != State::ready && !is_whole_) return answer_to(call, state);
  }
}

void TableStream::find_spacing() {
  const std::string_view head = texts_->head();
  // form_of waits for as much.
  if (!is_whole_ && head.size() < form_bytes_max && head.find('\n', head.find('\n') + 1) == std::string_view::npos)
    return;
  const bool has_blank_runs =
      options_.said.has_blank_runs || (options_.said.separator == ' ' && has_runs_of_blanks(head));
  scanner_.expect_blank_runs(has_blank_runs);
  const std::string separators = options_.said.separator ? std::string(1, *options_.said.separator) : ",;\t|";
  is_rewritten_ = true;
  if (has_blank_runs) {
    texts_->rewrite(BlankSqueezer());
  } else if (!options_.said.long_separator.empty()) {
    texts_->rewrite(SeparatorShortener(options_.said.long_separator));
  } else if (options_.usual == ',' && has_escaped_quotes(head, separators)) {
    texts_->rewrite(QuoteDoubler(separators));
  } else if (has_rows_ending_in_cr(head)) {
    texts_->rewrite(with_rows_ending_in_lf);
  } else {
    is_rewritten_ = false;
  }
}

bool TableStream::take_form(vm::Fibril& fibril, const TableForm& found) {
  const TableForm form = header_.begin_text(texts_->head(), found, scanner_.form().has_names, options_);
  is_first_row_ = true;
  report_.begin_text(form.skipped_lines);
  scanner_.begin_text(form);
  texts_->skip(form.skipped_bytes);
  if (!options_.said.rows.is_continued &&
      header_.seems_foreign(texts_->head().substr(0, form_bytes_max - form.skipped_bytes), form))
    return report_.fail(
        "this line names no column of the earlier files: read different tables separately, or pass "
        "`continued: True` if only the first file has a header");
  if (!form.doubt.empty() && !header_.continues_earlier_text()) return report_.fail_text(form.doubt);
  if (!form.told.empty()) report_.warn_of_text(fibril, form.told);
  return true;
}

void TableStream::begin_records(bool is_at_start) {
  texts_->retain();
  source_ = std::make_unique<words::RecordSource>(words::ChunkReader(texts_.get()), is_at_start);
}

bool TableStream::close_row(std::string_view& record) {
  const std::size_t size = scanner_.cutter().first_row(record);
  if (!options_.is_tsv(scanner_.form())) {
    open_row_ = std::string(record) + '\n';
    report_.point_at_next_line();
    if (!is_first_row_) report_.count_row();
    report_.keep_place();
    source_.reset();
    return false;
  }
  if (size == record.size()) return true;
  const std::string rest(record.substr(size));
  closed_row_ = record.substr(0, size);
  texts_->put_before(rest);
  begin_records();
  record = closed_row_;
  while (record.ends_with('\n') || record.ends_with('\r')) record.remove_suffix(1);
  return true;
}

}  // namespace m31::formats
