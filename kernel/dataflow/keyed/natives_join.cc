// The native parts of share/m31/table_joins.m31.
#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <span>
#include <utility>

#include "kernel/code/typed/cell_words.h"
#include "kernel/dataflow/keyed/instant.h"
#include "kernel/dataflow/keyed/join_index.h"
#include "kernel/dataflow/keyed/key_batch.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/fast_paths.h"
#include "kernel/vm/held_errors.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/reachable_bytes.h"
#include "kernel/vm/value_ops.h"

namespace m31::dataflow {
namespace {

constexpr JoinIndex::Cursor needs_look = -2;

// These are the first fields of the records in share/m31/rows.m31.
struct JoinState : vm::Object {
  Slot row;     // Rows that are records of the same type as this one need no new names. It may be None.
  Slot joined;  // This is that row with the added columns.
  Slot added;   // This is a record of the added columns alone.
  Slot places_in_joined, places_in_added;
  std::uint64_t is_steady, has_only_anys;
};
struct JoinFacts : vm::Object {
  Slot names, shared_keys;
  std::uint64_t has_ints, has_codes;
  Slot partitioner;
  std::uint64_t keeps_others, keeps_hits, keeps_misses;
  std::uint64_t adds_columns;
  Slot used;
  std::uint64_t are_words_missing, time_kind, count;
  Slot key_kinds;
};

// The table may move.
class TableOfJoin {
 public:
  explicit TableOfJoin(vm::NativeCall& call)
      : table_(call.heap, vm::as<Join>(call.args[0])->table), index_(call.heap, vm::Heap::slot(&table_)) {}
  JoinIndex* operator->() { return &index_; }

 private:
  vm::Root table_;
  JoinIndex index_;
};

const JoinState& state_of_join(const vm::NativeCall& call) {
  return *vm::as<JoinState>(vm::as<Join>(call.args[0])->state);
}

// args: a List[rows._JoinBatch] (var), the keys, the columns, whether to keep rows whose keys have gaps.
vm::NativeStatus pack_join_rows(vm::NativeCall& call) {
  pack_batches(call.fibril, call.types[0]->args[0], call.args[0], call.args[1], call.args[2], call.args[3] != 0);
  return done(call, 0);
}

// The same, but the third argument has the rows. Returns whether it has packed them.
vm::NativeStatus pack_join_records(vm::NativeCall& call) {
  return done(call, pack_batches_of_rows(call.fibril, call.types[0]->args[0], call.args[0], call.args[1],
                                         call.types[2]->args[0], call.args[2], call.args[3] != 0));
}

// args: a table without rows and slots, the batches, whether NA and its like are missing. Returns the whole table.
vm::NativeStatus build_join_table(vm::NativeCall& call) {
  call.args[0] = vm::own(call.heap, call.args[0]);
  JoinIndex(call.heap, call.args[0]).build(call.args[1], call.args[2] != 0);
  return done(call, call.args[0]);
}

// The first argument of these is a table.
vm::NativeStatus order_join_by_time(vm::NativeCall& call) {
  call.args[0] = vm::own(call.heap, call.args[0]);
  JoinIndex(call.heap, call.args[0]).order_by_time();
  return done(call, call.args[0]);
}
vm::NativeStatus keys_of_join(vm::NativeCall& call) {
  return done(call, JoinIndex(call.heap, call.args[0]).all_keys());
}
vm::NativeStatus rows_of_join(vm::NativeCall& call) {
  return done(call, JoinIndex(call.heap, call.args[0]).all_rows());
}
vm::NativeStatus cells_of_join(vm::NativeCall& call) {
  return done(call, JoinIndex(call.heap, call.args[0]).cells_at(static_cast<JoinIndex::Cursor>(call.args[1])));
}

// The arguments of these three are keys.
vm::NativeStatus keys_are_comparable(vm::NativeCall& call) {
  return done(call, are_comparable_keys(call.args[0], call.args[1]));
}
vm::NativeStatus key_has_gap(vm::NativeCall& call) { return done(call, is_gap_key(call.args[0])); }
vm::NativeStatus types_of_key(vm::NativeCall& call) { return done(call, types_of_join_key(call.args[0])); }
vm::NativeStatus bytes_of_cells(vm::NativeCall& call) { return done(call, vm::reachable_bytes(call.args[0])); }

// args: a time.
vm::NativeStatus kind_of_instant(vm::NativeCall& call) {
  return done(call, static_cast<Slot>(std::int64_t{std::to_underlying(Instant::of(call.args[0]).kind)}));
}

// args: a time, the kind of the times before it. Returns its number, or None if it is missing.
vm::NativeStatus number_of_instant(vm::NativeCall& call) {
  const Instant instant = Instant::of(call.args[0]);
  const auto wanted = static_cast<InstantKind>(call.args[1]);
  if (instant.kind == InstantKind::missing) return done(call, 0);
  if (instant.kind != InstantKind::unfit && (wanted == InstantKind::missing || wanted == instant.kind))
    return done(call, vm::make_box(call.heap, instant.number.type->id, instant.number.value, false));
  if (vm::is_doubtful(call.args[0]))
    return call.raise(ErrorKind::type_error, "joinBy: " + vm::why_in_doubt(call.args[0]));
  const vm::Held time = vm::held(call.args[0]);
  const char* const kind = wanted == InstantKind::number     ? "a number, as in the second table"
                           : wanted == InstantKind::moment   ? "a date or a time, as in the second table"
                           : wanted == InstantKind::duration ? "a duration, as in the second table"
                                                             : "a number, a duration, a date or a time";
  return call.raise(
      ErrorKind::type_error,
      fmt::format("joinBy: `asOf` must return {}, not {:.80}; convert the column with `typed` or `time.parseAs`", kind,
                  data::show(time.type, vm::read(time.type, time.value))));
}

// args: a table, what else is known about it, a state, its shards.
vm::NativeStatus make_join(vm::NativeCall& call) {
  auto* const join = vm::as<Join>(vm::make_record(call.heap, call.result_type, 0));
  join->shards = call.args[3];
  join->table = call.args[0];
  join->facts = call.args[1];
  join->state = call.args[2];
  return done(call, vm::slot_of(join));
}

// The first argument of the others is a join.
template <Slot Join::*field>
vm::NativeStatus get_join_field(vm::NativeCall& call) {
  vm::share(vm::as<Join>(call.args[0])->*field);
  return done(call, vm::as<Join>(call.args[0])->*field);
}
vm::NativeStatus set_join_table(vm::NativeCall& call) {
  vm::as<Join>(call.args[0])->table = call.args[1];
  vm::as<Join>(call.args[0])->shards = call.args[2];
  return done(call, 0);
}
vm::NativeStatus set_join_state(vm::NativeCall& call) {
  JoinState& state = *vm::as<JoinState>(call.args[1]);
  state.has_only_anys = state.row && std::ranges::all_of(vm::field_types(vm::held(state.row).type, 0), vm::is_boxed);
  vm::as<Join>(call.args[0])->state = call.args[1];
  return done(call, 0);
}
Slot is_join_steady(Slot join, Slot) { return vm::as<JoinState>(vm::as<Join>(join)->state)->is_steady; }
Slot is_join_late(Slot join, Slot) {
  const JoinFacts& facts = *vm::as<JoinFacts>(vm::as<Join>(join)->facts);
  return facts.keeps_others != 0 || vm::list_count(facts.partitioner) > 0;
}
Slot join_reads_ahead(Slot join, Slot) {
  return is_join_late(join, 0) || vm::list_count(vm::as<Join>(join)->shards) > 0;
}
// Returns the least and the greatest key. The list is empty unless the table is small, its keys are plain Ints, and
// rows without a match are dropped.
vm::NativeStatus range_of_join_keys(vm::NativeCall& call) {
  constexpr std::uint64_t keys_max = 100'000;
  const JoinFacts& facts = *vm::as<JoinFacts>(vm::as<Join>(call.args[0])->facts);
  const bool may_have_range = !facts.keeps_misses && facts.count <= keys_max && !join_reads_ahead(call.args[0], 0);
  const auto bounds = may_have_range ? TableOfJoin(call)->bounds_of_keys() : std::nullopt;
  vm::Root range(call.heap, vm::make_list(call.heap, false, 2));
  if (!bounds) return done(call, range.get());
  for (const std::int64_t bound : *bounds) vm::list_append(call.heap, range, static_cast<Slot>(bound));
  return done(call, range.get());
}
Slot own_cursor(Slot join, Slot cursor) {
  return JoinIndex::row_at(vm::as<Join>(join)->table, static_cast<JoinIndex::Cursor>(cursor));
}
vm::NativeStatus latest_match(vm::NativeCall& call) {
  const auto key = static_cast<JoinIndex::Cursor>(call.args[1]);
  return done(call, JoinIndex::latest(vm::as<Join>(call.args[0])->table, key, call.args[2]));
}

vm::NativeStatus first_match(vm::NativeCall& call) {
  vm::Root examples(call.heap, vm::as<JoinFacts>(vm::as<Join>(call.args[0])->facts)->key_kinds);
  const auto cursor = TableOfJoin(call)->find(call.args[1], vm::Heap::slot(&examples));
  return cursor ? done(call, static_cast<Slot>(*cursor)) : vm::NativeStatus::raised;
}
Slot next_match(Slot join, Slot cursor) {
  return static_cast<Slot>(JoinIndex::after(vm::as<Join>(join)->table, static_cast<JoinIndex::Cursor>(cursor)));
}

Slot join_knows_row(Slot join, Slot row) {
  const Slot known = vm::as<JoinState>(vm::as<Join>(join)->state)->row;
  return row && known && vm::as<vm::Box>(row)->type_id == vm::as<vm::Box>(known)->type_id;
}

// args: a join, a key, its row. Returns the first cursor, or -2 if the library has to look at the row or at the key.
vm::NativeStatus probe_join(vm::NativeCall& call) {
  if (is_join_steady(call.args[0], 0) && join_knows_row(call.args[0], call.args[2])) return first_match(call);
  return done(call, static_cast<Slot>(needs_look));
}

std::int64_t fast_probe_join(vm::Stepper&, Slot& result, Slot join, Slot key, Slot row) noexcept {
  if (!is_join_steady(join, 0) || !join_knows_row(join, row)) return 0;
  const std::optional<JoinIndex::Cursor> cursor = JoinIndex::find_quickly(vm::as<Join>(join)->table, key);
  if (!cursor) return 0;
  result = static_cast<Slot>(*cursor);
  return 1;
}

// args: a join, some keys. Loads what the lookups of the first 32 will read into the cache.
vm::NativeStatus expect_join_keys(vm::NativeCall& call) {
  const Slot table = vm::as<Join>(call.args[0])->table;
  std::array<std::uint64_t, 32> hashes{};
  for (std::size_t i = 0; i < std::min(hashes.size(), vm::list_count(call.args[1])); ++i)
    if (PackedKey key; vm::list_at(call.args[1], i) && key.pack_scalar(vm::list_at(call.args[1], i)))
      JoinIndex::prefetch_slot(table, hashes[i] = key.hash());
  for (const std::uint64_t hash : hashes) JoinIndex::prefetch_row(table, hash);
  return done(call, 0);
}

// Copies the fields of argument 1 to the start of a record of Anys. May collect.
void copy_row(vm::NativeCall& call, const vm::Root& record) {
  const vm::Held row = vm::held(call.args[1]);
  const auto fields = row.type->kind == types::TypeKind::record ? row.type->args : vm::field_types(row.type, 0);
  const Slot* from = &vm::field_slot(row.value, 0);
  Slot* to = &vm::field_slot(record.get(), 0);
  if (state_of_join(call).has_only_anys) {
    for (std::size_t i = 0; i < fields.size(); ++i) vm::share(to[i] = from[i]);
    return;
  }
  for (std::size_t i = 0; i < fields.size(); ++i) {
    Slot cell = from[i];
    if (!vm::is_boxed(fields[i])) {
      cell = vm::boxed_part(call.heap, fields[i], cell);
      from = &vm::field_slot(vm::held(call.args[1]).value, 0);
      to = &vm::field_slot(record.get(), 0);
    }
    vm::share(to[i] = cell);
  }
}

// args: a join, a row, and a cursor or its cells. Returns the joined row if the row is known, and otherwise the added
// columns alone.
vm::NativeStatus joined_row(vm::NativeCall& call) {
  const bool is_known = join_knows_row(call.args[0], call.args[1]) != 0;
  const types::Type* const type = vm::held(is_known ? state_of_join(call).joined : state_of_join(call).added).type;
  const vm::Root record(call.heap, vm::make_row_record(call.heap, type));
  if (is_known) copy_row(call, record);
  const vm::Root places(call.heap,
                        is_known ? state_of_join(call).places_in_joined : state_of_join(call).places_in_added);
  if (!call.types[2]->is_ref) TableOfJoin(call)->fill(static_cast<JoinIndex::Cursor>(call.args[2]), record, places);
  for (std::size_t i = 0; call.types[2]->is_ref && i < vm::list_count(call.args[2]); ++i)
    if (const auto place = static_cast<std::int64_t>(vm::list_at(places.get(), i)); place >= 0)
      vm::share(vm::field_slot(record.get(), place) = vm::list_at(call.args[2], i));
  call.fuel -= static_cast<std::int64_t>(type->args.size());
  return done(call, vm::make_box(call.heap, type->id, record.get(), true));
}

// args: an Any.
vm::NativeStatus is_record_row(vm::NativeCall& call) {
  const types::Type* const type = vm::held(call.args[0]).type;
  return done(call, type->kind == types::TypeKind::record || !types::field_names(type).empty());
}

// The following functions are for typed loops. This one is `join.probe` for the shape and the parts of a key.
// REQUIRES: the join knows the row.
[[gnu::always_inline]] inline JoinIndex::Cursor cursor_of_words(Slot of_join, Slot shape, const Slot* parts) {
  const Join& join = *vm::as<Join>(of_join);
  PackedKey key;
  if (!is_join_steady(of_join, 0) || !key.pack_words(shape, parts, true)) return needs_look;
  const JoinIndex::Cursor cursor = JoinIndex::find_words(join.table, key).value_or(needs_look);
  if (cursor != JoinIndex::no_row || shape >> code::key_part_bits != 0) return cursor;
  const JoinFacts& facts = *vm::as<JoinFacts>(join.facts);
  if (shape != std::to_underlying(code::KeyPart::text)) return facts.has_codes ? needs_look : cursor;
  const bool may_be_int = facts.has_ints && data::is_numeral(code::TextWord::format(*parts));
  return may_be_int || !JoinIndex::has_string_keys(join.table) ? needs_look : cursor;
}
vm::NativeStatus probe_words(vm::NativeCall& call) {
  return done(call, cursor_of_words(call.args[0], call.args[1], call.args + 2));
}
template <bool has_one_part>
[[gnu::flatten, gnu::noinline]] std::int64_t fast_probe_words(vm::Stepper&, Slot& result, Slot join, Slot shape,
                                                              Slot parts) noexcept {
  result = cursor_of_words(join, shape, has_one_part ? &parts : std::bit_cast<const Slot*>(parts));
  return 1;
}
// The join of a large table with a filtered one mostly misses, and its key is mostly an Int.
std::int64_t fast_probe_word(vm::Stepper& stepper, Slot& result, Slot of_join, Slot shape, Slot word) noexcept {
  const Join& join = *vm::as<Join>(of_join);
  if (shape == std::to_underlying(code::KeyPart::text) || word == code::odd_word || !is_join_steady(of_join, 0) ||
      vm::as<JoinFacts>(join.facts)->has_codes || JoinIndex::may_have(join.table, vm::hash_scalar(word)))
    return fast_probe_words<true>(stepper, result, of_join, shape, word);
  result = JoinIndex::no_row;
  return 1;
}
vm::FastPath fast_path_of_probe_words(std::span<const types::Type* const> types) {
  return types.size() == 3 ? fast_probe_word : fast_probe_words<false>;
}

// See KeyBatch.
[[gnu::flatten]] void probe_batch(Slot of_join, KeyBatch& batch) {
  const Slot table = vm::as<Join>(of_join)->table;
  const auto load_row = [=](std::uint64_t hash) { JoinIndex::prefetch_row(table, hash); };
  const auto find = [&](const Slot* parts) { return static_cast<Slot>(cursor_of_words(of_join, batch.shape, parts)); };
  const auto prepare_int = [=](const Slot* parts, std::uint64_t& hash) {
    const bool may_match = JoinIndex::may_have(table, hash = vm::hash_scalar(*parts)) || *parts == code::odd_word;
    JoinIndex::prefetch_slot(table, may_match ? hash : 0);
    return may_match;
  };
  const auto prepare_any = [&](const Slot* parts, std::uint64_t& hash) {
    PackedKey key;
    key.pack_words(batch.shape, parts, true);
    JoinIndex::prefetch_slot(table, hash = key.hash());
    return true;
  };
  constexpr std::uint64_t cached_rows_max = 4096;
  const JoinFacts& facts = *vm::as<JoinFacts>(vm::as<Join>(of_join)->facts);
  if (batch.has_one_int() && !facts.has_codes)
    return batch.find_all_ahead(prepare_int, JoinIndex::no_row, load_row, find);
  if (facts.count <= KeyBatch::repeated_keys_max && batch.has_text()) return batch.find_repeated(find);
  facts.count <= cached_rows_max ? batch.find_all(find) : batch.find_all_ahead(prepare_any, needs_look, load_row, find);
}
vm::NativeStatus probe_join_batch(vm::NativeCall& call) {
  if (!is_join_steady(call.args[1], 0)) return done(call, 0);
  KeyBatch batch(call);
  probe_batch(call.args[1], batch);
  return done(call, 1);
}

// args: a join, a name. Returns the column of the index that joined rows have under this name, or -1. A column that is
// not filled in gets a number that no row has.
vm::NativeStatus column_of_join(vm::NativeCall& call) {
  const JoinState& state = state_of_join(call);
  const std::int64_t place = types::field_index(vm::held(state.added).type, vm::text_of(call.args[1]));
  if (place < 0) return done(call, place);
  const std::span places(vm::items_of(state.places_in_added), vm::list_count(state.places_in_added));
  return done(call, std::ranges::find(places, static_cast<Slot>(place)) - places.begin());
}

// args: a join, a cursor, such a column.
vm::NativeStatus cell_of_join(vm::NativeCall& call) {
  return done(call, TableOfJoin(call)->cell_at(static_cast<JoinIndex::Cursor>(call.args[1]), call.args[2]));
}
std::int64_t fast_cell_of_join(vm::Stepper& stepper, Slot& result, Slot join, Slot cursor, Slot column) noexcept {
  const std::optional<Slot> cell = JoinIndex::cell_at_once(stepper.fibril->heap, vm::as<Join>(join)->table,
                                                           static_cast<JoinIndex::Cursor>(cursor), column);
  if (cell) result = *cell;
  return cell.has_value();
}

using vm::quick_entry;
constexpr vm::NativeEntry join_entries[] = {{"join.pack", pack_join_rows, 0, 1},
                                            {"join.packRecords", pack_join_records, 0, 1},
                                            {"join.build", build_join_table, 1},
                                            {"join.make", make_join, 0b1111},
                                            {"join.setTable", set_join_table, 0b110},
                                            {"join.shards", get_join_field<&Join::shards>},
                                            {"join.state", get_join_field<&Join::state>},
                                            {"join.setState", set_join_state, 0b10},
                                            quick_entry<is_join_steady>("join.isSteady"),
                                            {"join.keys", keys_of_join},
                                            {"join.keyRange", range_of_join_keys},
                                            {"join.cursors", rows_of_join},
                                            {"join.cells", cells_of_join},
                                            {"join.orderByTime", order_join_by_time, 1},
                                            {"join.latest", latest_match},
                                            {"join.expect", expect_join_keys},
                                            {"join.instant", number_of_instant},
                                            {"join.kindOfInstant", kind_of_instant},
                                            {"join.typesOfKey", types_of_key},
                                            {"join.bytesOfCells", bytes_of_cells},
                                            {"join.areComparable", keys_are_comparable},
                                            {"join.isGapKey", key_has_gap},
                                            quick_entry<is_join_late>("join.isLate"),
                                            quick_entry<join_reads_ahead>("join.readsAhead"),
                                            quick_entry<own_cursor>("join.ownCursor"),
                                            {"join.first", first_match},
                                            quick_entry<next_match>("join.next"),
                                            quick_entry<join_knows_row>("join.knows"),
                                            {"join.row", joined_row},
                                            {"join.isRecord", is_record_row},
                                            {"join.probe", probe_join, 0, 0, vm::for_all_types<fast_probe_join>},
                                            {"join.probeWords", probe_words, 0, 0, fast_path_of_probe_words},
                                            {"join.probeBatch", probe_join_batch, 0, 1},
                                            {"join.columnOf", column_of_join},
                                            {"join.cell", cell_of_join, 0, 0, vm::for_all_types<fast_cell_of_join>}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable join_natives;
const NativeTable join_natives = dataflow::join_entries;
}  // namespace m31::vm
