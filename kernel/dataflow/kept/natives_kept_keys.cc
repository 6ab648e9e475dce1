// The native functions that order, number and summarize the cells of a packed list (share/m31/kept_tables.m31). They
// only accept tidy columns, whose cells all have one kind or are missing. For any other they return an empty result,
// and the rules for ordinary lists decide.
#include <bit>
#include <cmath>
#include <optional>
#include <queue>
#include <ranges>

#include "kernel/dataflow/kept/packed_arguments.h"
#include "kernel/dataflow/kept/tidy_columns.h"
#include "kernel/dataflow/keyed/order_check.h"
#include "kernel/dataflow/sorting/radix_order.h"
#include "kernel/vm/packed_list.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"
#include "kernel/words/streams/native_state.h"

namespace m31::dataflow {
namespace {

using vm::CellForm;
using vm::ColumnTable;
using vm::FlatCell;

bool has_numerals(const vm::CellStore& store) {
  return std::ranges::any_of(store.forms, data::is_numeral, &CellForm::format);
}

// The rules for lists decide if the order may be an error, or if numerals make NA a missing value.
bool needs_list_order(const vm::CellStore& store, bool is_top) {
  const bool is_numeric = has_numerals(store);
  return std::ranges::any_of(store.forms, [&](const CellForm& form) {
    if (form.is_unordered() || data::is_numeral(form.format)) return false;
    return data::is_doubtful(form.format) || (is_numeric && (is_top || form.is_missing_number()));
  });
}

// Returns the rows that can be among the first `limit`, and leaves only their words in the parts.
std::vector<std::uint32_t> keep_candidates(std::vector<OrderWords>& parts, std::size_t limit) {
  std::priority_queue<std::uint64_t> least(parts[0].begin(), parts[0].begin() + limit);
  for (const std::uint64_t word : std::span(parts[0]).subspan(limit))
    if (word < least.top()) least.pop(), least.push(word), cancellable_work(sizeof word);
  std::vector<std::uint32_t> rows;
  for (std::uint32_t row = 0; row < parts[0].size(); ++row)
    if (parts[0][row] <= least.top()) rows.push_back(row);
  for (OrderWords& part : parts) {
    OrderWords kept;
    for (const std::uint32_t row : rows) kept.push_back(part[row]);
    part = std::move(kept);
  }
  return rows;
}

// A descending sort looks at its last keys.
bool can_order_keys(NativeCall& call, const ColumnTable& keys, bool is_descending) {
  constexpr std::size_t keys_max = 1024;
  OrderCheck check;
  for (std::size_t i = 0; i < std::min(keys.row_count, keys_max); ++i) {
    const Slot key = keys.make_item(call.heap, is_descending ? keys.row_count - 1 - i : i);
    if (!check.add(call.fibril, {call.types[0]->args[0], key})) return false;
  }
  return check.finish(call.fibril);
}

template <class Number>
Slot list_of_numbers(vm::Heap& heap, std::size_t count, Number number) {
  const Slot list = vm::make_list(heap, false, count);
  for (std::size_t i = 0; i < count; ++i) vm::items_of(list)[i] = number(i);
  vm::as<vm::List>(list)->count = count;
  return list;
}
NativeStatus no_numbers(NativeCall& call) { return done(call, vm::make_list(call.heap, false, 0)); }

// args: the keys, whether the largest comes first, a positive limit, whether this is for `topBy`. Returns so many rows,
// in a stable order.
NativeStatus order_of_keys(NativeCall& call) {
  if (!vm::is_packed(call.args[0])) return no_numbers(call);
  const ColumnTable& keys = vm::table_of(call.args[0]);
  if (keys.row_type && keys.is_boxed) return no_numbers(call);
  for (const vm::TableColumn& column : keys.columns)
    if (needs_list_order(*column.values, call.args[3] != 0 && !keys.row_type)) return no_numbers(call);
  std::vector<OrderWords> parts(keys.columns.size());
  LentCores(call.fibril, keys.row_count).run(parts.size(), [&](std::size_t field) {
    parts[field] = order_words_of(keys, field, call.args[1] != 0);
  });
  if (std::ranges::any_of(parts, &OrderWords::empty)) return no_numbers(call);
  if (!can_order_keys(call, keys, call.args[1] != 0)) return NativeStatus::raised;
  const std::size_t limit = std::min(call.args[2], keys.row_count);
  const auto rows = limit < keys.row_count / 8 ? keep_candidates(parts, limit) : std::vector<std::uint32_t>();
  const auto order = radix_order_of_parts(std::vector<std::span<const std::uint64_t>>(parts.begin(), parts.end()),
                                          {call.fibril, parts[0].size()});
  return done(
      call, list_of_numbers(call.heap, limit, [&](std::size_t i) { return rows.empty() ? order[i] : rows[order[i]]; }));
}

// args: the keys, an empty list (var). Returns a number for each row. Rows with the same number have exactly the same
// key, and the list gets the first of them. Keys with different numbers may be equal too.
NativeStatus number_keys(NativeCall& call) {
  const std::size_t count = vm::list_count(call.args[0]);
  const ColumnTable* const keys = vm::is_packed(call.args[0]) ? &vm::table_of(call.args[0]) : nullptr;
  std::size_t combinations = keys ? 1 : SIZE_MAX;
  for (std::size_t field = 0; combinations <= 2 * count && field < keys->columns.size(); ++field) {
    const vm::CellStore& store = *keys->columns[field].values;
    combinations = tidy_kind_of(store) == CellForm::Kind::none ? SIZE_MAX : combinations * (store.size() + 1);
  }
  if (combinations > 2 * count) {
    vm::share(call.args[1] = list_of_numbers(call.heap, count, std::identity()));
    return done(call, call.args[1]);
  }
  const vm::Root list(call.heap, list_of_numbers(call.heap, count, [](std::size_t) { return 0; }));
  Slot* const numbers = vm::items_of(list.get());
  for (std::size_t field = 0; field < keys->columns.size(); ++field)
    for_each_value(*keys, field,
                   [=, size = keys->columns[field].values->size() + 1](std::size_t row, std::uint32_t value) {
                     numbers[row] = numbers[row] * size + static_cast<std::uint32_t>(value + 1);
                   });
  std::vector<std::uint32_t> known(combinations, vm::no_row), firsts;
  for (std::uint32_t row = 0; row < count; ++row) {
    if (known[numbers[row]] == vm::no_row) known[numbers[row]] = firsts.size(), firsts.push_back(row);
    numbers[row] = known[numbers[row]];
  }
  call.args[1] = list_of_numbers(call.heap, firsts.size(), [&](std::size_t i) { return firsts[i]; });
  return done(call, list.get());
}

const ColumnTable* lone_column_in(Slot list) {
  return vm::is_packed(list) && !vm::table_of(list).row_type ? &vm::table_of(list) : nullptr;
}

// args: marks, the number of the key of each row, the group of each key, how many groups there are, whether the largest
// marks are wanted, and how many of them. Returns those numbers, with -1 for the rows that cannot be among the best.
NativeStatus leading_rows(NativeCall& call) {
  constexpr std::size_t limit_max = 64;
  const std::size_t count = vm::list_count(call.args[0]), group_count = call.args[3], limit = call.args[5];
  const ColumnTable* const marks = lone_column_in(call.args[0]);
  const CellForm::Kind kind = marks ? tidy_kind_of(*marks->columns[0].values) : CellForm::Kind::none;
  const bool has_order =
      kind == CellForm::Kind::integer || kind == CellForm::Kind::real || kind == CellForm::Kind::date;
  const OrderWords words =
      has_order && limit >= 1 && limit <= limit_max ? order_words_of(*marks, 0, call.args[4] != 0) : OrderWords();
  if (words.empty()) return done(call, call.args[1]);
  const vm::RowNumbers groups = row_numbers_in(call.args[2], group_count);
  Slot* const numbers = vm::items_of(call.args[1] = vm::own(call.heap, call.args[1]));
  // Each group has its best words, the worst one first.
  std::vector<std::uint64_t> best(group_count * limit, UINT64_MAX);
  for (std::size_t row = 0; row < count; ++row, cancellable_work(2 * sizeof(Slot))) {
    std::uint64_t *place = &best[groups[numbers[row]] * limit], *const last = place + limit - 1;
    if (words[row] >= *place) continue;
    for (; place < last && place[1] > words[row]; ++place) place[0] = place[1];
    *place = words[row];
  }
  for (std::uint32_t row = 0, next_group = 0; row < count; ++row) {
    const std::uint32_t group = groups[numbers[row]];
    if (group != next_group && words[row] > best[group * limit]) numbers[row] = SIZE_MAX;
    next_group += group == next_group ? 1 : 0;
  }
  return done(call, call.args[1]);
}

// args: a list, whether numbers count. Returns whether it is packed here, and has a column with both strings and other
// values that a string may equal.
NativeStatus mixes_text(NativeCall& call) {
  if (!vm::is_packed(call.args[0]) || vm::distant_rows_of(call.args[0])) return done(call, 0);
  const auto is_text = [](CellForm form) {
    return form.format == data::label_cell || (form.kind == CellForm::Kind::text && !form.is_missing_number());
  };
  const auto is_other = [&](CellForm form) {
    return !is_text(form) && !form.is_missing_number() && (call.args[1] != 0 || !form.is_number());
  };
  return done(call, std::ranges::any_of(vm::table_of(call.args[0]).columns, [&](const vm::TableColumn& column) {
                return std::ranges::any_of(column.values->forms, is_text) &&
                       std::ranges::any_of(column.values->forms, is_other);
              }));
}

// args: a list, the names of some columns. Returns the rows for which `isMissing` is False in all of those.
NativeStatus complete_rows(NativeCall& call) {
  const ColumnTable* const table = vm::is_packed(call.args[0]) ? &vm::table_of(call.args[0]) : nullptr;
  std::vector<char> is_complete(vm::list_count(call.args[0]), 1);
  for (const Slot name : std::span(vm::items_of(call.args[1]), vm::list_count(call.args[1]))) {
    const int field = table && table->has_names() ? types::field_index(table->row_type, vm::text_of(name)) : -1;
    if (field < 0) return call.raise(ErrorKind::key_error, "there is no such column");
    const vm::CellStore& store = *table->columns[field].values;
    const auto is_missing = [&](std::uint32_t value) {
      const FlatCell cell = store.at(value);
      return cell.form.is_unordered() || cell.form.format == data::missing_cell ||
             (cell.form.kind == CellForm::Kind::text && cell.text.empty());
    };
    if (table->columns[field].rows || std::ranges::any_of(std::views::iota(std::size_t{0}, store.size()), is_missing))
      for_each_value(*table, field, [&](std::size_t row, std::uint32_t value) {
        if (is_missing(value)) is_complete[row] = 0;
      });
  }
  return done(call,
              list_of_numbers(call.heap, std::ranges::count(is_complete, 1), [&, row = Slot{0}](std::size_t) mutable {
                while (!is_complete[row]) ++row;
                return row++;
              }));
}

NativeStatus numbers_of_boxes(NativeCall& call) {
  const Slot list = vm::make_list(call.heap, false, vm::list_count(call.args[0]));
  Slot* end = vm::items_of(list);
  for (const Slot cell : std::span(vm::items_of(call.args[0]), vm::list_count(call.args[0]))) {
    vm::note_cancellable_work(sizeof(vm::Box));
    if (const vm::Held x = vm::held(cell); x.type->kind == types::TypeKind::float_)
      *end++ = x.value;
    else if (x.type->kind == types::TypeKind::int_)
      *end++ = vm::slot_of_float(static_cast<double>(static_cast<std::int64_t>(x.value)));
    else if (!vm::is_missing_number(cell))
      return done(call, list);
  }
  vm::as<vm::List>(list)->count = end - vm::items_of(list);
  return done(call, list);
}

// args: a List[Any]. Returns its numbers as Floats, if all other items are missing.
NativeStatus numbers_of_cells(NativeCall& call) {
  if (!vm::is_packed(call.args[0])) return numbers_of_boxes(call);
  const ColumnTable* const cells = lone_column_in(call.args[0]);
  const auto is_plain = [](CellForm form) { return form.is_number() || form.is_missing_number(); };
  if (!cells || !std::ranges::all_of(cells->columns[0].values->forms, is_plain)) return no_numbers(call);
  const Slot list = vm::make_list(call.heap, false, cells->row_count);
  Slot* end = vm::items_of(list);
  const vm::CellStore& store = *cells->columns[0].values;
  const auto is_float = [](CellForm form) { return form.kind == CellForm::Kind::real && !form.has_note; };
  if (std::ranges::all_of(store.forms, is_float))
    for_each_value(*cells, 0, [&, words = store.words.begin()](std::size_t, std::uint32_t value) {
      if (value != vm::no_row) *end++ = words[value];
    });
  else
    for_each_value(*cells, 0, [&](std::size_t, std::uint32_t value) {
      if (const FlatCell cell = store.at(value); cell.form.is_number()) *end++ = vm::slot_of_float(cell.number());
    });
  vm::as<vm::List>(list)->count = end - vm::items_of(list);
  return done(call, list);
}

// It has half of the hash of a string, and the number of its value.
std::uint64_t word_of_text(std::string_view text, std::uint32_t value) {
  return (vm::hash_text(text) >> 32 | 1) << 32 | value;
}

// Finds the first rows with the least and the greatest cell of a tidy column. Empty strings are missing here.
struct Extremes {
  explicit Extremes(const ColumnTable& cells, OrderWords* hashes = nullptr) {
    const vm::CellStore& store = *cells.columns[0].values;
    const CellForm::Kind kind = tidy_kind_of(store);
    std::vector<char> is_seen(cells.columns[0].repeats_in(cells.row_count) ? store.size() : 0);
    std::pair<std::uint64_t, std::string_view> low, high;
    is_valid = kind != CellForm::Kind::none && !has_numerals(store);
    for_each_value(cells, 0, [&](std::size_t row, std::uint32_t value) {
      const FlatCell cell = store.at(value);
      if (cell.form.is_unordered() || (kind == CellForm::Kind::text && cell.text.empty())) return;
      const bool is_first = present++ == 0;
      if (!is_seen.empty() && std::exchange(is_seen[value], 1)) return;
      const std::pair key(kind == CellForm::Kind::text ? 1 : order_word_of(cell, kind), cell.text);
      is_valid &= key.first != 0;
      if (is_first || key < low) low = key, least = row;
      if (is_first || high < key) high = key, greatest = row;
      if (hashes) hashes->push_back(kind == CellForm::Kind::text ? word_of_text(cell.text, value) : key.first);
    });
    is_valid &= present > 0;
  }

  std::size_t least = 0, greatest = 0, present = 0;
  bool is_valid = false;
};

// Returns the place of the first of each distinct word, or of each string in `texts`. No word is 0.
vm::RowNumbers first_places(const OrderWords& words, const vm::CellStore* texts) {
  constexpr std::size_t ahead = 16;
  OrderWords slots(std::bit_ceil(words.size() + words.size() / 2 + 2));
  std::ranges::fill(slots, 0);
  const unsigned ignored_bits = texts ? 32 : 0, shift = std::countl_zero(slots.size() - 1);
  const auto first_slot = [&](std::uint64_t word) { return vm::hash_scalar(word >> ignored_bits) >> shift; };
  vm::RowNumbers firsts;
  for (std::size_t i = 0; i < words.size(); ++i) {
    cancellable_work(4 * sizeof(Slot));
    if (i + ahead < words.size()) __builtin_prefetch(&slots[first_slot(words[i + ahead])]);
    const auto is_other = [&](std::uint64_t word) {
      return (word ^ words[i]) >> ignored_bits != 0 || (texts && texts->at(word).text != texts->at(words[i]).text);
    };
    std::size_t at = first_slot(words[i]);
    while (slots[at] != 0 && is_other(slots[at])) at = (at + 1) & (slots.size() - 1);
    if (std::exchange(slots[at], words[i]) == 0) firsts.push_back(i);
  }
  return firsts;
}

// args: the keys. Returns the first row of each, if they are plain strings that are not stored as a dictionary.
NativeStatus first_rows_of_texts(NativeCall& call) {
  const ColumnTable* const keys = lone_column_in(call.args[0]);
  if (!keys || keys->columns[0].repeats_in(keys->row_count)) return no_numbers(call);
  const vm::CellStore& store = *keys->columns[0].values;
  const auto is_plain = [](CellForm form) {
    return form.kind == CellForm::Kind::text && form.format <= data::plain_cell;
  };
  if (!std::ranges::all_of(store.forms, is_plain)) return no_numbers(call);
  OrderWords words(keys->row_count);
  bool has_gaps = false;
  for_each_value(*keys, 0, [&](std::size_t row, std::uint32_t value) {
    has_gaps |= value == vm::no_row;
    words[row] = word_of_text(store.at(value).text, value);
  });
  if (has_gaps) return no_numbers(call);
  const vm::RowNumbers firsts = first_places(words, &store);
  return done(call, list_of_numbers(call.heap, firsts.size(), [&](std::size_t i) { return firsts[i]; }));
}

// args: a List[Any]. Returns the rows of its extremes, and the numbers of its present and its distinct cells.
NativeStatus profile_cells(NativeCall& call) {
  const ColumnTable* const cells = lone_column_in(call.args[0]);
  if (!cells) return no_numbers(call);
  OrderWords words;
  const Extremes found(*cells, &words);
  if (!found.is_valid) return no_numbers(call);
  const vm::CellStore& store = *cells->columns[0].values;
  const std::array facts{found.least, found.greatest, found.present,
                         first_places(words, tidy_kind_of(store) == CellForm::Kind::text ? &store : nullptr).size()};
  return done(call, list_of_numbers(call.heap, facts.size(), [&](std::size_t i) { return facts[i]; }));
}

// Returns the rows of the extremes of a column of finite Floats, without making its cells.
std::optional<std::array<std::size_t, 2>> extremes_of_floats(const ColumnTable& cells) {
  const vm::CellStore& store = *cells.columns[0].values;
  const auto is_float = [](CellForm form) {
    return form.kind == CellForm::Kind::real && !form.has_note && !form.is_unordered();
  };
  bool are_finite = cells.row_count > 0 && std::ranges::all_of(store.forms, is_float);
  if (!are_finite) return std::nullopt;
  std::array<std::size_t, 2> rows{};
  double low = HUGE_VAL, high = -HUGE_VAL;
  for_each_value(cells, 0, [&, words = store.words.begin()](std::size_t row, std::uint32_t value) {
    const double x = value == vm::no_row ? NAN : vm::float_of(words[value]);
    if (x >= low && x <= high) [[likely]]
      return;
    are_finite &= std::isfinite(x);
    if (x < low) low = x, rows[0] = row;
    if (x > high) high = x, rows[1] = row;
  });
  return are_finite ? std::optional(rows) : std::nullopt;
}

// args: the keys. Returns the rows of the least and the greatest, unless they are strings.
NativeStatus extremes_of_keys(NativeCall& call) {
  const ColumnTable* const cells = lone_column_in(call.args[0]);
  if (!cells || tidy_kind_of(*cells->columns[0].values) == CellForm::Kind::text) return no_numbers(call);
  if (const auto rows = extremes_of_floats(*cells))
    return done(call, list_of_numbers(call.heap, rows->size(), [&](std::size_t i) { return (*rows)[i]; }));
  const Extremes found(*cells);
  return done(call, list_of_numbers(call.heap, found.is_valid ? 2 : 0,
                                    [&](std::size_t i) { return i == 0 ? found.least : found.greatest; }));
}

constexpr vm::NativeEntry kept_key_entries[] = {{"kept.leadingRows", leading_rows, 0b10},
                                                {"kept.mixesText", mixes_text},
                                                {"kept.firstTexts", with_local_table<first_rows_of_texts>},
                                                {"kept.order", with_local_table<order_of_keys>},
                                                {"kept.numberKeys", with_local_table<number_keys>, 0, 0b10},
                                                {"kept.completeRows", with_local_table<complete_rows>},
                                                {"kept.numbers", with_local_table<numbers_of_cells>},
                                                {"kept.profile", with_local_table<profile_cells>},
                                                {"kept.extremes", with_local_table<extremes_of_keys>}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable kept_key_natives;
const NativeTable kept_key_natives = dataflow::kept_key_entries;
}  // namespace m31::vm
