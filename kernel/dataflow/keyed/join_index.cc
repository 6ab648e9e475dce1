#include "kernel/dataflow/keyed/join_index.h"

#include <algorithm>
#include <bit>
#include <ranges>
#include <vector>

#include "kernel/dataflow/keyed/instant.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/fast_paths.h"
#include "kernel/vm/raise.h"
#include "kernel/vm/short_text.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {
namespace {

// A row is known by its offset in words. A slot is 0 if it is free, and otherwise has some bits of a hash and a cursor.
// A cursor is a row, or with `is_link` the offset of a link, if its key has several rows.
constexpr unsigned cursor_bits = 40;
constexpr Slot is_link = Slot{1} << (cursor_bits - 1), cursor_mask = 2 * is_link - 1;
// The key of the last row stands for all, which matters where equal keys are spelt differently.
enum LinkWord : std::uint8_t { link_row, link_next, link_last_row };
// In a timeline, each key has a link, whose first two words are its first entry and the number of its entries.
struct TimelineEntry {
  ExactNumber time;
  Slot row;
  auto operator<=>(const TimelineEntry&) const = default;
};
constexpr std::size_t joined_row_bytes = 256, short_row_words = 8;

std::size_t word_count_of(Slot bytes) { return vm::text_of(bytes).size() / sizeof(Slot); }
const char* address_in(Slot bytes, std::size_t word) { return vm::text_of(bytes).data() + word * sizeof(Slot); }
Slot word_in(Slot bytes, std::size_t word) { return words::load64(address_in(bytes, word)); }
RowHead head_at(const char* row) { return std::bit_cast<RowHead>(words::load64(row)); }

// These take the bits of a hash that a RowSummary has. The number of slots is a power of two.
Slot slot_tag_of(std::uint64_t hash) { return (hash | 1) << cursor_bits; }
std::size_t first_join_slot(std::uint64_t hash, std::size_t count) {
  return hash >> (RowSummary::hash_bits - std::countr_zero(count));
}

Slot filter_bits_of(std::uint64_t hash) { return Slot{1} << hash % 64 | Slot{1} << hash / 64 % 64; }

const JoinBatch& batch_at(Slot batches, std::size_t number) { return *vm::as<JoinBatch>(vm::list_at(batches, number)); }
std::span<const Slot> keys_in(Slot list) { return {vm::items_of(list), vm::list_count(list)}; }
std::size_t row_words_of(const JoinBatch& batch) { return word_count_of(batch.bytes) - batch.count; }
RowSummary summary_of(const JoinBatch& batch, std::size_t row) {
  return std::bit_cast<RowSummary>(word_in(batch.bytes, row_words_of(batch) + row));
}

// A large Buffer lies on huge pages, which a lookup finds more quickly.
data::Text room_for_words(std::size_t count) {
  data::Buffer* const buffer = data::Buffer::make(count * sizeof(Slot));
  return {buffer, {buffer->bytes, buffer->size_bytes}};
}

[[gnu::always_inline]] inline bool has_key_words(const char* row, std::span<const Slot> key) {
  if (head_at(row).key_size != key.size()) return false;
  Slot difference = 0;
  for (std::size_t i = 0; i < key.size(); ++i) difference |= words::load64(row + (1 + i) * sizeof(Slot)) ^ key[i];
  return difference == 0;
}

}  // namespace

// Small Bytes move when the heap is collected, so a row is copied before it is unpacked.
class JoinIndex::RowReader {
 public:
  [[gnu::always_inline]] RowReader(const JoinIndex& index, Slot row)
      : head(head_at(address_in(index.fields().rows, row))),
        cells(index.heap_, copy(index.fields().rows, row), vm::list_at(index.fields().unpacked, head.batch)) {}

 private:
  [[gnu::always_inline]] const Slot* copy(Slot rows, Slot row) {
    // A copy of a fixed size is much quicker, and most rows are short.
    if (head.size <= short_row_words && row + 1 + short_row_words <= word_count_of(rows))
      return static_cast<Slot*>(std::memcpy(few_.data(), address_in(rows, row + 1), short_row_words * sizeof(Slot)));
    if (head.size > few_.size()) many_.resize(head.size);
    Slot* const to = head.size > few_.size() ? many_.data() : few_.data();
    return static_cast<Slot*>(std::memcpy(to, address_in(rows, row + 1), head.size * sizeof(Slot)));
  }

  std::array<Slot, packed_words_max> few_;
  std::vector<Slot> many_;

 public:
  const RowHead head;
  ValueUnpacker cells;  // The key comes first.
};

class JoinIndex::SlotFiller {
 public:
  SlotFiller(JoinIndex& index, std::size_t row_count)
      : index_(index),
        memory_(room_for_words(std::bit_ceil(row_count + row_count / 2 + sizeof(Slot)))),
        slots_(reinterpret_cast<Slot*>(memory_.buffer()->bytes), memory_.view().size() / sizeof(Slot)),
        filter_(slots_.size() / sizeof(Slot)) {
    std::ranges::fill(slots_, 0);
  }

  [[gnu::always_inline]] void prefetch(std::uint64_t hash) const {
    __builtin_prefetch(&slots_[first_join_slot(hash, slots_.size())]);
  }

  // The row comes before those that were added already.
  void add(std::uint64_t hash, Slot row) {
    std::size_t at = first_join_slot(hash, slots_.size());
    filter_[at / sizeof(Slot)] |= filter_bits_of(hash);
    while (slots_[at] != 0 && ((slots_[at] ^ slot_tag_of(hash)) > cursor_mask || !is_same_key(last_row_at(at), row)))
      at = (at + 1) & (slots_.size() - 1);
    Slot cursor = row;
    if (slots_[at] != 0) {
      cursor = is_link | links_.size();
      links_.insert(links_.end(), {row, slots_[at] & cursor_mask, last_row_at(at)});
    }
    slots_[at] = slot_tag_of(hash) | cursor;
  }

  void finish() {
    const Slot slots = vm::make_string(index_.heap_, memory_, true);
    index_.fields().slots = slots;
    const Slot links = bytes_of_words(index_.heap_, links_);
    index_.fields().links = links;
    const Slot filter = bytes_of_words(index_.heap_, filter_);
    index_.fields().filter = filter;
  }

 private:
  Slot last_row_at(std::size_t at) const {
    const Slot cursor = slots_[at] & cursor_mask;
    return cursor >= is_link ? links_[cursor - is_link + link_last_row] : cursor;
  }

  bool is_same_key(Slot known, Slot row) {
    const char* const at = address_in(index_.fields().rows, row);
    std::array<Slot, packed_words_max> words;
    std::memcpy(words.data(), at + sizeof(Slot), head_at(at).key_size * sizeof(Slot));
    if (!is_reference(words[0]) &&
        has_key_words(address_in(index_.fields().rows, known), {words.data(), head_at(at).key_size}))
      return true;
    RowReader reader(index_, row);  // It has a root, which must outlive the next one.
    const vm::Root key(index_.heap_, reader.cells.next_any());
    const Slot other = RowReader(index_, known).cells.next_any();
    Fields& fields = index_.fields();
    if (do_keys_match(key.get(), other, {UINT32_MAX, fields.kinds.parsed})) return true;
    const bool is_same = do_keys_match(key.get(), other, fields.kinds);
    fields.mixes_spellings |= is_same ? 1 : 0;
    return is_same;
  }

  JoinIndex& index_;
  const data::Text memory_;
  const std::span<Slot> slots_;
  std::vector<Slot> links_, filter_;
};

void JoinIndex::gather_rows(const Slot& batches) {
  std::size_t word_count = 0;
  for (std::size_t i = 0; i < vm::list_count(batches); ++i) word_count += row_words_of(batch_at(batches, i));
  const data::Text memory = room_for_words(word_count);
  auto* to = reinterpret_cast<Slot*>(memory.buffer()->bytes);
  for (std::size_t number = 0; number < vm::list_count(batches); ++number) {
    const JoinBatch& batch = batch_at(batches, number);
    vm::note_cancellable_work(row_words_of(batch) * sizeof(Slot));
    std::memcpy(to, address_in(batch.bytes, 0), row_words_of(batch) * sizeof(Slot));
    for (std::size_t row = 0; row < batch.count; ++row) {
      Slot& word = to[summary_of(batch, row).offset];
      auto head = std::bit_cast<RowHead>(word);
      head.batch = number;
      word = std::bit_cast<Slot>(head);
    }
    to += row_words_of(batch);
  }
  const Slot rows = vm::make_string(heap_, memory, true);
  fields().rows = rows;
}

void JoinIndex::build(const Slot& batches, bool are_words_missing) {
  constexpr std::size_t distance = 12;
  gather_rows(batches);
  fields().are_words_missing = are_words_missing;
  fields().has_text_forms = has_part_with_text_form(fields().sample);
  for (std::size_t i = 0; i < vm::list_count(batches); ++i)
    fields().has_text_forms |= std::ranges::any_of(keys_in(batch_at(batches, i).key_kinds), has_part_with_text_form);
  std::size_t row_count = 0, batch_start = word_count_of(fields().rows);
  for (std::size_t i = 0; i < vm::list_count(batches); ++i) row_count += batch_at(batches, i).count;
  SlotFiller filler(*this, row_count);
  for (std::size_t number = vm::list_count(batches); number-- > 0;) {
    batch_start -= row_words_of(batch_at(batches, number));
    for (std::size_t row = batch_at(batches, number).count; row-- > 0;) {
      vm::note_cancellable_work(joined_row_bytes);
      if (row >= distance) filler.prefetch(summary_of(batch_at(batches, number), row - distance).hash);
      const RowSummary summary = summary_of(batch_at(batches, number), row);
      if (!summary.is_gap && !(are_words_missing && summary.is_missing_word))
        filler.add(summary.hash, batch_start + summary.offset);
    }
  }
  filler.finish();
}

std::uint64_t JoinIndex::hash_of(Slot boxed_key, PackedKey& packed) const {
  packed.pack_any(boxed_key);
  return fields().kinds.parsed != 0 ? hash_of_join_key(boxed_key) : packed.hash();
}

void JoinIndex::index_again(KeyKinds kinds) {
  fields().kinds = kinds;
  fields().mixes_spellings = 0;
  const vm::Root rows(heap_, all_rows());
  SlotFiller filler(*this, vm::list_count(rows.get()));
  for (std::size_t i = vm::list_count(rows.get()); i-- > 0;) {
    vm::note_cancellable_work(joined_row_bytes);
    const Slot row = vm::list_at(rows.get(), i), key = RowReader(*this, row).cells.next_any();
    if (is_gap_key(key) || (fields().are_words_missing && vm::is_missing_cell(key))) continue;
    PackedKey packed;
    filler.add(hash_of(key, packed) >> (64 - RowSummary::hash_bits), row);
  }
  filler.finish();
  if (word_count_of(fields().timeline) > 0) order_by_time();
}

template <class HasKey>
[[gnu::always_inline]] inline JoinIndex::Cursor JoinIndex::find_hashed(const Slot& table, std::uint64_t hash,
                                                                       std::span<const Slot> words, HasKey has_key) {
  hash >>= 64 - RowSummary::hash_bits;
  const std::size_t count = word_count_of(vm::as<Fields>(table)->slots);
  for (std::size_t at = first_join_slot(hash, count);; at = (at + 1) & (count - 1)) {
    const Fields& fields = *vm::as<Fields>(table);
    const Slot slot = word_in(fields.slots, at), cursor = slot & cursor_mask;
    if (slot == 0) return no_row;
    if ((slot ^ slot_tag_of(hash)) > cursor_mask) continue;
    const Slot row = cursor >= is_link ? word_in(fields.links, cursor - is_link + link_last_row) : cursor;
    // The cells are needed next, and may lie in the next cache line.
    __builtin_prefetch(address_in(fields.rows, row) + short_row_words * sizeof(Slot));
    if (has_key_words(address_in(fields.rows, row), words) || has_key(row)) return static_cast<Cursor>(cursor);
  }
}

std::optional<JoinIndex::Cursor> JoinIndex::find(const Slot& boxed_key, const Slot& examples) {
  PackedKey packed;
  const std::uint64_t hash = hash_of(boxed_key, packed);
  std::string fault;
  const Cursor found = find_hashed(table_, hash, packed.words(), [&](Slot row) {
    const Slot known = RowReader(*this, row).cells.next_any();
    if (do_keys_match(known, boxed_key, fields().kinds)) return true;
    if (fault.empty()) fault = about_near_miss(known, boxed_key);
    return false;
  });
  KeyKinds kinds = fields().kinds;
  if (fields().mixes_spellings) kinds.spelt |= parts_with_labels(boxed_key);
  for (const Slot example : keys_in(examples)) kinds.parsed |= parts_to_parse(boxed_key, example, found != no_row);
  if (kinds != fields().kinds) [[unlikely]] {
    index_again(kinds);
    return find(boxed_key, examples);
  }
  if (found != no_row) return found;
  for (const Slot example : keys_in(examples))
    if (std::string doubt = about_undecided_key(boxed_key, example); !doubt.empty()) fault = std::move(doubt);
  if (fault.empty()) return no_row;
  vm::raise_error(vm::fibril_of(heap_), ErrorKind::value_error, "joinBy: " + fault);
  return std::nullopt;
}

std::optional<JoinIndex::Cursor> JoinIndex::find_quickly(Slot table, Slot boxed_key) {
  const Slot sample = vm::as<Fields>(table)->sample;
  if (!boxed_key || !sample || vm::as<vm::Box>(boxed_key)->type_id != vm::as<vm::Box>(sample)->type_id)
    return std::nullopt;
  PackedKey packed;
  return packed.pack_scalar(boxed_key) ? find_words(table, packed) : std::nullopt;
}

bool JoinIndex::may_have(Slot table, std::uint64_t hash) {
  hash >>= 64 - RowSummary::hash_bits;
  const Slot filter = vm::as<Fields>(table)->filter;
  return (~word_in(filter, first_join_slot(hash, word_count_of(filter))) & filter_bits_of(hash)) == 0 ||
         vm::as<Fields>(table)->kinds.parsed != 0;
}

// The empty statement keeps GCC from removing the calls of a function that does nothing but prefetch.
void JoinIndex::prefetch_slot(Slot table, std::uint64_t hash) {
  const Slot slots = vm::as<Fields>(table)->slots;
  __builtin_prefetch(address_in(slots, first_join_slot(hash >> (64 - RowSummary::hash_bits), word_count_of(slots))));
  asm volatile("");
}

void JoinIndex::prefetch_row(Slot table, std::uint64_t hash) {
  const Fields& fields = *vm::as<Fields>(table);
  const std::size_t at = first_join_slot(hash >> (64 - RowSummary::hash_bits), word_count_of(fields.slots));
  const Slot cursor = word_in(fields.slots, at) & cursor_mask;
  __builtin_prefetch(cursor >= is_link ? address_in(fields.links, cursor - is_link) : address_in(fields.rows, cursor));
  asm volatile("");
}

bool JoinIndex::has_string_keys(Slot table) {
  return vm::held(vm::as<Fields>(table)->sample).type->kind == types::TypeKind::string;
}

std::optional<JoinIndex::Cursor> JoinIndex::find_words(Slot table, const PackedKey& key) {
  bool is_in_doubt = false;
  const Cursor found = find_hashed(table, key.hash(), key.words(), [&](Slot) { return is_in_doubt = true; });
  const Fields& fields = *vm::as<Fields>(table);
  if (found == no_row && (fields.has_text_forms || fields.kinds.parsed != 0)) return std::nullopt;
  return is_in_doubt ? std::nullopt : std::optional(found);
}

JoinIndex::Cursor JoinIndex::after(Slot table, Cursor cursor) {
  if (cursor < static_cast<Cursor>(is_link)) return no_row;
  return static_cast<Cursor>(word_in(vm::as<Fields>(table)->links, static_cast<Slot>(cursor) - is_link + link_next));
}

JoinIndex::Cursor JoinIndex::row_at(Slot table, Cursor cursor) {
  if (cursor < static_cast<Cursor>(is_link)) return cursor;
  return static_cast<Cursor>(word_in(vm::as<Fields>(table)->links, static_cast<Slot>(cursor) - is_link + link_row));
}

void JoinIndex::fill(Cursor cursor, const vm::Root& record, const vm::Root& places) {
  if (cursor < 0) return;
  RowReader row(*this, row_at(table_, cursor));
  row.cells.skip(row.head.key_size);
  const vm::Root columns(heap_, vm::list_at(fields().columns, row.head.batch));
  for (std::size_t i = 0; i < vm::list_count(columns.get()); ++i) {
    const auto place = static_cast<std::int64_t>(vm::list_at(places.get(), vm::list_at(columns.get(), i)));
    if (place < 0) {
      row.cells.skip_cell();
      continue;
    }
    const Slot cell = row.cells.next_any();
    vm::field_slot(record.get(), static_cast<std::uint32_t>(place)) = cell;
  }
}

Slot JoinIndex::cells_at(Cursor cursor) {
  const vm::Root cells(heap_, vm::make_list(heap_, true, fields().width));
  cells.as<vm::List>()->count = fields().width;
  RowReader row(*this, row_at(table_, cursor));
  row.cells.skip(row.head.key_size);
  const vm::Root columns(heap_, vm::list_at(fields().columns, row.head.batch));
  for (std::size_t i = 0; i < vm::list_count(columns.get()); ++i) {
    const Slot cell = row.cells.next_any();
    vm::items_of(cells.get())[vm::list_at(columns.get(), i)] = cell;
  }
  return cells.get();
}

Slot JoinIndex::all_rows() {
  vm::Root rows(heap_, vm::make_list(heap_, false, 0));
  for (Slot row = 0; row < word_count_of(fields().rows); row += 1 + head_at(address_in(fields().rows, row)).size) {
    vm::note_cancellable_work(joined_row_bytes);
    vm::list_append(heap_, rows, row);
  }
  return rows.get();
}

Slot JoinIndex::cell_at(Cursor cursor, std::size_t column) {
  if (cursor < 0) return 0;
  RowReader row(*this, row_at(table_, cursor));
  row.cells.skip(row.head.key_size);
  const Slot columns = vm::list_at(fields().columns, row.head.batch);
  for (std::size_t i = 0; i < vm::list_count(columns); ++i, row.cells.skip_cell())
    if (vm::list_at(columns, i) == column) return row.cells.next_any();
  return 0;
}

// Nothing moves without a collection, so the row is read where it lies.
std::optional<Slot> JoinIndex::cell_at_once(vm::Heap& heap, Slot table, Cursor cursor, std::size_t column) {
  if (cursor < 0) return 0;
  const Fields& fields = *vm::as<Fields>(table);
  const char* const row = address_in(fields.rows, row_at(table, cursor));
  if (std::bit_cast<Slot>(row) % sizeof(Slot) != 0 || !vm::has_room(heap, 2 * packed_words_max * sizeof(Slot)))
    return std::nullopt;
  const RowHead head = head_at(row);
  if (head.size > packed_words_max) return std::nullopt;
  const Slot* words = reinterpret_cast<const Slot*>(row) + 1 + head.key_size;
  const Slot columns = vm::list_at(fields.columns, head.batch);
  for (std::size_t i = 0; i < vm::list_count(columns); ++i, words += packed_cell_size(words))
    if (vm::list_at(columns, i) == column)
      return ValueUnpacker(heap, words, vm::list_at(fields.unpacked, head.batch)).next_any();
  return 0;
}

void JoinIndex::order_by_time() {
  std::vector<Slot> slots(word_count_of(fields().slots)), links;
  // There is a link for each row of a key but the last. The spare entry keeps the timeline from being empty.
  std::size_t entry_count = word_count_of(fields().links) / (link_last_row + 1) + 1;
  for (std::size_t i = 0; i < slots.size(); ++i) entry_count += (slots[i] = word_in(fields().slots, i)) != 0 ? 1 : 0;
  const data::Text memory = room_for_words(entry_count * sizeof(TimelineEntry) / sizeof(Slot));
  auto* const entries = reinterpret_cast<TimelineEntry*>(memory.buffer()->bytes);
  std::size_t end = 0;
  for (Slot& slot : slots) {
    if (slot == 0) continue;
    const std::size_t begin = end;
    Slot row = 0;
    for (auto cursor = static_cast<Cursor>(slot & cursor_mask); cursor != no_row; cursor = after(table_, cursor)) {
      vm::note_cancellable_work(joined_row_bytes);
      row = row_at(table_, cursor);
      if (const Slot time = cell_at(static_cast<Cursor>(row), 0))
        entries[end++] = {ExactNumber::of(vm::held(time)), row};
    }
    if (!std::is_sorted(entries + begin, entries + end))
      std::sort(entries + begin, entries + end,
                [](const auto& a, const auto& b) { return cancellable_work(sizeof a), a < b; });
    slot = (slot & ~cursor_mask) | is_link | links.size();
    links.insert(links.end(), {begin, end - begin, row});
  }
  std::fill(entries + end, entries + entry_count, TimelineEntry());
  const Slot timeline = vm::make_string(heap_, memory, true);
  fields().timeline = timeline;
  for (const auto& [field, words] : {std::pair(&Fields::slots, &slots), std::pair(&Fields::links, &links)}) {
    const Slot bytes = bytes_of_words(heap_, *words);
    fields().*field = bytes;
  }
}

JoinIndex::Cursor JoinIndex::latest(Slot table, Cursor key, Slot boxed_time) {
  const Fields& fields = *vm::as<Fields>(table);
  if (key == no_row || word_count_of(fields.timeline) == 0) return key;
  if (!boxed_time) return no_row;
  const Slot link = static_cast<Slot>(key) - is_link, begin = word_in(fields.links, link);
  const auto entry_at = [&](Slot number) {
    TimelineEntry entry{};
    std::memcpy(&entry, address_in(fields.timeline, number * sizeof entry / sizeof(Slot)), sizeof entry);
    return entry;
  };
  const ExactNumber time = ExactNumber::of(vm::held(boxed_time));
  const auto numbers = std::views::iota(begin, begin + word_in(fields.links, link + 1));
  const auto later = std::ranges::partition_point(numbers, [&](Slot number) { return entry_at(number).time <= time; });
  return later == numbers.begin() ? no_row : static_cast<Cursor>(entry_at(later[-1]).row);
}

std::optional<std::array<std::int64_t, 2>> JoinIndex::bounds_of_keys() const {
  std::array bounds{INT64_MAX, INT64_MIN};
  const Slot rows = fields().rows;
  for (Slot row = 0; row < word_count_of(rows); row += 1 + head_at(address_in(rows, row)).size) {
    vm::note_cancellable_work(sizeof(vm::Box));
    const Slot first = word_in(rows, row + 1);
    const PackedTag tag = tag_in_first_word(first);
    if ((tag != PackedTag::small_int && tag != PackedTag::integer) || format_in_first_word(first) > data::plain_cell)
      return std::nullopt;
    const auto key =
        static_cast<std::int64_t>(tag == PackedTag::integer ? word_in(rows, row + 2) : number_in_first_word(first));
    bounds = {std::min(bounds[0], key), std::max(bounds[1], key)};
  }
  return bounds[0] <= bounds[1] ? std::optional(bounds) : std::nullopt;
}

Slot JoinIndex::all_keys() {
  vm::Root keys(heap_, vm::make_list(heap_, true, 0));
  for (Slot row = 0; row < word_count_of(fields().rows); row += 1 + head_at(address_in(fields().rows, row)).size) {
    vm::note_cancellable_work(joined_row_bytes);
    const Slot key = RowReader(*this, row).cells.next_any();
    vm::list_append(heap_, keys, key);
  }
  return keys.get();
}

}  // namespace m31::dataflow
