#include "kernel/formats/parquet/parquet_stream.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "kernel/data/codec.h"
#include "kernel/data/column_names.h"
#include "kernel/vm/ops.h"

namespace m31::formats {

struct ParquetStream::State final : words::ReaderState {
  bool equals(const words::ReaderState& other, bool before_text) const override {
    const auto& state = static_cast<const State&>(other);
    return warnings == state.warnings && all_columns == state.all_columns &&
           (before_text || is_in_text == state.is_in_text);
  }
  ParquetStream* open_at_start(words::ChunkReader input) const override {
    return new ParquetStream(std::move(input), nullptr, moments);
  }
  words::RowStream* open(words::ChunkReader input) const override {
    ParquetStream* const reader = open_at_start(std::move(input));
    reader->take_over(*this, {});
    reader->texts().stand_in(0, is_in_text);
    return reader;
  }
  std::size_t guess_begin(std::string_view) const override { return 0; }
  std::string encode() const override { return state_tag + codec::encode(*this); }

  MomentTypes moments;
  bool is_in_text = false;
  std::vector<std::string> warnings, found_columns;
  FileColumns all_columns;
  auto fields() { return std::tie(moments, is_in_text, warnings, found_columns, all_columns); }
};

// Conditions only save work, so a resumed reader does without them. That is why rows are found by their numbers.
struct ParquetStream::Position {
  std::string state;
  std::optional<std::vector<std::string>> sparse, named;
  Place taken;
  auto fields() { return std::tie(state, sparse, named, taken); }
};

ParquetStream::ParquetStream(words::ChunkReader reader, vm::ColumnSource* columns, MomentTypes moments)
    : texts_(new words::EachText(std::move(reader))),
      columns_(columns ? words::retained(*columns) : nullptr),
      moments_(moments),
      is_unread_(columns != nullptr) {}

words::SharedState ParquetStream::decode_state(std::string_view bytes) {
  auto state = std::make_shared<State>();
  bytes.remove_prefix(1);
  return codec::read(bytes, *state) && state->moments.date && state->moments.time ? state : nullptr;
}

words::SharedState ParquetStream::state() const {
  auto state = std::make_shared<State>();
  state->moments = moments_;
  state->is_in_text = is_in_text_;
  state->all_columns = all_columns_;
  state->warnings = warnings_;
  state->found_columns = found_columns_;
  return state;
}

void ParquetStream::take_over(const words::ReaderState& state, const words::ReadCounts&) {
  const auto& taken = static_cast<const State&>(state);
  is_in_text_ = taken.is_in_text;
  warnings_ = taken.warnings;
  all_columns_ = taken.all_columns;
  for (const std::string& column : taken.found_columns) note_found(column);
}

std::optional<std::string> ParquetStream::position() const {
  if (!columns_ || texts_->has_cuts() || repeated_rows_ > 0) return std::nullopt;
  const Place taken = last_taken();
  std::size_t namesakes = 0;
  for (std::size_t i = 0; i < files().inputs().count(); ++i) namesakes += files().text_name(i) == taken.file ? 1 : 0;
  if (taken.row > 0 && namesakes != 1) return std::nullopt;
  return codec::encode(Position{state()->encode(), sparse_, named_, taken});
}

auto ParquetStream::last_taken() const -> Place {
  return is_resuming_ || next_row_ == 0 ? taken_ : Place{file_, static_cast<std::uint64_t>(line())};
}

ParquetStream* ParquetStream::resume(words::Counted<vm::ColumnSource> columns, std::string_view position) {
  auto saved = codec::decode<Position>(position);
  if (!saved || saved->state.empty()) return nullptr;
  const words::SharedState state = decode_state(saved->state);
  if (!state) return nullptr;
  const bool has_begun = saved->taken.row > 0;
  if (has_begun) columns.reset(columns->reopen());  // No flow can divide that source, which would begin at its start.
  auto* const rows = new ParquetStream(words::ChunkReader(words::retained(*columns).release()), columns.get(),
                                       static_cast<const State&>(*state).moments);
  if (saved->sparse) rows->read_sparse(std::move(*saved->sparse));
  if (saved->named) rows->read_only(std::move(*saved->named));
  if (!has_begun) return rows;
  rows->take_over(*state, {});
  rows->is_in_text_ = rows->is_unread_ = false;
  rows->taken_ = std::move(saved->taken);
  rows->is_resuming_ = true;
  return rows;
}

// A batch lacks the rows that its table has deleted.
void ParquetStream::skip_to_resumed_row() {
  const auto is_taken = [&](std::size_t row) { return std::cmp_less_equal(line_of(row), taken_.row); };
  next_row_ = file_ == taken_.file ? std::ranges::count_if(std::views::iota(0UZ, row_count_), is_taken) : row_count_;
  is_resuming_ = next_row_ == row_count_ &&
                 (file_ != taken_.file || row_count_ == 0 || std::cmp_less(line_of(row_count_ - 1), taken_.row));
}

void ParquetStream::note_found(std::string_view column) {
  if (std::ranges::count(found_columns_, column) > 0) return;
  found_columns_.emplace_back(column);
  if (columns_) columns_->set_found_columns(found_columns_);
}

void ParquetStream::read_only(std::vector<std::string> names) {
  if (is_unread_ && !std::exchange(has_selected_, true)) columns_->select(named_.emplace(std::move(names)), false);
}

void ParquetStream::read_sparse(std::vector<std::string> names) {
  if (query_input_ && query_input_->select(names)) sparse_ = names;
  if (is_unread_ && !std::exchange(has_selected_, true)) columns_->select(sparse_.emplace(std::move(names)), true);
}

// Whoever reads on in a stream that is lent expects all rows, or is told how many are gone.
NativeStatus ParquetStream::set_conditions(NativeCall& call, std::vector<data::RowCondition> conditions) {
  using Source = vm::ChunkSource::State;
  const Source state =
      is_unread_ && !is_lent() ? columns_->set_conditions(call.fibril, std::move(conditions)) : Source::end;
  if (state == Source::end) return done(call, 0);
  return state == Source::wait ? NativeStatus::blocked : NativeStatus::again;
}

std::int64_t ParquetStream::line_of(std::size_t row) const {
  words::Cell number;
  const bool is_listed = has_numbers_ && row < row_count_ && numbers_.read_cell(row, number);
  return static_cast<std::int64_t>((is_listed ? number.integer : earlier_rows_ + row) + 1);
}

// The source is ahead of the reader, so another one has to start over.
void ParquetStream::read_all() {
  is_unread_ = is_unread_ && !has_selected_;
  if (!std::exchange(sparse_, std::nullopt) || texts_->has_ended()) return;
  columns_.reset(columns_->reopen());
  is_in_text_ = false;
  texts_.reset(new words::EachText(words::ChunkReader(words::retained(*columns_).release())));
  row_count_ = next_row_ = 0;
  repeated_rows_ = use.taken;
}

NativeStatus ParquetStream::read_type(NativeCall& call, const types::Type*& row, bool& may_grow) {
  if (bool found = false; !row_type_ && !texts_->has_cuts()) {
    if (const NativeStatus status = find_row(call, found); status != NativeStatus::done) return status;
    next_row_ -= found ? 1 : 0;
  }
  row = row_type_;
  may_grow = true;
  return NativeStatus::done;
}

void ParquetStream::find_columns() {
  std::vector<std::string> names = rows_.names();
  keys_ = data::folder_keys_of(path_with_keys());
  for (const std::string& name : all_columns_.names()) keys_.push_back({name});
  std::set<std::string> known(names.begin(), names.end());
  std::erase_if(keys_, [&](const data::FolderKey& key) { return !known.insert(key.name).second; });
  key_cells_.clear();
  for (const data::FolderKey& key : keys_) {
    names.push_back(key.name);
    key_cells_.push_back(words::cell_of_key(key, texts_->source().folder_kinds()));
  }
  row_type_ = words::RowShape::of_cells(names).type();
}

bool ParquetStream::read_rows(std::string_view bytes) {
  std::string_view file;
  std::uint64_t count = 0;
  if (!data::read_sized(bytes, file)) return false;
  if (file != file_) row_type_ = nullptr;
  file_ = file;
  if (!data::read_varint(bytes, earlier_rows_) || !data::read_varint(bytes, count) || count > data::batch_rows_max ||
      !rows_.read(bytes, count) || !rows_.is_record())
    return false;
  has_numbers_ = !bytes.empty();
  if (has_numbers_ && !numbers_.read(bytes, count)) return false;
  const bool has_same_columns = row_type_ && row_type_->names.size() == rows_.names().size() + keys_.size() &&
                                std::ranges::equal(row_type_->names.first(rows_.names().size()), rows_.names());
  if (!has_same_columns) find_columns();
  filled_.clear();
  for (std::uint32_t i = 0; i < rows_.names().size(); ++i)
    if (!rows_.field(i).is_blank()) filled_.push_back(i);
  row_count_ = count;
  next_row_ = std::min(repeated_rows_, count);
  repeated_rows_ -= next_row_;
  if (is_resuming_) skip_to_resumed_row();
  return true;
}

// Returns false if the batch is of another kind, or malformed.
bool ParquetStream::read_notice(NativeCall& call, data::BatchTag tag, std::string_view bytes) {
  constexpr std::size_t notices_max = 100'000;
  if (warnings_.size() + found_columns_.size() > notices_max) return false;
  if (tag == data::BatchTag::found_column) return note_found(bytes), true;
  std::string_view file;
  if (tag != data::BatchTag::warning || !data::read_sized(bytes, file)) return false;
  if (std::ranges::count(warnings_, bytes) == 0)
    vm::warn(call.fibril,
             fmt::format("parquet: {}{}{}", file, file.empty() ? "" : ": ", warnings_.emplace_back(bytes)));
  return true;
}

NativeStatus ParquetStream::read_batch(NativeCall& call) {
  taken_ = last_taken();
  batch_ = texts_->take();
  words::spent(call, batch_.view().size());
  row_count_ = next_row_ = 0;
  const auto tag = static_cast<data::BatchTag>(batch_.view()[0]);
  if (read_notice(call, tag, batch_.view().substr(1))) return NativeStatus::done;
  has_folder_keys_ = tag == data::BatchTag::rows;
  if ((!has_folder_keys_ && tag != data::BatchTag::rows_without_keys) || !read_rows(batch_.view().substr(1))) {
    row_type_ = nullptr;
    return call.raise(ErrorKind::bad_data, fmt::format("parquet: cannot read {}: its rows cannot be decoded",
                                                       file_.empty() ? "the input" : file_));
  }
  if (const std::string conflict = all_columns_.check_keys(path_with_keys(), rows_); !conflict.empty()) {
    row_count_ = next_row_ = 0;
    return call.raise(ErrorKind::bad_data, conflict);
  }
  if (file_.empty()) return NativeStatus::done;  // The kinds of a query's cells may differ from row to row.
  for (const std::uint32_t i : filled_)
    if (const std::string change = all_columns_.add_kind(rows_.names()[i], rows_.field(i)); !change.empty())
      vm::warn(call.fibril, fmt::format("parquet: {}: {}", file_, change));
  return NativeStatus::done;
}

// Returns `done` if the stream ends here, for good or at a cut.
NativeStatus ParquetStream::answer_to(NativeCall& call, vm::ChunkSource::State state) {
  using enum vm::ChunkSource::State;
  if (state == failed) return call.raise(texts_->failure());
  if (state == again && !texts_->stops_at_cut(repeated_rows_ == 0 && !is_resuming_)) return NativeStatus::again;
  return state == wait ? NativeStatus::blocked : NativeStatus::done;
}

void ParquetStream::begin_survey() {
  survey_.reset(columns_->open_survey());
  if (survey_ && sparse_ && std::ranges::count(*sparse_, data::columns_with_warnings) > 0)
    survey_->select(*sparse_, true);
}

// A column whose kind differs between files causes a warning when it is read.
void ParquetStream::select_changing_columns(const SurveyedFile& file) {
  if (!sparse_) return;
  std::vector<std::string>& selected = *sparse_;
  for (std::size_t i = 0; i < file.columns.size(); ++i) {
    const std::string& name = file.columns[i];
    if (file.kinds[i].empty() || surveyed_kinds_.try_emplace(name, file.kinds[i]).first->second == file.kinds[i])
      continue;
    if (!data::may_be_used(name, selected)) selected.push_back(name);
    columns_->select(selected, true);
  }
}

// A file that cannot be read ends the survey. Its error is raised when the rows before it have been read.
NativeStatus ParquetStream::survey_files(NativeCall& call) {
  using Source = vm::ChunkSource::State;
  for (Source state{}; (state = survey_->poll(call.fibril)) != Source::end && state != Source::failed;) {
    if (state != Source::ready) return state == Source::wait ? NativeStatus::blocked : NativeStatus::again;
    const SurveyedFile file = SurveyedFile::of(survey_->take().view());
    all_columns_.add_names(file);
    select_changing_columns(file);
    all_columns_.add_keys(file.path, file.columns);
  }
  survey_.reset();
  return NativeStatus::done;
}

NativeStatus ParquetStream::find_row(NativeCall& call, bool& found) {
  using Source = vm::ChunkSource::State;
  // If only some columns are selected, the source itself supplies those that a file lacks.
  if (is_unread_ && (!has_selected_ || sparse_)) begin_survey();
  is_unread_ = false;
  if (survey_) [[unlikely]]
    if (const NativeStatus status = survey_files(call); status != NativeStatus::done) return status;
  while (next_row_ == row_count_) {
    if (call.fuel < 0) return NativeStatus::again;
    const Source state = is_in_text_ ? texts_->poll(call.fibril) : texts_->begin(call.fibril);
    if (state == Source::end && std::exchange(is_in_text_, false)) continue;
    if (state != Source::ready) return answer_to(call, state);
    is_in_text_ = true;
    if (const NativeStatus status = read_batch(call); status != NativeStatus::done) return status;
  }
  --call.fuel;
  ++next_row_;
  found = true;
  return NativeStatus::done;
}

NativeStatus ParquetStream::next_block(NativeCall& call, words::ColumnBlock*& block) {
  bool found = false;
  if (const NativeStatus status = find_row(call, found); status != NativeStatus::done) return status;
  next_row_ = row_count_;
  block = found ? this : nullptr;
  return NativeStatus::done;
}

words::ColumnGuess ParquetStream::guess(std::size_t field) const {
  return key_at(field) ? words::guess_for(*key_at(field)) : rows_.field(field).guess();
}

void ParquetStream::write_words(std::size_t field, words::ColumnGuess wanted, Slot* to) const {
  if (!key_at(field)) return rows_.field(field).write_words(wanted, to);
  std::fill_n(to, row_count_, words::word_of(*key_at(field), wanted));
}

Slot ParquetStream::make_cell(vm::Heap& heap, std::size_t field, std::size_t row) const {
  return key_at(field) ? words::boxed_cell(heap, *key_at(field)) : rows_.field(field).make(heap, row, moments_);
}

bool ParquetStream::is_small(std::size_t field, std::size_t row) const {
  return key_at(field) ? key_at(field)->text.size() <= small_text_bytes : rows_.field(field).is_small(row);
}

Slot ParquetStream::make_row(vm::Heap& heap, std::size_t row) const {
  const vm::Root record(heap, vm::make_row_record(heap, row_type_));
  const std::size_t own = rows_.names().size();
  for (const std::uint32_t i : filled_) {
    const Slot cell = rows_.field(i).make(heap, row, moments_);
    vm::field_slot(record.get(), i) = cell;
  }
  for (std::uint32_t i = 0; i < key_cells_.size(); ++i) {
    const Slot cell = words::boxed_cell(heap, key_cells_[i]);
    vm::field_slot(record.get(), static_cast<std::uint32_t>(own) + i) = cell;
  }
  return vm::make_box(heap, row_type_->id, record.get(), true);
}

NativeStatus ParquetStream::next(NativeCall& call) {
  bool found = false;
  if (const NativeStatus status = find_row(call, found); status != NativeStatus::done) return status;
  call.args[1] = found;
  return done(call, found ? make_row(call.heap, next_row_ - 1) : 0);
}

}  // namespace m31::formats
