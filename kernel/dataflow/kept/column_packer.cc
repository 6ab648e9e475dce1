#include "kernel/dataflow/kept/column_packer.h"

#include <bit>
#include <utility>

#include "kernel/vm/short_text.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {
namespace {

using vm::CellForm;
using vm::CellStore;
using vm::FlatCell;

constexpr std::size_t packed_cell_work = 32;

[[gnu::noinline]] void add_form(CellStore& store, CellForm form) {
  ENSURE(store.forms.size() < UINT16_MAX, store.size());
  store.forms.push_back(form);
  if (store.forms.size() == 2) std::fill_n(store.form_numbers.extend(store.size()), store.size(), 0);
}

inline std::uint16_t number_of_form(CellStore& store, CellForm form) {
  std::size_t number = 0;
  while (number < store.forms.size() && store.forms[number] != form) ++number;
  if (number == store.forms.size()) add_form(store, form);
  return static_cast<std::uint16_t>(number);
}

inline vm::Slot add_text(CellStore& store, std::string_view text) {
  const vm::Slot word = store.texts.size() << FlatCell::text_size_bits | text.size();
  std::ranges::copy(text, store.texts.extend(text.size()));
  return word;
}

bool is_hashed_key(const FlatCell& cell) { return cell.form.has_note || cell.text.size() > vm::ShortText::bytes_max; }

// Calls `take` with batches of cells until it returns false.
bool all_batches(std::size_t count, auto cell_at, auto take) {
  std::array<FlatCell, ColumnPacker::batch_cells> room;
  for (std::size_t first = 0; first < count; first += room.size()) {
    const std::span cells(room.data(), std::min(room.size(), count - first));
    vm::note_cancellable_work(cells.size() * packed_cell_work);
    for (std::size_t i = 0; i < cells.size(); ++i) cells[i] = cell_at(first + i);
    if (!take(cells)) return false;
  }
  return true;
}

[[gnu::flatten]] void add_all_to_store(CellStore& store, std::span<const FlatCell> cells) {
  for (const FlatCell& cell : cells) add_to_store(store, cell);
}

}  // namespace

void add_to_store(CellStore& store, const FlatCell& cell) {
  const std::uint16_t form = number_of_form(store, cell.form);
  vm::Slot word = cell.form.kind == CellForm::Kind::text ? add_text(store, cell.text) : cell.word;
  if (cell.form.has_note) [[unlikely]] {
    word = add_text(store, {reinterpret_cast<const char*>(&word), sizeof word}) + cell.note.size();
    add_text(store, cell.note);
  }
  if (store.forms.size() > 1) store.form_numbers.push_back(form);
  store.words.push_back(word);
}

vm::Slot* extend_store(CellStore& store, CellForm form, std::size_t count) {
  const std::uint16_t number = number_of_form(store, form);
  if (store.forms.size() > 1) std::fill_n(store.form_numbers.extend(count), count, number);
  return store.words.extend(count);
}

inline std::size_t ColumnPacker::Key::hash() const {
  const auto product =
      static_cast<unsigned __int128>(low ^ 0xa076'1d64'78bd'642f) * ((high + form) ^ 0xe703'7ed1'a0b4'28db);
  return (static_cast<std::uint64_t>(product >> 64) ^ static_cast<std::uint64_t>(product)) * 0x9e37'79b9'7f4a'7c15 >>
         40;
}

inline ColumnPacker::Key ColumnPacker::Key::of(const FlatCell& cell) {
  const auto form = std::bit_cast<std::uint64_t>(cell.form);
  if (is_hashed_key(cell)) return {~form, cell.word, vm::hash_text(cell.text) + 3 * vm::hash_text(cell.note)};
  if (cell.text.empty()) return {form, cell.word, 0};
  const vm::ShortText text = vm::ShortText::of(cell.text);
  return {form | text.size << 32, text.low, text.high};
}

inline std::uint32_t ColumnPacker::code_of(const Key& key, std::size_t hash, const FlatCell& cell) {
  for (std::size_t at = hash;; ++at) {
    const std::uint32_t slot = slots_[at & (slots_.size() - 1)];
    if (slot == 0) return new_code(key, cell);
    if (keys_[slot - 1] == key && (!is_hashed_key(cell) || store_.at(slot - 1) == cell)) return slot - 1;
  }
}

[[gnu::flatten]] std::size_t ColumnPacker::add_codes(std::span<const FlatCell> cells, vm::ValueCodes& to) {
  constexpr std::size_t cached_keys_max = 512;
  ENSURE(cells.size() <= batch_cells, cells.size());
  std::array<Key, batch_cells> keys;            // NOLINT(*-member-init): the first loop fills both
  std::array<std::size_t, batch_cells> hashes;  // NOLINT(*-member-init)
  const std::size_t mask = slots_.size() - 1;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    hashes[i] = (keys[i] = Key::of(cells[i])).hash();
    __builtin_prefetch(&slots_[hashes[i] & mask]);
  }
  for (std::size_t i = 0; keys_.size() > cached_keys_max && i < cells.size(); ++i)
    __builtin_prefetch(&keys_[std::max<std::size_t>(slots_[hashes[i] & mask], 1) - 1].low);
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const std::uint32_t code = code_of(keys[i], hashes[i], cells[i]);
    if (code == vm::no_row) return i;
    to.push_back(code);
  }
  return cells.size();
}

[[gnu::flatten]] std::size_t ColumnPacker::add_codes_of_words(CellForm form, std::span<const vm::Slot> words) {
  ENSURE(!form.has_note && form.kind != CellForm::Kind::text, std::to_underlying(form.kind));
  for (std::size_t i = 0; i < words.size(); ++i) {
    const Key key{std::bit_cast<std::uint64_t>(form), words[i], 0};
    std::uint32_t code = slots_[key.hash() & (slots_.size() - 1)] - 1U;
    if (code >= keys_.size() || keys_[code] != key) [[unlikely]]
      code = code_of(key, key.hash(), {form, words[i]});
    if (code == vm::no_row) return i;
    codes_.push_back(code);
  }
  return words.size();
}

// Floats are seldom keys, and arithmetic on them is quicker without codes.
[[gnu::noinline]] std::uint32_t ColumnPacker::new_code(const Key& key, const FlatCell& cell) {
  constexpr std::size_t sampled_keys = 2048, repetitions_min = 16;
  if (cell.form.kind == CellForm::Kind::real || keys_.size() == vm::coded_values_max ||
      (is_part_ && keys_.size() == sampled_keys && codes_.size() < sampled_keys + repetitions_min))
    return vm::no_row;
  std::size_t code = keys_.size();
  keys_.push_back(key);
  add_to_store(store_, cell);
  if (4 * keys_.size() > slots_.size()) slots_.assign(4 * slots_.size(), code = 0);
  for (; code < keys_.size(); ++code) {
    std::size_t at = keys_[code].hash();
    while (slots_[at & (slots_.size() - 1)] != 0) ++at;
    slots_[at & (slots_.size() - 1)] = code + 1;
  }
  return keys_.size() - 1;
}

void ColumnPacker::drop_codes() {
  const CellStore distinct = std::exchange(store_, {});
  for (const std::uint16_t code : std::exchange(codes_, {})) {
    cancellable_work(packed_cell_work, store_.bytes());
    add_to_store(store_, distinct.at(code));
  }
  has_codes_ = false;
}

void ColumnPacker::copy_shared() { append_copy(std::exchange(shared_, {}), std::exchange(count_, 0)); }

void ColumnPacker::store_nones() {
  const std::size_t count = std::exchange(waiting_nones_, 0);
  count_ -= count;
  if (shared_.values) copy_shared();
  vm::note_cancellable_work(count);
  const FlatCell none;
  const std::uint32_t code = has_codes_ ? code_of(Key::of(none), Key::of(none).hash(), none) : vm::no_row;
  if (has_codes_ && code == vm::no_row) drop_codes();
  if (has_codes_) std::fill_n(codes_.extend(count), count, code);
  for (std::size_t i = 0; !has_codes_ && i < count; ++i) add_to_store(store_, none);
  count_ += count;
}

void ColumnPacker::add_batch(std::span<const FlatCell> cells) {
  if (waiting_nones_ > 0) store_nones();
  if (shared_.values) copy_shared();
  const std::size_t coded = has_codes_ ? add_codes(cells, codes_) : 0;
  if (has_codes_ && coded < cells.size()) drop_codes();
  add_all_to_store(store_, cells.subspan(coded));
  count_ += cells.size();
}

void ColumnPacker::add_words(CellForm form, std::span<const vm::Slot> words) {
  if (waiting_nones_ > 0) store_nones();
  if (shared_.values) copy_shared();
  if (has_codes_) {
    vm::note_cancellable_work(words.size() * packed_cell_work);
    const std::size_t coded = add_codes_of_words(form, words);
    count_ += coded;
    if (coded < words.size()) drop_codes();
    words = words.subspan(coded);
  }
  if (words.empty()) return;
  std::ranges::copy(words, extend_store(store_, form, words.size()));
  count_ += words.size();
}

// The owner of a flow makes its first rows one by one, and only its mappers know where their cells come from.
bool ColumnPacker::continues_with(const vm::TableColumn& column) const {
  constexpr std::size_t compared_rows_max = 1 << 16;
  if (shared_.values) return shared_.from(count_) == column;
  if (count_ > std::min(column.first, compared_rows_max)) return false;
  for (std::size_t row = 0; row < count_; ++row)
    if (store_.at(has_codes_ ? codes_[row] : row) != column.at(row - count_)) return false;
  return true;
}

void ColumnPacker::append(const vm::TableColumn& column, std::size_t count) {
  if (column.is_blank()) return add_nones(count);
  if (waiting_nones_ > 0) store_nones();
  if (!continues_with(column)) return append_copy(column, count);
  if (!shared_.values) {
    const std::size_t before = std::exchange(*this, ColumnPacker(is_part_)).count_;
    shared_ = column.from(-before);
    count_ = before;
  }
  count_ += count;
}

void ColumnPacker::append_copy(const vm::TableColumn& column, std::size_t count) {
  if (waiting_nones_ > 0) store_nones();
  if (shared_.values) copy_shared();
  const CellStore& more = *column.values;
  const bool is_whole = !column.rows && count == (column.codes ? column.codes->size() : more.size());
  if (is_whole && has_codes_ && append_codes(column)) return;
  if (is_whole && !column.codes) return append_store(more);
  all_batches(
      count, [&](std::size_t row) { return column.at(row); },
      [this](std::span<const FlatCell> cells) { return add_batch(cells), true; });
}

// Only the distinct cells of a whole column are looked up.
bool ColumnPacker::append_codes(const vm::TableColumn& column) {
  vm::ValueCodes own;
  if (!all_batches(
          column.values->size(), [&](std::uint32_t value) { return column.values->at(value); },
          [&](std::span<const FlatCell> cells) { return add_codes(cells, own) == cells.size(); }))
    return drop_codes(), false;
  const std::size_t count = column.codes ? column.codes->size() : own.size();
  std::uint16_t* const to = codes_.extend(count);
  if (column.codes)
    std::ranges::transform(*column.codes, to, [&](std::uint16_t code) { return own[code]; });
  else
    std::ranges::copy(own, to);
  count_ += count;
  return true;
}

void ColumnPacker::append_store(const CellStore& more) {
  vm::note_cancellable_work(more.bytes());
  count_ += more.size();
  if (std::ranges::any_of(more.forms, &CellForm::has_note)) {
    for (std::uint32_t value = 0; value < more.size(); ++value) add_to_store(store_, more.at(value));
    return;
  }
  std::vector<std::uint16_t> own_forms;
  std::vector<vm::Slot> shifts;
  for (const CellForm& form : more.forms) {
    own_forms.push_back(number_of_form(store_, form));
    shifts.push_back(form.kind == CellForm::Kind::text ? store_.texts.size() << FlatCell::text_size_bits : 0);
  }
  std::ranges::copy(more.texts, store_.texts.extend(more.texts.size()));
  vm::Slot* const words = store_.words.extend(more.size());
  std::ranges::copy(more.words, words);
  if (std::ranges::any_of(shifts, std::identity()))
    for (std::size_t i = 0; i < more.size(); ++i) words[i] += shifts[more.form_number(i)];
  if (store_.forms.size() == 1) return;
  std::uint16_t* const forms = store_.form_numbers.extend(more.size());
  for (std::size_t i = 0; i < more.size(); ++i) forms[i] = own_forms[more.form_number(i)];
}

vm::TableColumn ColumnPacker::finish() && {
  if (waiting_nones_ > 0) store_nones();
  if (shared_.values) return shared_;
  ENSURE(count_ == (has_codes_ ? codes_.size() : store_.size()), count_, store_.size());
  if (!is_part_) {
    store_.form_numbers.shrink_to_fit();
    store_.words.shrink_to_fit();
    store_.texts.shrink_to_fit();
    codes_.shrink_to_fit();
  }
  return {std::make_shared<const CellStore>(std::move(store_)),
          has_codes_ ? std::make_shared<const vm::ValueCodes>(std::move(codes_)) : nullptr};
}

}  // namespace m31::dataflow
