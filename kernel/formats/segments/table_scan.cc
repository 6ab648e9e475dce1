#include "kernel/formats/segments/table_scan.h"

#include <array>
#include <numeric>
#include <ranges>

#include "kernel/data/codec.h"
#include "kernel/data/column_names.h"
#include "kernel/formats/segments/segment.h"
#include "kernel/vm/held.h"

namespace m31::formats {
namespace {

using code::CellKind;
using vm::CellForm;
using ScannedRange = std::array<std::uint64_t, 2>;

class RowRangeSource final : public words::CountedSource<> {
 public:
  // If its items are groups or columns, they take as long as `weight` rows.
  RowRangeSource(std::uint64_t rows, std::uint64_t weight, bool can_be_split)
      : rows_(rows), weight_(weight), can_be_split_(can_be_split) {}

  State poll(vm::Fibril&) override { return next_ < rows_ ? State::ready : State::end; }
  // The owner reads the first chunk without a typed loop, so that has a single row.
  data::Text take() override {
    const ScannedRange range{next_, next_ == 0 ? 1 : std::min(rows_, next_ + chunk_rows())};
    next_ = range[1];
    return data::Text(std::string_view(reinterpret_cast<const char*>(range.data()), sizeof range));
  }
  vm::SourceFailure failure() const override { return {}; }
  bool is_all_there() const override { return true; }
  std::uint64_t size_bytes() const override { return rows_ / chunk_rows() * sizeof(ScannedRange); }
  bool can_look() const override { return can_be_split_; }
  State look(vm::Fibril& fibril) override { return poll(fibril); }
  std::function<void()> wake_of(vm::Fibril& fibril) override { return fibril.host->wake_of(fibril); }
  bool has_batches() const override { return true; }
  std::uint64_t packed_rows() const override { return weight_; }

 private:
  std::uint64_t chunk_rows() const { return std::min<std::uint64_t>(rows_ / 16 + 1, 8 * vm::table_block_rows); }

  const std::uint64_t rows_, weight_;
  const bool can_be_split_;
  std::uint64_t next_ = 0;
};

// Returns whether the stored word of such a cell is the one that the loop wants.
bool has_wanted_word(CellForm form, words::ColumnGuess wanted) {
  using enum CellForm::Kind;
  if (form.has_note) return false;
  if (wanted.kind == CellKind::integer) return form.kind == integer && form.format == wanted.int_format;
  if (code::is_float_word(wanted.kind)) return form.kind == real;
  return (wanted.kind == CellKind::boolean && form.kind == boolean) ||
         (wanted.kind == CellKind::date && form.kind == date) ||
         (wanted.kind == CellKind::time && form.kind == time &&
          (form.format == data::clock_cell) == (wanted.int_format == data::clock_cell));
}

[[gnu::always_inline]] inline Slot word_of_flat(const vm::FlatCell& cell, words::ColumnGuess wanted) {
  using enum CellForm::Kind;
  const CellForm::Kind kind = cell.form.has_note ? none : cell.form.kind;
  if (kind == text)
    return words::word_of({.state = words::Cell::State::text, .format = cell.form.format, .text = cell.text}, wanted);
  const auto whole = static_cast<std::int64_t>(cell.word);
  if (kind == integer && wanted.kind == CellKind::number) return words::number_word_of(whole);
  if (kind == date && wanted.kind == CellKind::midnight) return words::word_of_midnight(whole);
  return has_wanted_word(cell.form, wanted) ? cell.word : code::odd_word_of(wanted.kind);
}

// A column with any Floats counts as one of Floats, since most operators take Ints in their place.
words::ColumnGuess guess_of_store(const vm::CellStore& store) {
  using enum CellKind;
  for (const CellKind kind : {real, integer, boolean, date, time})
    for (const CellForm& form : store.forms)
      if (const words::ColumnGuess guess{
              kind, kind == integer || form.format == data::clock_cell ? form.format : data::CellFormat{0}};
          has_wanted_word(form, guess))
        return guess;
  for (std::uint32_t value = 0; value < std::min(store.size(), vm::table_block_rows); ++value)
    for (const CellKind kind : {date_text, time_text, text})
      if (word_of_flat(store.at(value), {kind}) != code::odd_word) return {kind};
  return {};
}

}  // namespace

// It only changes before the first row is read.
struct TableScan::State final : words::ReaderState, std::enable_shared_from_this<State> {
  bool equals(const words::ReaderState&, bool) const override { return true; }
  words::RowStream* open(words::ChunkReader input) const override {
    return new TableScan(std::move(input), std::const_pointer_cast<State>(shared_from_this()));
  }
  words::RowStream* open_at_start(words::ChunkReader input) const override { return open(std::move(input)); }
  std::size_t guess_begin(std::string_view) const override { return 0; }
  std::string encode() const override {
    return state_tag + codec::encode(used_fields) + codec::encode(key_kinds) + encode_shape(table);
  }
  static std::shared_ptr<State> of(const vm::ColumnTable& table) {
    auto state = std::make_shared<State>();
    state->table = table;
    state->used_fields.resize(table.columns.size());
    std::iota(state->used_fields.begin(), state->used_fields.end(), 0);
    return state;
  }
  bool has_segments() const { return table.row_count == 0; }

  vm::ColumnTable table;
  std::vector<std::uint32_t> used_fields;
  std::vector<unsigned> key_kinds;
  vm::RowNumbers borders;
  bool gives_names = false;
};

TableScan::TableScan(words::ChunkReader reader, std::shared_ptr<State> state)
    : texts_(new words::EachText(std::move(reader))), state_(std::move(state)), table_(state_->table) {}

TableScan* TableScan::open(const vm::ColumnTable& table, bool can_be_split, vm::RowNumbers borders) {
  const auto state = State::of(table);
  for (const vm::TableColumn& column : table.columns) state->key_kinds.push_back(key_kinds_of(*column.values));
  const std::size_t items = borders.empty() ? table.row_count : borders.size() - 1;
  state->borders = std::move(borders);
  return new TableScan(words::ChunkReader(new RowRangeSource(items, table.row_count, can_be_split)), state);
}

TableScan* TableScan::open(vm::ChunkSource* segments, const vm::ColumnTable& shape, std::vector<unsigned> key_kinds) {
  words::ChunkReader reader(segments);
  const auto state = State::of(shape.slice(0, 0));
  state->key_kinds = std::move(key_kinds);
  dynamic_cast<SegmentFields&>(*segments).fetch_only(state->used_fields);
  return new TableScan(std::move(reader), state);
}

TableScan* TableScan::open_names(const vm::ColumnTable& table, bool can_be_split) {
  const auto state = State::of(table);
  state->gives_names = true;
  return new TableScan(words::ChunkReader(new RowRangeSource(table.columns.size(),
                                                             table.row_count * table.columns.size(), can_be_split)),
                       state);
}

words::SharedState TableScan::decode_state(std::string_view bytes) {
  const auto state = std::make_shared<State>();
  bytes.remove_prefix(1);
  if (!codec::read(bytes, state->used_fields) || !codec::read(bytes, state->key_kinds)) return nullptr;
  state->table = decode_shape(bytes).value_or(vm::ColumnTable());
  const std::size_t width = state->table.columns.size();
  const bool is_valid = !state->used_fields.empty() && std::ranges::max(state->used_fields) < width;
  return is_valid && state->key_kinds.size() == width ? state : nullptr;
}

// A typed loop takes all rows to have one type.
bool TableScan::has_blocks() const { return has_single_rows() && !table_.has_variants(); }
bool TableScan::has_single_rows() const { return state_->borders.empty() && !state_->gives_names; }
words::SharedState TableScan::state() const { return state_; }

words::ReadCounts TableScan::counts() const {
  return {.kinds_have_changed = has_single_rows() && std::ranges::any_of(state_->used_fields, [&](std::uint32_t field) {
                                  return state_->key_kinds[field] == loosely_equal_keys;
                                })};
}

void TableScan::read_only(std::vector<std::string> names) {
  if (!table_.has_names()) return;
  std::erase_if(state_->used_fields, [&](std::uint32_t field) {
    const types::Type& row = *table_.row_type;
    return row.args[field]->kind == types::TypeKind::any && !data::may_be_used(row.names[field], names);
  });
  table_.variants = state_->table.variants = {};  // Nobody sees a whole row.
  if (!has_single_rows()) table_ = state_->table = table_.sparse(state_->used_fields);
  if (!state_->has_segments()) return;
  // Only a column says how many rows its segment has.
  if (state_->used_fields.empty()) state_->used_fields = {0}, state_->key_kinds[0] = 0;
  dynamic_cast<SegmentFields&>(texts_->source()).fetch_only(state_->used_fields);
}

NativeStatus TableScan::read_type(NativeCall&, const types::Type*& row, bool& may_grow) {
  row = table_.is_boxed && table_.has_names() ? table_.row_type : nullptr;
  may_grow = row == nullptr;
  return NativeStatus::done;
}

// A segment does not know how many rows come before it.
std::int64_t TableScan::line_of(std::size_t row) const {
  return state_->has_segments() ? 0 : static_cast<std::int64_t>(first_ + row + 1);
}

bool TableScan::take_chunk(std::string_view chunk) {
  ScannedRange range{};
  if (state_->has_segments()) {
    table_ = read_segment(chunk, state_->table, state_->used_fields).value_or(state_->table);
    range[1] = table_.row_count;
  } else {
    chunk.copy(reinterpret_cast<char*>(range.data()), sizeof range);
    ENSURE(chunk.size() == sizeof range && range[0] < range[1], range[0], range[1]);
  }
  next_ = first_ = range[0];
  end_ = range[1];
  return first_ < end_;
}

// After `done`, the block is empty if the stream ends here, for good or at a cut.
NativeStatus TableScan::take_rows(NativeCall& call, std::size_t count_max) {
  using Source = vm::ChunkSource::State;
  first_ = next_;
  if (next_ == end_) {
    const Source state = texts_->begin(call.fibril);
    if (state == Source::failed) return call.raise(texts_->failure());
    if (state == Source::again && !texts_->stops_at_cut(true)) return NativeStatus::again;
    if (state != Source::ready) return NativeStatus::done;
    if (!take_chunk(texts_->take().view()))
      return call.raise(ErrorKind::io_error, "an agent returned rows that cannot be decoded");
  }
  next_ = std::min(end_, first_ + count_max);
  call.fuel -= static_cast<std::int64_t>(state_->used_fields.size());
  return NativeStatus::done;
}

NativeStatus TableScan::next(NativeCall& call) {
  if (const NativeStatus status = take_rows(call, 1); status != NativeStatus::done) return status;
  call.args[1] = row_count();
  if (row_count() == 0) return done(call, 0);
  if (state_->gives_names) return done(call, vm::make_string(call.heap, table_.row_type->names[first_]));
  const vm::RowNumbers& borders = state_->borders;
  return done(call, borders.empty() ? make_row(call.heap, 0)
                                    : table_.make_list(call.heap, borders[first_], borders[next_] - borders[first_]));
}

NativeStatus TableScan::next_block(NativeCall& call, words::ColumnBlock*& block) {
  const NativeStatus status = take_rows(call, vm::table_block_rows);
  block = row_count() > 0 ? this : nullptr;
  return status;
}

const types::Type* TableScan::row_type() const {
  static const types::Type* const of_cells = types::list_of(types::basic(types::TypeKind::any));
  return table_.row_type ? table_.row_type : of_cells;
}

// The number of codes is rounded, so that similar tables share a typed loop. Each segment has its own codes,
// so a loop could not remember anything by those.
words::ColumnGuess TableScan::guess(std::size_t field) const {
  const vm::TableColumn& column = table_.columns[field];
  words::ColumnGuess found = guess_of_store(*column.values);
  if (!state_->has_segments() && column.repeats_in(table_.row_count) && column.values->size() <= vm::coded_values_max)
    found.code_count = std::bit_ceil(column.values->size() + 1);
  return found;
}

// Returns the word of each value of a column with codes.
const Slot* TableScan::words_of_values(const vm::TableColumn& column, words::ColumnGuess wanted) const {
  if (state_->has_segments())
    std::erase_if(translations_, [](const auto& each) { return each.values.use_count() == 1; });
  for (const Translation& known : translations_)
    if (known.values == column.values && known.wanted == wanted) return known.words.data();
  std::vector<Slot> words(column.values->size());
  for (std::uint32_t value = 0; value < words.size(); ++value)
    words[value] = word_of_flat(column.values->at(value), wanted);
  return translations_.emplace_back(column.values, wanted, std::move(words)).words.data();
}

void TableScan::write_words(std::size_t field, words::ColumnGuess wanted, Slot* to) const {
  const vm::TableColumn& column = table_.columns[field];
  const vm::CellStore& store = *column.values;
  const auto write = [&](Slot of_none, auto word_of_value) {
    const std::size_t from = column.first + first_, count = row_count();
    if (column.rows) {
      std::array<std::uint32_t, vm::table_block_rows> values;  // NOLINT(*-member-init): the next line fills it
      column.write_value_numbers(first_, {values.data(), count});
      for (std::size_t i = 0; i < count; ++i) to[i] = values[i] == vm::no_row ? of_none : word_of_value(values[i]);
    } else if (column.codes) {
      std::transform(&(*column.codes)[from], &(*column.codes)[from] + count, to, word_of_value);
    } else {
      for (std::size_t i = 0; i < count; ++i) to[i] = word_of_value(from + i);
    }
  };
  if (wanted.kind == CellKind::code) return write(0, [](Slot value) { return value + 1; });
  const Slot odd = code::odd_word_of(wanted.kind), *const stored = store.words.begin();
  const auto is_as_wanted = [&](CellForm form) { return has_wanted_word(form, wanted); };
  const bool are_as_wanted = std::ranges::all_of(store.forms, is_as_wanted);
  if (are_as_wanted && !column.rows && !column.codes)
    return void(std::copy_n(stored + column.first + first_, row_count(), to));
  if (are_as_wanted || column.codes)
    return write(
        odd, [words = are_as_wanted ? stored : words_of_values(column, wanted)](Slot value) { return words[value]; });
  const auto is_stored_or_gap = [&](CellForm form) { return is_as_wanted(form) || form.is_missing_number(); };
  if (!is_text(wanted.kind) && store.forms.size() > 1 && std::ranges::all_of(store.forms, is_stored_or_gap)) {
    const std::vector<char> is_usual(std::from_range, store.forms | std::views::transform(is_as_wanted));
    return write(odd, [=, usual = is_usual.data(), forms = store.form_numbers.begin()](Slot value) {
      const Slot word = stored[value];
      return usual[forms[value]] ? word : odd;
    });
  }
  // The common kinds get loops of their own.
  if (wanted.kind == CellKind::text)
    return write(odd, [&](auto value) { return word_of_flat(store.at(value), {CellKind::text}); });
  if (wanted.kind == CellKind::number)
    return write(odd, [&](auto value) { return word_of_flat(store.at(value), {CellKind::number}); });
  write(odd, [&](auto value) { return word_of_flat(store.at(value), wanted); });
}

Slot TableScan::make_row(vm::Heap& heap, std::size_t row) const {
  return table_.row_type ? table_.make_sparse_row(heap, first_ + row, state_->used_fields) : make_cell(heap, 0, row);
}

Slot TableScan::make_cell(vm::Heap& heap, std::size_t field, std::size_t row) const {
  return table_.columns[field].at(first_ + row).make_any(heap);
}

bool TableScan::is_small(std::size_t field, std::size_t row) const {
  if (table_.columns[field].values->texts.size() <= small_text_bytes) return true;
  const vm::FlatCell cell = table_.columns[field].at(first_ + row);
  return cell.text.size() + cell.note.size() <= small_text_bytes;
}

}  // namespace m31::formats
