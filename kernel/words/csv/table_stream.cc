#include "kernel/words/csv/table_stream.h"

#include <algorithm>
#include <cstring>
#include <optional>

#include "kernel/words/csv/table_spacing.h"
#include "kernel/words/text/windows_1252.h"

namespace m31::words {

using types::Type;
using types::TypeKind;

namespace {

constexpr std::string_view byte_order_mark = "\uFEFF";

}  // namespace

NativeStatus TableStream::next(NativeCall& call) {
  bool found = false;
  if (const NativeStatus status = read_next(call, found); status != NativeStatus::done) return status;
  call.args[1] = found;
  if (!found) return done(call, 0);
  Slot value = shape_->make(call.heap, cells_);
  if (row_->kind == TypeKind::any) value = vm::make_box(call.heap, shape_->type()->id, value, true);
  return done(call, value);
}

NativeStatus TableStream::next_row(NativeCall& call, std::span<const std::string> wanted, Row& row) {
  if (!shape_ && row_->kind == TypeKind::any) {
    is_declared_ = false;
    const std::vector<std::string_view> names(wanted.begin(), wanted.end());
    row_ = types::record_of(names, std::vector<const Type*>(names.size(), types::basic(TypeKind::any)));
  }
  bool found = false;
  if (const NativeStatus status = read_next(call, found); status != NativeStatus::done) return status;
  row = found ? Row::cells : Row::end;
  if (!found) return NativeStatus::done;
  if (given_from_.empty())
    for (const std::string& name : wanted) given_from_.push_back(static_cast<std::size_t>(shape_->find(name)));
  given_.resize(given_from_.size());
  for (std::size_t i = 0; i < given_from_.size(); ++i) given_[i] = cells_[given_from_[i]];
  return NativeStatus::done;
}

NativeStatus TableStream::read_type(NativeCall& call, const Type*& row, bool& may_grow) {
  bool found = false;
  wants_type_ = true;
  const NativeStatus status = shape_ ? NativeStatus::done : read_next(call, found);
  wants_type_ = false;
  row = shape_ ? shape_->type() : nullptr;
  may_grow = spare_ > 0 || !texts_->is_single();
  return status;
}

NativeStatus TableStream::read_next(NativeCall& call, bool& found) {
  for (;;) {
    if (!held_record_.empty()) [[unlikely]] {
      if (const NativeStatus status = read_held(call, found); status != NativeStatus::done || found) return status;
    }
    if (!source_) [[unlikely]] {
      bool has_text = false;
      const NativeStatus status = begin_text(call, has_text);
      if (status != NativeStatus::done || !has_text) return status;
    }
    switch (source_->next(call.fibril, *cells_of_)) {
      case RecordSource::Step::some:
        break;
      case RecordSource::Step::wait:
        return NativeStatus::blocked;
      case RecordSource::Step::again:
        return NativeStatus::again;
      case RecordSource::Step::failed:
        return call.raise(source_->failure());
      case RecordSource::Step::too_long:
        line_ = next_line_;
        return call.raise(ErrorKind::limit_exceeded,
                          where() + "the row is longer than 64 MiB: perhaps a quote is missing at the end of a cell");
      case RecordSource::Step::end:
        end_text(call.fibril);
        if (call.fuel < 0) return NativeStatus::again;
        continue;
    }
    const std::string_view record = source_->record();
    call.fuel -= static_cast<std::int64_t>(record.size() / 16 + 1);
    if (is_usual_row(record)) [[likely]] {
      line_ = next_line_;
      cells_of_->begin_row();
      if (read_cut_row(record, read_cell)) {
        next_line_ += 1 + static_cast<std::int64_t>(cells_of_->inner_line_ends(record));
        ++number_;
        is_total_ = may_be_total(record) && place_.size() > 1 && is_total(record, form_);
        if (has_odd_cell_) [[unlikely]]
          note_odd_cells(call.fibril);
        found = true;
        return NativeStatus::done;
      }
    }
    const NativeStatus status = read_unusual(call, record, found);
    is_regular_ =
        !is_first_row_ && has_plain_cells() && !form_.is_fenced && spare_ == 0 && empty_rows_ == 0 && open_at_.empty();
    if (status != NativeStatus::done || found || (wants_type_ && shape_)) return status;
  }
}

NativeStatus TableStream::read_unusual(NativeCall& call, std::string_view record, bool& found) {
  if (cells_of_->is_open() && !close_row(record)) return NativeStatus::done;
  line_ = next_line_;
  if (line_ > 0) open_at_.clear();
  next_line_ += 1 + static_cast<std::int64_t>(cells_of_->inner_line_ends(record));
  if (record.empty()) return NativeStatus::done;
  is_cut_ = cells_of_->cuts() != nullptr;
  if (!cells_of_->is_ascii()) record = as_utf8(call.fibril, record);
  if (std::exchange(is_first_row_, false)) {
    bool is_data = false;
    if (!read_first_row(call.fibril, record, is_data)) return call.raise(ErrorKind::bad_data, fault_);
    find_kinds(call.fibril, is_data ? record : std::string_view());
    if (!is_data) return NativeStatus::done;
    if (wants_type_) {
      held_record_ = record;
      return NativeStatus::done;
    }
  }
  // Rows of separators alone are data only where others follow: spreadsheets leave them below a table.
  if (record[0] == form_.separator && place_.size() > 1 &&
      record.find_first_not_of(form_.separator) == std::string_view::npos) {
    ++empty_rows_;
    return NativeStatus::done;
  }
  if (empty_rows_ > 0) {
    held_record_ = record;
    return NativeStatus::done;
  }
  return read_record(call, record, found);
}

NativeStatus TableStream::read_held(NativeCall& call, bool& found) {
  if (empty_rows_ == 0) return read_record(call, std::exchange(held_record_, {}), found);
  --empty_rows_;
  ++number_;
  for (const std::size_t i : wanted_)
    if (const auto place = static_cast<std::size_t>(place_[i]); !read_cell(shape_->columns()[place], {}, cells_[place]))
      return call.raise(ErrorKind::bad_data, where() + misfit(shape_->columns()[place], cells_[place]));
  found = true;
  return NativeStatus::done;
}

void TableStream::end_text(vm::Fibril& fibril) {
  if (const std::uint64_t count = std::exchange(empty_rows_, 0))
    vm::warn(fibril, name() + ": below the table " +
                         (count == 1 ? "is a row" : "are " + std::to_string(count) + " rows") +
                         " of empty cells, passed over");
  if (std::exchange(is_total_, false))
    vm::warn(fibril, at_line() + "the last row seems to hold the sums of those above it, and is read as one of them");
  source_.reset();
}

NativeStatus TableStream::read_record(NativeCall& call, std::string_view record, bool& found) {
  ++number_;
  found = true;
  if (!read_row(call.fibril, record, found)) return call.raise(ErrorKind::bad_data, fault_);
  if (record.size() == header_.size() && record == header_)
    vm::warn(call.fibril, at_line() + "the names of the columns stand there again, and are read as a row");
  if (!found)
    --number_;
  else
    is_total_ = may_be_total(record) && place_.size() > 1 && is_total(record, form_);
  if (has_odd_cell_) [[unlikely]]
    note_odd_cells(call.fibril);
  if (!doubtful_.empty() && !std::exchange(has_doubtful_, true))
    vm::warn(call.fibril, at_line() + "`" + std::string(doubtful_.substr(0, 40)) +
                              "` stays a text: where a comma marks decimals it may be one number or another");
  return NativeStatus::done;
}

NativeStatus TableStream::begin_text(NativeCall& call, bool& has_text) {
  using State = vm::ChunkSource::State;
  const auto answer_of = [&](State state) {
    if (state == State::failed) return call.raise(texts_->failure());
    return state == State::wait    ? NativeStatus::blocked
           : state == State::again ? NativeStatus::again
                                   : NativeStatus::done;
  };
  if (!is_begun_) {
    const State state = texts_->begin(call.fibril);
    if (state == State::end && !open_row_.empty()) {
      open_row_.clear();
      return call.raise(ErrorKind::bad_data, open_at_ + "a quote is not closed");
    }
    if (state != State::ready) return answer_of(state);
    if (texts_->head().starts_with(byte_order_mark)) texts_->skip(byte_order_mark.size());
    is_begun_ = true;
    is_rewritten_ = has_blank_runs_ = has_long_rows_ = false;
  }
  // A row that a file ends in goes on in the next, and so do its columns.
  const bool goes_on = !open_row_.empty();
  if (goes_on) {
    next_line_ = 1 - std::ranges::count(open_row_, '\n');
    texts_->put_before(std::exchange(open_row_, {}));
  }
  std::optional<TableForm> found;
  while (!goes_on) {
    if (!is_rewritten_) find_spacing();
    found = form_of(texts_->head(), is_whole_, usual_, said_);
    if (found) break;
    const State state = texts_->more(call.fibril);
    if (state == State::end)
      is_whole_ = true;
    else if (state != State::ready)
      return answer_of(state);
  }
  is_begun_ = is_whole_ = is_regular_ = false;
  if (found) {
    next_line_ = 1;
    number_ = 0;
    is_first_row_ = true;
    begins_with_data_ = shape_ && form_.has_names && !has_names(*found);
    // A piece of the first text is cut as that was; a table of another kind is not.
    const std::string_view head = texts_->head();
    const bool is_piece = begins_with_data_ &&
                          (first_place_.size() < 2 || head.substr(0, head.find('\n')).contains(first_form_.separator));
    take_form(call.fibril, is_piece ? first_form_ : *found);
    if (!shape_) {
      first_form_ = form_;
      first_form_.skipped_bytes = first_form_.skipped_lines = 0;
      first_form_.told.clear();
    } else if (begins_with_data_ && (count_ != first_place_.size() || is_named_itself(texts_->head(), form_))) {
      vm::warn(call.fibril, at_line() + "it names no column of the files before, and is read as a row of theirs");
    }
  }
  has_text = true;
  texts_->retain();
  source_ = std::make_unique<RecordSource>(ChunkReader(texts_.get()));
  return NativeStatus::done;
}

void TableStream::find_spacing() {
  const std::string_view head = texts_->head();
  // form_of waits for as much.
  if (!is_whole_ && head.size() < form_bytes_max && head.find('\n', head.find('\n') + 1) == std::string_view::npos)
    return;
  has_blank_runs_ = said_.has_blank_runs || (said_.separator == ' ' && has_runs_of_blanks(head));
  is_rewritten_ = has_blank_runs_ || has_rows_ending_in_cr(head);
  if (has_blank_runs_)
    texts_->rewrite(BlankSqueezer());
  else if (is_rewritten_)
    texts_->rewrite(with_rows_ending_in_lf);
}

void TableStream::take_form(vm::Fibril& fibril, const TableForm& form) {
  form_ = form;
  line_ = next_line_ = 1 + static_cast<std::int64_t>(form.skipped_lines);
  texts_->skip(form.skipped_bytes);
  cells_of_ = std::make_unique<TableCells>(form, is_tsv(form));
  is_windows_1252_ = keeps_bytes_ = has_short_rows_ = has_doubtful_ = false;
  if (!form.told.empty()) vm::warn(fibril, name() + ": " + form.told);
}

bool TableStream::close_row(std::string_view& record) {
  const std::size_t size = cells_of_->first_row(record);
  if (!is_tsv(form_)) {
    open_row_ = std::string(record) + '\n';
    line_ = next_line_;
    number_ += !is_first_row_;
    open_at_ = where();
    source_.reset();
    return false;
  }
  if (size == record.size()) return true;
  const std::string rest(record.substr(size));
  held_row_ = record.substr(0, size);
  texts_->put_before(rest);
  texts_->retain();
  source_ = std::make_unique<RecordSource>(ChunkReader(texts_.get()));
  record = held_row_;
  while (record.ends_with('\n') || record.ends_with('\r')) record.remove_suffix(1);
  return true;
}

std::string_view TableStream::as_utf8(vm::Fibril& fibril, std::string_view record) {
  if (keeps_bytes_ || is_utf8(record)) return record;
  if (!is_windows_1252_) {
    keeps_bytes_ = !is_windows_1252(record) || !is_windows_1252(source_->behind());
    is_windows_1252_ = !keeps_bytes_;
    vm::warn(fibril, at_line() + (keeps_bytes_ ? "the text is neither UTF-8 nor Windows-1252: bytes that are no UTF-8 "
                                                 "stay as they are (`iconv` knows other encodings)"
                                               : "the text is not UTF-8, and is read as Windows-1252"));
    if (keeps_bytes_) return record;
  }
  is_cut_ = false;
  decoded_.clear();
  append_windows_1252(decoded_, record);
  return decoded_;
}

std::string TableStream::where() const {
  if (!open_at_.empty()) return open_at_;
  if (const std::string_view name = texts_->name(); !name.empty())
    return std::string(name) + ", line " + std::to_string(line_) + ": ";
  const std::string row = number_ == 0 ? "the first row: " : "row " + std::to_string(number_) + ": ";
  return is_of_text_ || number_ == 0 ? row : "line " + std::to_string(line_) + ", " + row;
}

bool TableStream::fail(std::string_view what) {
  fault_ = where();
  fault_ += what;
  return false;
}

bool TableStream::put_unusual(const Column& column, std::string_view text, Cell& cell) {
  if (said_.is_missing(text)) {
    cell = {.state = Cell::State::none};
    return accept(column, cell);
  }
  if (said_.is_formatted && read_formatted_cell(column, text, form_.decimal, cell)) return true;
  return has_plain_numbers() ? read_cell(column, text, cell) : put_figure(column, text, cell);
}

bool TableStream::put_figure(const Column& column, std::string_view text, Cell& cell) {
  if (column.kind == Column::Kind::text || column.kind == Column::Kind::moment) return read_cell(column, text, cell);
  if (with_point(text, form_, number_text_)) {
    const std::size_t kept = numbers_.size();
    numbers_ += number_text_;  // there is room: it is never longer than the cell
    if (!read_cell(column, std::string_view(numbers_).substr(kept), cell)) return false;
    if (form_.decimal == '.' && cell.format != 0 && cell.state != Cell::State::text) {
      cell.format = data::kept_text;
      cell.text = text;
    }
    return true;
  }
  data::CellNumber with_a_point;
  if (form_.decimal == '.' || text.find('.') == std::string_view::npos || !data::read_number(text, with_a_point))
    return read_cell(column, text, cell);
  cell.text = text;
  cell.state = Cell::State::text;
  cell.format = data::plain_cell;
  doubtful_ = text;
  return column.kind == Column::Kind::any;
}

bool TableStream::read_row(vm::Fibril& fibril, std::string_view record, bool& is_row) {
  if (record[0] == ' ' && record.find_first_not_of(' ') == std::string_view::npos) return is_row = false, true;
  if (form_.is_fenced && is_remark(record, form_)) return is_row = false, true;
  begin_row(record);
  const auto put_cell = [this](const Column& column, std::string_view text, Cell& cell) {
    return put(column, text, cell);
  };
  const bool is_even = is_cut_ && cells_of_->cuts()->size() + 1 == place_.size();
  const bool has_spare =
      is_even && spare_ > 0 &&
      record.find_first_not_of(form_.separator, (*cells_of_->cuts())[spare_ - 1]) != std::string_view::npos;
  if (is_even && !has_spare && read_cut_row(record, put_cell)) return true;
  begin_row(record);
  if (!cells_of_->knows_backslashes() && std::memchr(record.data(), '\\', record.size())) {
    std::string here(record);
    here += '\n';
    here += source_->behind();
    cells_of_->look_at_backslashes(here);
  }
  for (const std::size_t i : wanted_) cells_[static_cast<std::size_t>(place_[i])].state = Cell::State::absent;
  const auto columns = shape_->columns();
  std::size_t number = 0;
  for (std::size_t at = 0; at <= record.size(); ++number) {
    const int place = number < place_.size() ? place_[number] : -1;
    std::string_view text;
    const std::size_t begin = at;
    if (!cells_of_->take(record, at, place >= 0, text)) return fail(cells_of_->fault());
    // The output of ps and ls ends in a column that may contain blanks.
    if (has_blank_runs_ && number + 1 == place_.size() && at <= record.size()) {
      text = record.substr(begin);
      at = record.size() + 1;
      if (!std::exchange(has_long_rows_, true))
        vm::warn(fibril,
                 at_line() + "the row has more cells than there are columns, so the last column takes the rest");
    }
    if (number >= place_.size() && !trim(text).empty()) {
      while (at <= record.size() && cells_of_->take(record, at, false, text)) ++number;
      return refuse_count(record, number + 1, is_row);
    }
    if (place < 0) {
      if (spare_ == 0 || number < spare_ || trim(text).empty()) continue;
      return name_spare(fibril) && read_row(fibril, record, is_row);
    }
    Cell& cell = cells_[static_cast<std::size_t>(place)];
    if (!put(columns[static_cast<std::size_t>(place)], text, cell))
      return fail(misfit(columns[static_cast<std::size_t>(place)], cell));
  }
  if (cells_of_->has_odd_backslash()) [[unlikely]]
    vm::warn(fibril, at_line() + "a backslash begins none of \\t \\n \\r \\\\, which were read as escapes so far");
  if (number >= place_.size()) return true;
  if (is_remark(record, form_)) return is_row = false, true;
  for (const std::size_t i : wanted_) {
    const auto place = static_cast<std::size_t>(place_[i]);
    Cell& cell = cells_[place];
    if (columns[place].kind == Column::Kind::any && cell.state == Cell::State::absent)
      read_cell(columns[place], {}, cell);
    if (!accept(columns[place], cell)) return refuse_count(record, number, is_row);
  }
  if (!std::exchange(has_short_rows_, true))
    vm::warn(fibril,
             at_line() + "rows with fewer cells than there are columns, as this one, have empty ones for the others");
  return true;
}

bool TableStream::refuse_count(std::string_view record, std::size_t count, bool& is_row) {
  if (is_remark(record, form_)) return is_row = false, true;
  if (count > place_.size())
    return fail("it has more cells than there are columns (" + std::to_string(place_.size()) + ")");
  return fail("it has " + std::to_string(count) + " cells, and there are " + std::to_string(place_.size()) +
              " columns");
}

}  // namespace m31::words
